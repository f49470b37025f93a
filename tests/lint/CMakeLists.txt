# The checks that read the sources. CONTRIBUTING.md explains which files each one covers.

# Describes the libraries for layering.py, from the targets that each folder has declared.
set(description "{}")
get_property(folders GLOBAL PROPERTY GRADMILL_FOLDERS)
foreach(folder IN LISTS folders)
  gradmill_library_name(library ${folder})
  get_property(targets DIRECTORY "${PROJECT_SOURCE_DIR}/src/${folder}" PROPERTY BUILDSYSTEM_TARGETS)
  get_property(test TARGET ${library} PROPERTY GRADMILL_TEST)
  get_property(links TARGET ${library} PROPERTY INTERFACE_LINK_LIBRARIES)
  set(sources)
  foreach(target IN LISTS targets)
    get_property(target_links TARGET ${target} PROPERTY LINK_LIBRARIES)
    get_property(target_sources TARGET ${target} PROPERTY SOURCES)
    list(APPEND links ${target_links})
    list(APPEND sources ${target_sources})
  endforeach()
  list(REMOVE_ITEM links ${library})
  list(TRANSFORM sources REPLACE "^/.*/src/${folder}/(embedded|report_html)\\.cc$" "")  # They are generated.
  list(FILTER sources INCLUDE REGEX "\\.cc$")
  string(JSON description SET "${description}" ${folder}
         "{\"target\": \"${library}\", \"links\": \"${links}\", \"sources\": \"${sources}\", \"test\": \"${test}\"}")
endforeach()
file(WRITE "${PROJECT_BINARY_DIR}/libraries.json" "${description}")

function(gradmill_lint name)
  add_test(NAME lint.${name} WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}" COMMAND ${ARGN})
  set_tests_properties(lint.${name} PROPERTIES LABELS lint COST 20 TIMEOUT 900 ENVIRONMENT_MODIFICATION
    "PATH=path_list_prepend:${PROJECT_SOURCE_DIR}/build/venv/bin;PATH=path_list_prepend:${PROJECT_SOURCE_DIR}/web/node_modules/.bin")
endfunction()

foreach(linter IN ITEMS biome mypy ruff shellcheck)
  gradmill_lint(${linter} "${python}" -B tests/lint/run.py ${linter})
endforeach()
gradmill_lint(format tests/lint/format.sh .)
gradmill_lint(layering "${python}" -B tests/lint/layering.py "${PROJECT_BINARY_DIR}/libraries.json")
gradmill_lint(planted "${python}" -B -m pytest --quiet tests/lint/planted_test.py)
gradmill_lint(web scripts/build-page --check)  # Prettier, tsc, and whether web/dist is current.

set(clang_options ${GRADMILL_CLANG_OPTIONS} "-idirafter${PROJECT_SOURCE_DIR}/build/conda-tests/include")  # It has omp.h.
gradmill_lint(clang-tidy "${python}" -B tests/lint/tidy.py new "${PROJECT_BINARY_DIR}" ${clang_options})
gradmill_lint(clang-tidy.programs "${python}" -B tests/lint/tidy.py programs "${PROJECT_BINARY_DIR}" ${clang_options})
set_tests_properties(lint.clang-tidy lint.clang-tidy.programs PROPERTIES PROCESSORS 2 COST 100 TIMEOUT 3600)
gradmill_suite(integrations tidy TESTS lint.clang-tidy.programs)
