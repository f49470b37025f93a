# Multi-threaded tests, which also run under ThreadSanitizer.
gradmill_test(ml_threads_test unit
  SOURCES batch_kernel_test.cc block_kernel_test.cc flush_subnormals_test.cc parallel_test.cc sparse_tiles_test.cc
  LINK gradmill_ml gradmill_openmp)
set_target_properties(ml_threads_test PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)  # They lack OpenMP.
if(only_threads)
  return()
endif()

gradmill_library_test(
  SOURCES class_curves_test.cc contention_backoff_test.cc course_test.cc crosses_test.cc divergence_test.cc
          dropout_test.cc eigen_kernel_test.cc exact_math_test.cc finite_difference_test.cc golden_losses_test.cc
          gradient_reference_test.cc hyperparameters_test.cc initial_parameters_test.cc kernel_sets_test.cc
          lane_math_test.cc lanes_test.cc optimizer_reference_test.cc packed_embeddings_test.cc
          roc_auc_test.cc rounds_test.cc row_order_test.cc
          sample_blocks_test.cc sample_rows_test.cc sample_tiles_test.cc samples_test.cc schedule_test.cc
          server_optimizer_test.cc softmax_limits_test.cc squared_error_test.cc standardization_test.cc
          tile_loops_test.cc topology_test.cc train_batches_test.cc train_shard_test.cc trainer_test.cc
          unit_tiles_test.cc)
# Some tests instantiate kernel templates directly; use this machine's widest SIMD registers.
target_compile_options(ml_test PRIVATE -march=native)
set_target_properties(ml_test PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)

# GRADMILL_KERNEL is read once per process, so each instruction set needs a separate test. If the
# CPU lacks the requested instruction set, choose_kernel() rejects it and the first test is skipped.
# The checksums then use the best supported set.
foreach(set baseline avx2 avx512)
  if(TARGET gradmill_kernels_${set})
    set(test "${configuration}.KernelChoice.${set}")
    add_test(NAME "${test}" COMMAND ml_test "--gtest_filter=Kernels.*:GoldenLosses.*:EigenKernelTest*")
    set(tests ${test})
    foreach(library IN ITEMS learners_mlp network)
      add_test(NAME ${test}.checksums.${library} COMMAND ml_${library}_test "--gtest_filter=*.TrainToAKnownChecksum*")
      list(APPEND tests ${test}.checksums.${library})
    endforeach()
    set_tests_properties(${tests} PROPERTIES LABELS unit TIMEOUT 60
      ENVIRONMENT "GRADMILL_KERNEL=${set}" SKIP_REGULAR_EXPRESSION "this machine cannot run '${set}'")
  endif()
endforeach()

# Check that code compiled for an instruction set stays in that set's namespace (see
# kernel/lanes.h). Otherwise the linker could select it for callers that must run on CPUs without
# those instructions.
foreach(set avx2 avx512)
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
