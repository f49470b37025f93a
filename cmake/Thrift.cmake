# Debian's libthrift has no CMake package, so find the library with pkg-config and the compiler on
# PATH.
find_package(PkgConfig REQUIRED)
pkg_check_modules(Thrift REQUIRED IMPORTED_TARGET thrift)
find_program(THRIFT_COMPILER thrift REQUIRED)

# Debian packages the shared library together with its Qt bindings, which would add 55 MB of dependencies to an
# installation. Executables therefore link the archive. Shared objects cannot, as it is not compiled for them.
find_library(THRIFT_ARCHIVE libthrift.a HINTS ${Thrift_LIBRARY_DIRS})
if(THRIFT_ARCHIVE AND NOT GRADMILL_SANITIZE)
  set_property(TARGET PkgConfig::Thrift PROPERTY INTERFACE_LINK_LIBRARIES
    "$<IF:$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>,${THRIFT_ARCHIVE},${Thrift_LINK_LIBRARIES}>")
endif()
