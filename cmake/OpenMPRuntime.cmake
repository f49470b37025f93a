# gradmill_openmp: OpenMP's compiler flags and runtime library.
#
# Executables link GCC's runtime statically. It reads OMP_WAIT_POLICY when it is loaded, and only in a
# static link can src/ml/threads/openmp_defaults.cc set a default before that. The Python extension and the
# installed libraries run in other programs, so they use the shared runtime and set no defaults.
find_package(OpenMP 4.5 REQUIRED COMPONENTS CXX)
add_library(gradmill_openmp INTERFACE)
add_dependencies(gradmill_openmp gradmill_openmp_defaults)

set(is_executable "$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>")
target_link_libraries(gradmill_openmp INTERFACE "$<${is_executable}:$<TARGET_OBJECTS:gradmill_openmp_defaults>>")
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(gradmill_openmp INTERFACE ${OpenMP_CXX_FLAGS})
  target_link_libraries(gradmill_openmp INTERFACE "$<IF:${is_executable},-l:libgomp.a,gomp>" ${CMAKE_DL_LIBS})
  # XGBoost uses the shared runtime, and must not find some of its functions in the static one.
  target_link_options(gradmill_openmp INTERFACE "LINKER:--exclude-libs,libgomp.a")
else()
  target_link_libraries(gradmill_openmp INTERFACE OpenMP::OpenMP_CXX)
endif()
