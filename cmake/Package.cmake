# Installs the public C++ API as the component `development`: headers, static libraries, and a CMake package with the
# targets gradmill::gradmill and gradmill::client. It is written by hand because install(EXPORT) would also publish the
# internal targets, include directories and compiler flags.
include(CMakePackageConfigHelpers)

# In these lists, every library precedes those that it uses.
get_property(folders GLOBAL PROPERTY GRADMILL_FOLDERS)
get_target_property(engine gradmill_api GRADMILL_CLOSURE)
get_target_property(client gradmill_client_sdk GRADMILL_CLOSURE)
set(engine_archives)
set(client_archives gradmill_wire_types)
foreach(folder IN LISTS folders)
  gradmill_library_name(library ${folder})
  if(library IN_LIST engine)
    list(PREPEND engine_archives ${library})
  elseif(library IN_LIST client)
    list(PREPEND client_archives ${library})
  endif()
endforeach()
install(TARGETS ${engine_archives} ${client_archives} ARCHIVE DESTINATION "${CMAKE_INSTALL_LIBDIR}/gradmill" COMPONENT development)

set(package_directory "${CMAKE_INSTALL_LIBDIR}/cmake/gradmill")
configure_package_config_file("${CMAKE_CURRENT_LIST_DIR}/gradmill-config.cmake.in" gradmill-config.cmake
  INSTALL_DESTINATION "${package_directory}" PATH_VARS CMAKE_INSTALL_INCLUDEDIR CMAKE_INSTALL_LIBDIR)
write_basic_package_version_file(gradmill-config-version.cmake COMPATIBILITY SameMinorVersion)

install(DIRECTORY "${PROJECT_SOURCE_DIR}/include/gradmill" TYPE INCLUDE COMPONENT development)
install(FILES "${PROJECT_BINARY_DIR}/gradmill-config.cmake" "${PROJECT_BINARY_DIR}/gradmill-config-version.cmake"
        DESTINATION "${package_directory}" COMPONENT development)
