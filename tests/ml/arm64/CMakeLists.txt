# Cross-compiles src/ml and its kernel tests for arm64; tests/deploy/arm64_test.py runs them under QEMU.
# This is a separate project so that it needs only XGBoost and utf8proc, in the directory ARM64_LIBRARIES. It compiles
# GoogleTest from source, and uses the build machine's copies of the other dependencies as header-only libraries.
cmake_minimum_required(VERSION 4.4)
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_C_COMPILER "${CROSS_PREFIX}/bin/aarch64-conda-linux-gnu-gcc")
set(CMAKE_CXX_COMPILER "${CROSS_PREFIX}/bin/aarch64-conda-linux-gnu-g++")
set(CMAKE_CXX_FLAGS_INIT "-idirafter /usr/include")
project(gradmill_arm64 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_EXTENSIONS OFF)
set(BUILD_GMOCK OFF CACHE BOOL "")
add_subdirectory(/usr/src/googletest googletest EXCLUDE_FROM_ALL SYSTEM)
find_package(Eigen3 3.4 REQUIRED NO_MODULE)

# Use the main project's flags and source lists.
get_filename_component(PROJECT_SOURCE_DIR ../../.. ABSOLUTE)
set(GRADMILL_MOLD OFF)
include("${PROJECT_SOURCE_DIR}/cmake/OpenMPRuntime.cmake")
include("${PROJECT_SOURCE_DIR}/cmake/Options.cmake")
include("${PROJECT_SOURCE_DIR}/cmake/Components.cmake")

set(base check.cc checksum.cc diagnostic.cc json_text.cc number_range.cc plain_text.cc processors.cc)
list(TRANSFORM base PREPEND "${PROJECT_SOURCE_DIR}/src/base/")
gradmill_library(base HOT all)
gradmill_sources(gradmill_base_all SOURCES ${base} LINK "${ARM64_LIBRARIES}/libutf8proc.a")
target_compile_definitions(gradmill_base_all PUBLIC FMT_HEADER_ONLY XXH_INLINE_ALL)

set(GRADMILL_XGBOOST "${ARM64_LIBRARIES}/libxgboost.so.0")
gradmill_library(ml USES base HOT training fits trees boosting WARM learners)
add_subdirectory("${PROJECT_SOURCE_DIR}/src/ml" ml)

# Emulated arithmetic is slow, so this omits the tests that sweep over large networks.
add_executable(kernel_test ../learners/mlp/compact_test.cc ../exact_math_test.cc ../flush_subnormals_test.cc
               ../network/known_checksums_test.cc ../lanes_test.cc ../sparse_tiles_test.cc ../learners/trees/trees_test.cc)
target_include_directories(kernel_test PRIVATE "${PROJECT_SOURCE_DIR}/tests")
target_compile_definitions(kernel_test PRIVATE GRADMILL_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
target_compile_options(kernel_test PRIVATE -O1 -fstack-reuse=none)  # See src/ml/CMakeLists.txt.
target_link_libraries(kernel_test PRIVATE gradmill_ml gradmill_openmp gradmill_warnings GTest::gtest_main)
target_link_options(kernel_test PRIVATE LINKER:--allow-shlib-undefined)
gradmill_compile_together(kernel_test)
