# Debian's libthrift has no CMake package, so find the library with pkg-config and the compiler on
# PATH.
find_package(PkgConfig REQUIRED)
pkg_check_modules(Thrift REQUIRED IMPORTED_TARGET thrift)
find_program(THRIFT_COMPILER thrift REQUIRED)
