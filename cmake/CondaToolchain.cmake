# The toolchain file for build/conda; see scripts/support/install-toolchain. Headers and libraries come only from there,
# because those of the machine belong to another C library and C++ runtime.
if(NOT EXISTS "${CMAKE_CURRENT_LIST_DIR}/../build/conda/complete")
  message(FATAL_ERROR "the toolchain is not installed; run scripts/support/install-toolchain")
endif()
# The real path is the same in every checkout, which ccache needs, and has no spaces.
file(REAL_PATH "${CMAKE_CURRENT_LIST_DIR}/../build/conda" GRADMILL_CONDA)
list(APPEND CMAKE_PREFIX_PATH "${GRADMILL_CONDA}")
set(CMAKE_IGNORE_PREFIX_PATH / /usr /usr/local)
set(ENV{PKG_CONFIG_LIBDIR} "${GRADMILL_CONDA}/lib/pkgconfig:${GRADMILL_CONDA}/share/pkgconfig")
set(ENV{PKG_CONFIG_PATH} "")

# With these options, Clang and clang-tidy use the headers and the runtime of GCC.
set(triple ${CMAKE_HOST_SYSTEM_PROCESSOR}-conda-linux-gnu)
file(GLOB gcc_directory "${GRADMILL_CONDA}/lib/gcc/${triple}/*")
set(GRADMILL_CLANG_OPTIONS --target=${triple} --gcc-install-dir=${gcc_directory}
    --sysroot=${GRADMILL_CONDA}/${triple}/sysroot -isystem${GRADMILL_CONDA}/include)

list(APPEND CMAKE_TRY_COMPILE_PLATFORM_VARIABLES GRADMILL_CLANG)
if(GRADMILL_CLANG)
  file(REAL_PATH "${CMAKE_CURRENT_LIST_DIR}/../build/conda-tests" clang_prefix)
  set(CMAKE_CXX_COMPILER "${clang_prefix}/bin/clang++-22")
  list(JOIN GRADMILL_CLANG_OPTIONS " " CMAKE_CXX_FLAGS_INIT)
  string(APPEND CMAKE_CXX_FLAGS_INIT " -idirafter${clang_prefix}/include")  # It has omp.h.
  foreach(kind IN ITEMS EXE MODULE SHARED)
    set(CMAKE_${kind}_LINKER_FLAGS_INIT
        "-L${GRADMILL_CONDA}/lib -L${clang_prefix}/lib -Wl,-rpath,${GRADMILL_CONDA}/lib:${clang_prefix}/lib")
  endforeach()
else()
  set(CMAKE_CXX_COMPILER "${GRADMILL_CONDA}/bin/g++")
endif()
