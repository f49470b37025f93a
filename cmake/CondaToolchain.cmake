# A toolchain file for the conda-forge environment in build/conda; see scripts/support/install-toolchain. Headers
# and libraries come only from there, because those of the machine belong to another C library and C++ runtime.
get_filename_component(conda_prefix "${CMAKE_CURRENT_LIST_DIR}/../build/conda" ABSOLUTE)
set(CMAKE_CXX_COMPILER "${conda_prefix}/bin/g++")
list(APPEND CMAKE_PREFIX_PATH "${conda_prefix}")
set(CMAKE_IGNORE_PREFIX_PATH / /usr /usr/local)
set(ENV{PKG_CONFIG_LIBDIR} "${conda_prefix}/lib/pkgconfig:${conda_prefix}/share/pkgconfig")
set(ENV{PKG_CONFIG_PATH} "")
