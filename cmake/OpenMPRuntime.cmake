# gradmill_openmp: OpenMP's compiler flags and runtime library.
#
# GCC's runtime is linked statically. It reads OMP_WAIT_POLICY when it is loaded, and only in a static
# link can src/ml/parallel.cc set a default before that.
find_package(OpenMP 4.5 REQUIRED COMPONENTS CXX)
add_library(gradmill_openmp INTERFACE)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(gradmill_openmp INTERFACE ${OpenMP_CXX_FLAGS})
  target_link_libraries(gradmill_openmp INTERFACE -l:libgomp.a ${CMAKE_DL_LIBS})
else()
  target_link_libraries(gradmill_openmp INTERFACE OpenMP::OpenMP_CXX)
endif()
