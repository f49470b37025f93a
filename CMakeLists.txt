cmake_minimum_required(VERSION 4.4)
set(CMAKE_TOOLCHAIN_FILE "${CMAKE_CURRENT_SOURCE_DIR}/cmake/CondaToolchain.cmake" CACHE FILEPATH "The toolchain")
project(gradmill VERSION 0.4.0 DESCRIPTION "Reproducible machine learning on CPU clusters"
        LANGUAGES CXX)

if(NOT LINUX)
  message(FATAL_ERROR "gradmill needs Linux; on macOS and Windows, see docs/how-to/install.md")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG")

set(GRADMILL_SANITIZE "" CACHE STRING "Value of -fsanitize")
option(GRADMILL_PYTHON "Build the Python extension" OFF)
option(GRADMILL_TESTS "Build the tests, and add the benchmarks as optional targets" OFF)

list(APPEND CMAKE_MODULE_PATH "${PROJECT_SOURCE_DIR}/cmake")

include(GNUInstallDirs)
include(Dependencies)
include(Libraries)
include(OpenMPRuntime)
include(Options)

block()
  # Users may link the static libraries into a shared object.
  set(CMAKE_POSITION_INDEPENDENT_CODE ON)
  set(CMAKE_CXX_VISIBILITY_PRESET hidden)
  set(CMAKE_VISIBILITY_INLINES_HIDDEN ON)
  string(APPEND CMAKE_CXX_FLAGS " -fno-semantic-interposition")
  # The linker can then leave out what a program does not use of a library.
  string(APPEND CMAKE_CXX_FLAGS " -ffunction-sections -fdata-sections")
  add_subdirectory(thrift)
  add_subdirectory(src)
  include(Package)
endblock()
if(GRADMILL_PYTHON)
  add_subdirectory(python)
endif()
if(GRADMILL_TESTS)
  enable_testing()
  add_subdirectory(tests)
  if(NOT GRADMILL_SANITIZE)
    add_subdirectory(bench)
  endif()
endif()

include(InstallPrograms)
