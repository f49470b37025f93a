set(CMAKE_CXX_FLAGS_RELEASE "-O2 -ftree-vectorize -DNDEBUG")

# The kernels, compiled once for each instruction set: raw loops behind a table of functions. They
# do not take the flags of gradmill_options, whose -march would win, nor share an inline function
# with other files, which the linker could keep in the wrong instruction set; a test looks.
function(gradmill_kernel_set name march)
  add_library(gradmill_kernels_${name} OBJECT kernel/kernel_table.cc)
  target_include_directories(gradmill_kernels_${name} PRIVATE "${PROJECT_SOURCE_DIR}/src")
  target_compile_definitions(gradmill_kernels_${name} PRIVATE GRADMILL_ISA=isa_${name})
  target_compile_options(gradmill_kernels_${name} PRIVATE -O3 -ffp-contract=off)
  if(march)
    target_compile_options(gradmill_kernels_${name} PRIVATE -march=${march})
  endif()
  # The plainest set alone: sanitizers take minutes and gigabytes for the large tiles of the others.
  if(GRADMILL_SANITIZE MATCHES address AND name STREQUAL baseline)
    target_compile_options(gradmill_kernels_${name} PRIVATE -O1 -fsanitize=${GRADMILL_SANITIZE}
                           -fno-sanitize-recover=all)
    target_compile_definitions(gradmill_kernels_${name} PRIVATE
                               $<$<CXX_COMPILER_ID:Clang>:__SANITIZE_ADDRESS__>)
  endif()
  target_link_libraries(gradmill_kernels_${name} PRIVATE gradmill_compiler_memory gradmill_warnings)
endfunction()

if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64|amd64)$")
  if(GRADMILL_MARCH)
    execute_process(COMMAND "${CMAKE_CXX_COMPILER}" -march=${GRADMILL_MARCH} -dM -E -x c++ /dev/null
                    OUTPUT_VARIABLE macros)
  endif()
  # The programs themselves need the set `needed`, so that they never choose a plainer one.
  set(needed baseline)
  set(plainer)
  if(macros MATCHES __AVX512BW__ AND macros MATCHES __AVX512VL__)
    set(needed avx512)
    set(plainer baseline avx2)
  elseif(macros MATCHES __AVX2__ AND macros MATCHES __FMA__ AND macros MATCHES __BMI2__)
    set(needed avx2)
    set(plainer baseline)
  endif()
  set(kernel_sets baseline avx2 avx512)
  if(plainer AND GRADMILL_TESTS MATCHES "^(none|threads)$")  # No test compares them.
    list(REMOVE_ITEM kernel_sets ${plainer})
  endif()
  # A build for this machine does without the sets that it cannot run, unless it is there to check all.
  if(GRADMILL_MARCH STREQUAL native AND (GRADMILL_SANITIZE OR NOT GRADMILL_TESTS STREQUAL all))
    list(FIND kernel_sets ${needed} last)
    math(EXPR count "${last} + 1")
    list(SUBLIST kernel_sets 0 ${count} kernel_sets)
  endif()
  set(march_baseline x86-64)
  set(march_avx2 x86-64-v3)
  set(march_avx512 x86-64-v4)
else()
  set(kernel_sets native)
endif()
foreach(name IN LISTS kernel_sets)
  gradmill_kernel_set(${name} "${march_${name}}")
  string(TOUPPER "GRADMILL_HAS_${name}" definition)
  target_compile_definitions(gradmill_ml PRIVATE ${definition})
endforeach()
if("baseline" IN_LIST kernel_sets AND plainer)  # Only tests run it, and its tiles are the slowest to compile.
  target_compile_options(gradmill_kernels_baseline PRIVATE -O1)
endif()
list(TRANSFORM kernel_sets REPLACE "(.+)" "$<TARGET_OBJECTS:gradmill_kernels_\\1>" OUTPUT_VARIABLE
     kernel_objects)

# What uses Eigen, in one batch, since its headers take seconds. Without CPUID it assumes the same caches
# on all machines, by which it cuts its sums, and without fast mathematics its roots are exact. The threads
# are ours: OpenMP's wait for each other at every block, which takes seconds beside a busy process.
add_library(gradmill_eigen OBJECT eigen_gradient.cc eigen_id.cc server_optimizer.cc standardization.cc)
gradmill_compile_together(gradmill_eigen)
target_link_libraries(gradmill_eigen PRIVATE gradmill_options gradmill_warnings Eigen3::Eigen)
target_compile_definitions(gradmill_eigen
                           PRIVATE EIGEN_DONT_PARALLELIZE EIGEN_FAST_MATH=0 EIGEN_NO_CPUID)
# g++ 12 finds uninitialised registers in its own AVX-512 header when Eigen uses it.
target_compile_options(gradmill_eigen PRIVATE
                       "$<$<CXX_COMPILER_ID:GNU>:-Wno-uninitialized;-Wno-maybe-uninitialized>")

gradmill_sources(gradmill_ml
  SOURCES batch_kernel.cc batch_trainer.cc block_kernel.cc evaluator.cc exact_math.cc dropout.cc eigen_kernel.cc gradient_kernel.cc
          gradient_reference.cc hyperparameters.cc initial_parameters.cc kernel/kernels.cc ensemble.cc member.cc nonzeros.cc optimizer.cc parallel.cc predictor.cc
          row_order.cc sample_blocks.cc sample_rows.cc samples.cc schedule.cc search.cc
          team.cc topology.cc train_shard.cc trainer.cc ${kernel_objects}
          $<TARGET_OBJECTS:gradmill_eigen>)
target_compile_options(gradmill_ml PRIVATE $<$<CONFIG:Release>:-O3>)
