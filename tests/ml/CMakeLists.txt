gradmill_optimise_tests()

# With real threads, for a thread sanitizer to judge as well.
gradmill_test(ml_threads_test unit
  SOURCES batch_kernel_test.cc block_kernel_test.cc parallel_test.cc sparse_tiles_test.cc LINK gradmill_ml gradmill_openmp)
if(GRADMILL_TESTS STREQUAL "threads")
  return()
endif()

gradmill_test(ml_test unit
  SOURCES course_test.cc divergence_test.cc dropout_test.cc eigen_kernel_test.cc ensemble_test.cc exact_math_test.cc
    finite_difference_test.cc golden_losses_test.cc gradient_reference_test.cc contention_backoff_test.cc hyperparameters_test.cc
    initial_parameters_test.cc kernel_sets_test.cc lane_math_test.cc lanes_test.cc
    optimizer_reference_test.cc predictor_test.cc rounds_test.cc row_order_test.cc sample_blocks_test.cc
    sample_rows_test.cc sample_tiles_test.cc samples_test.cc schedule_test.cc squared_error_test.cc server_optimizer_test.cc
    softmax_limits_test.cc standardization_test.cc tile_loops_test.cc topology_test.cc
    train_batches_test.cc train_shard_test.cc trainer_test.cc unit_tiles_test.cc
  LINK gradmill_ml gradmill_common)
target_compile_definitions(ml_test PRIVATE GRADMILL_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
# Some tests instantiate the kernels' templates directly; use this machine's widest registers for them.
target_compile_options(ml_test PRIVATE -march=native)
# Under sanitizers, optimising the kernels' tiles that it instantiates takes minutes.
target_compile_options(ml_test PRIVATE $<$<CONFIG:Debug>:-O0>)

# The environment chooses the kernels once in a process. Where the processor lacks the set, this runs
# the best that it has.
foreach(set baseline avx2 avx512)
  if(TARGET gradmill_kernels_${set})
    set(test "${configuration}.KernelChoice.${set}")
    add_test(NAME "${test}" COMMAND ml_test "--gtest_filter=Kernels.*:GoldenLosses.*")
    set_tests_properties("${test}" PROPERTIES LABELS unit TIMEOUT 60
      ENVIRONMENT "GRADMILL_KERNEL=${set}")
  endif()
endforeach()

# The promise of kernel/lanes.h: what is compiled for one instruction set stays in its namespace, so
# that the linker cannot keep it for a program that must run without that set.
foreach(set baseline avx2 avx512 native)
  if(TARGET gradmill_kernels_${set})
    set(test "${configuration}.KernelSymbols.${set}")
    add_test(NAME "${test}"
      COMMAND "${CMAKE_COMMAND}" -D "NM=${CMAKE_NM}" -D SET=${set}
        -D "OBJECTS=$<JOIN:$<TARGET_OBJECTS:gradmill_kernels_${set}>,;>"
        -P "${CMAKE_CURRENT_SOURCE_DIR}/kernel_symbols.cmake")
    set_tests_properties("${test}" PROPERTIES LABELS unit TIMEOUT 60
      SKIP_REGULAR_EXPRESSION "left out: there is no nm")
  endif()
endforeach()
