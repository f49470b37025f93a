cmake_minimum_required(VERSION 3.25)
project(gradmill VERSION 0.1.0 DESCRIPTION "Trains perceptrons across machines, bit for bit"
        LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
# What calculates asks for more (src/ml); elsewhere it would only take time to compile.
set(CMAKE_CXX_FLAGS_RELEASE "-O1 -DNDEBUG")

set(GRADMILL_MARCH "native" CACHE STRING "Instruction set (-march) of all but the kernels, which choose at start; empty: the compiler's own")
set(GRADMILL_SANITIZE "" CACHE STRING "Sanitizers of the whole build (-fsanitize)")
set(GRADMILL_TESTS "none" CACHE STRING "Tests to build: none, usual (unit and system tests), all, or threads (what a thread sanitizer can judge)")
option(GRADMILL_WERROR "Warnings are errors" OFF)

list(APPEND CMAKE_MODULE_PATH "${PROJECT_SOURCE_DIR}/cmake")
include(GNUInstallDirs)
include(ModelFormats)
include(Options)
include(Soci)
include(Thrift)

find_package(Threads REQUIRED)
find_package(OpenSSL REQUIRED COMPONENTS Crypto SSL)
find_package(Boost 1.74 REQUIRED COMPONENTS program_options)
find_package(Eigen3 3.4 REQUIRED NO_MODULE)
find_package(nlohmann_json 3.11 REQUIRED)
find_package(spdlog REQUIRED)
find_package(ZLIB REQUIRED)

add_subdirectory(thrift)
add_subdirectory(src)
if(NOT GRADMILL_TESTS STREQUAL "none")
  enable_testing()
  find_package(GTest 1.12 REQUIRED)
  include(GoogleTest)
  add_subdirectory(tests)
endif()
if(GRADMILL_TESTS STREQUAL "all" AND NOT GRADMILL_SANITIZE)
  add_subdirectory(bench)
endif()

install(FILES README.md LICENSE CHANGELOG.md DESTINATION ${CMAKE_INSTALL_DOCDIR})
