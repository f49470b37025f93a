# Installs the programs, man pages and completions as the component `programs`. The programs start each other
# by their file names, so they share a private directory; only links with the prefix gradmill are on the PATH.
set(private_directory "${CMAKE_INSTALL_LIBEXECDIR}/gradmill")
file(RELATIVE_PATH link_directory "${CMAKE_INSTALL_FULL_BINDIR}" "${CMAKE_INSTALL_FULL_LIBEXECDIR}/gradmill")
file(MAKE_DIRECTORY "${PROJECT_BINARY_DIR}/links")

function(gradmill_install_program target file command)
  install(PROGRAMS $<TARGET_FILE:${target}> RENAME ${file} DESTINATION "${private_directory}" COMPONENT programs)
  file(CREATE_LINK "${link_directory}/${file}" "${PROJECT_BINARY_DIR}/links/${command}" SYMBOLIC)
  install(FILES "${PROJECT_BINARY_DIR}/links/${command}" TYPE BIN COMPONENT programs)
  install(FILES "${PROJECT_SOURCE_DIR}/completions/gradmill.bash" RENAME ${command}
          DESTINATION "${CMAKE_INSTALL_DATADIR}/bash-completion/completions" COMPONENT programs)
  # Debug builds have no man pages.
  install(FILES "${PROJECT_BINARY_DIR}/man/${target}.1" RENAME ${command}.1 OPTIONAL
          DESTINATION "${CMAKE_INSTALL_MANDIR}/man1" COMPONENT programs)
endfunction()

gradmill_install_program(client gradmill gradmill)
gradmill_install_program(coordinator coordinator gradmill-coordinator)
gradmill_install_program(compute_node compute_node gradmill-node)
install(FILES deploy/helm/gradmill/files/alerts.yml DESTINATION "${CMAKE_INSTALL_DATADIR}/gradmill" COMPONENT programs)
install(FILES README.md LICENSE CHANGELOG.md TYPE DOC)
