# Installs the public C++ API as the component `development`: headers, static libraries, and a CMake
# package with the targets gradmill::gradmill and gradmill::client. It is written by hand because
# install(EXPORT) would also publish the internal targets, include directories and compiler flags.
include(CMakePackageConfigHelpers)

set(package_directory "${CMAKE_INSTALL_LIBDIR}/cmake/gradmill")
configure_package_config_file("${CMAKE_CURRENT_LIST_DIR}/gradmill-config.cmake.in" gradmill-config.cmake
  INSTALL_DESTINATION "${package_directory}" PATH_VARS CMAKE_INSTALL_INCLUDEDIR CMAKE_INSTALL_LIBDIR)
write_basic_package_version_file(gradmill-config-version.cmake COMPATIBILITY SameMinorVersion)

install(TARGETS gradmill_pipeline gradmill_blob gradmill_model gradmill_ml gradmill_base ARCHIVE COMPONENT development)
install(TARGETS gradmill_client gradmill_common gradmill_wire_types ARCHIVE COMPONENT development)
install(DIRECTORY "${PROJECT_SOURCE_DIR}/include/gradmill" TYPE INCLUDE COMPONENT development)
install(FILES "${PROJECT_BINARY_DIR}/gradmill-config.cmake" "${PROJECT_BINARY_DIR}/gradmill-config-version.cmake"
        DESTINATION "${package_directory}" COMPONENT development)
