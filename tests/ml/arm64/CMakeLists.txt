# Cross-compiles the networks of src/ml and their tests for arm64; tests/deploy/arm64_test.py runs them under QEMU.
# This is a separate project so that it needs only utf8proc, in the directory ARM64_LIBRARIES. It compiles GoogleTest
# from source, and uses the toolchain's copies of the other dependencies as header-only libraries.
cmake_minimum_required(VERSION 4.4)
get_filename_component(root ../../.. ABSOLUTE)
file(REAL_PATH "${root}/build/conda" conda)
set(CMAKE_TOOLCHAIN_FILE "" CACHE FILEPATH "The environment names that of x86-64" FORCE)
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_C_COMPILER "${CROSS_PREFIX}/bin/aarch64-conda-linux-gnu-gcc")
set(CMAKE_CXX_COMPILER "${CROSS_PREFIX}/bin/aarch64-conda-linux-gnu-g++")
set(CMAKE_CXX_FLAGS_INIT "-idirafter ${conda}/include")
project(gradmill_arm64 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(BUILD_GMOCK OFF CACHE BOOL "")
add_subdirectory(/usr/src/googletest googletest EXCLUDE_FROM_ALL SYSTEM)
find_package(Eigen3 CONFIG REQUIRED PATHS "${conda}")
find_package(Threads REQUIRED)

# Use the main project's flags and source lists.
set(PROJECT_SOURCE_DIR "${root}")
include("${root}/cmake/OpenMPRuntime.cmake")
include("${root}/cmake/Options.cmake")
include("${root}/cmake/Libraries.cmake")

set(base check.cc checksum.cc diagnostic.cc json_text.cc number_range.cc plain_text.cc processors.cc)
list(TRANSFORM base PREPEND "${root}/src/base/")
add_library(gradmill_base STATIC ${base})
set_target_properties(gradmill_base PROPERTIES GRADMILL_CLOSURE gradmill_base)
target_link_libraries(gradmill_base PUBLIC gradmill_options "${ARM64_LIBRARIES}/libutf8proc.a")
target_compile_definitions(gradmill_base PUBLIC FMT_HEADER_ONLY XXH_INLINE_ALL)
gradmill_compile_together(gradmill_base)
foreach(folder IN ITEMS ml ml/ensemble ml/network ml/learners/mlp)
  add_subdirectory("${root}/src/${folder}" ${folder})
endforeach()

# Emulated arithmetic is slow, so this omits the tests that sweep over large networks.
add_executable(kernel_test ../exact_math_test.cc ../flush_subnormals_test.cc ../lanes_test.cc ../sparse_tiles_test.cc
               ../learners/mlp/compact_test.cc ../network/known_checksums_test.cc ../../support/paths.cc)
target_include_directories(kernel_test PRIVATE "${root}/tests")
target_compile_definitions(kernel_test PRIVATE GRADMILL_SOURCE_DIR="${root}" GRADMILL_BUILD_DIR="${CMAKE_BINARY_DIR}")
target_compile_options(kernel_test PRIVATE -O1 -fstack-reuse=none)  # See src/ml/CMakeLists.txt.
target_link_libraries(kernel_test PRIVATE gradmill_ml_learners_mlp gradmill_ml_network gradmill_openmp GTest::gtest_main)
gradmill_compile_together(kernel_test)
