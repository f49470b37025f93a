# All checkouts share the cache, so paths are made relative. In depend mode, a miss does not run the preprocessor twice.
file(REAL_PATH "${PROJECT_SOURCE_DIR}/build/shared" shared_cache)
find_program(GRADMILL_CCACHE ccache REQUIRED)
set(CMAKE_CXX_COMPILER_LAUNCHER "${GRADMILL_CCACHE}" "cache_dir=${shared_cache}/ccache" "base_dir=${PROJECT_SOURCE_DIR}"
    depend_mode=true hash_dir=false max_size=2G sloppiness=locale,pch_defines,time_macros)

# Linking would dominate a rebuild without mold. It cannot read the linker script with which g++ adds libatomic, which
# gradmill does not need.
if(NOT CMAKE_CROSSCOMPILING)
  add_link_options(-B${GRADMILL_CONDA}/bin -fuse-ld=mold $<$<CXX_COMPILER_ID:GNU>:-fno-link-libatomic>)
endif()
add_link_options(LINKER:--as-needed LINKER:--gc-sections)
# mold does not escape spaces in its dependency files, so Ninja would link again at every run.
set(CMAKE_LINK_DEPENDS_USE_LINKER OFF)

# gradmill_options has the flags that affect code generation and applies to every target.
# gradmill_warnings applies to hand-written sources only.
add_library(gradmill_options INTERFACE)
target_include_directories(gradmill_options INTERFACE "${PROJECT_SOURCE_DIR}/src" "${PROJECT_SOURCE_DIR}/include")
# The kernels use fused multiply-add explicitly. Contraction by the compiler would change results.
target_compile_options(gradmill_options INTERFACE -ffp-contract=off)
# Before glibc 2.34, threads need a compiler flag, on which a precompiled header and its users must agree.
target_link_libraries(gradmill_options INTERFACE Threads::Threads)
target_compile_definitions(gradmill_options INTERFACE GRADMILL_VERSION="${PROJECT_VERSION}")
# A timestamp in clang's precompiled headers would defeat ccache.
target_compile_options(gradmill_options INTERFACE
                       "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")

add_library(gradmill_sanitizers INTERFACE)
target_link_libraries(gradmill_options INTERFACE
                      "$<$<NOT:$<BOOL:$<TARGET_PROPERTY:GRADMILL_NOT_SANITIZED>>>:gradmill_sanitizers>")
if(GRADMILL_SANITIZE)
  target_compile_options(gradmill_sanitizers INTERFACE -fsanitize=${GRADMILL_SANITIZE}
                         -fno-omit-frame-pointer -fno-sanitize-recover=all)
  if(GRADMILL_SANITIZE MATCHES fuzzer)  # Edge coverage is enough, and is cheap.
    target_compile_options(gradmill_sanitizers INTERFACE
                           -fno-sanitize-coverage=trace-cmp,indirect-calls)
    # Targets with this property keep the sanitizers, but need no coverage counters.
    target_compile_options(gradmill_sanitizers INTERFACE
      "$<$<BOOL:$<TARGET_PROPERTY:GRADMILL_NOT_FUZZED>>:-fno-sanitize=fuzzer-no-link;-Qunused-arguments>")
  endif()
  # Without PIE, a process need not relocate a million sanitizer records at start-up.
  target_link_options(gradmill_sanitizers INTERFACE -fsanitize=${GRADMILL_SANITIZE} -no-pie)
endif()

add_library(gradmill_warnings INTERFACE)
target_compile_options(gradmill_warnings INTERFACE -Werror -Wall -Wextra -Wpedantic -Wshadow -Wconversion
                       -Wnon-virtual-dtor -Wold-style-cast)
# g++ suspects every function that takes a temporary and returns a reference (GCC PR 107532).
target_compile_options(gradmill_warnings INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-dangling-reference>)
# clang applies both more widely than g++, and reports shadowing across the sources of a batch.
target_compile_options(gradmill_warnings INTERFACE
                       $<$<CXX_COMPILER_ID:Clang>:-Wno-sign-conversion;-Wno-shadow>)

# One compiler per core, limited by memory: each needs up to 1.5 GB.
cmake_host_system_information(RESULT machine QUERY NUMBER_OF_LOGICAL_CORES TOTAL_PHYSICAL_MEMORY)
list(POP_FRONT machine processors megabytes)
math(EXPR compilers "${megabytes} / 1500")
if(compilers GREATER processors)
  set(compilers ${processors})
elseif(compilers EQUAL 0)
  set(compilers 1)
endif()
set_property(GLOBAL PROPERTY JOB_POOLS compilers=${compilers})
set(CMAKE_JOB_POOL_COMPILE compilers)

# g++ spends up to a tenth of its time on garbage collection. Where memory allows, it lets its heap grow to twice this
# size (in KiB) first. The generated code is the same.
math(EXPR megabytes_per_compiler "${megabytes} / ${compilers}")
if(megabytes_per_compiler GREATER 3500)
  target_compile_options(gradmill_options INTERFACE $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=1048576>)
endif()
