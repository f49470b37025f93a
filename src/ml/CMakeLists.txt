# The numerical code is optimised in every build without sanitizers.
foreach(component IN ITEMS gradmill_ml_training gradmill_ml_fits gradmill_ml_trees)
  target_link_libraries(${component} PRIVATE gradmill_openmp)
  if(NOT GRADMILL_SANITIZE)
    target_compile_options(${component} PRIVATE -O3)
  endif()
endforeach()

# Three settings keep Eigen's results independent of the machine: fixed cache sizes (which decide how products are
# blocked), exact square roots, and no threads inside a product (eigen_kernel.cc parallelises over blocks of rows).
add_library(gradmill_eigen INTERFACE)
target_link_libraries(gradmill_eigen INTERFACE Eigen3::Eigen)
target_compile_definitions(gradmill_eigen INTERFACE EIGEN_DONT_PARALLELIZE EIGEN_FAST_MATH=0 EIGEN_NO_CPUID NDEBUG)
target_link_libraries(gradmill_ml_fits PRIVATE gradmill_eigen)

# gradmill_kernel_set(NAME LEVEL FLAGS…): the tuned kernels and the Eigen kernel for one instruction set, behind
# a table of function pointers. LEVEL optimises the tuned kernels. The objects must not share inline functions with
# other files, or the linker could keep a copy that the CPU cannot run. Each set therefore has its own namespaces,
# which the KernelSymbols tests check.
function(gradmill_kernel_set name level)
  set(target gradmill_kernels_${name})
  add_library(${target} OBJECT kernel/kernel_table.cc gradient/eigen_gradient.cc)
  target_compile_definitions(${target} PRIVATE GRADMILL_ISA=isa_${name} Eigen=eigen_isa_${name})
  target_compile_options(${target} PRIVATE -g0 ${ARGN})
  set_target_properties(${target} PROPERTIES GRADMILL_NOT_SANITIZED ON GRADMILL_NOT_FUZZED ON GRADMILL_LEVEL ${level})
  target_link_libraries(${target} PRIVATE gradmill_options gradmill_warnings gradmill_eigen)
  string(TOUPPER "GRADMILL_HAS_${name}" definition)
  target_compile_definitions(gradmill_ml_training PRIVATE ${definition})
  target_sources(gradmill_ml PRIVATE $<TARGET_OBJECTS:${target}>)
endfunction()
set_source_files_properties(kernel/kernel_table.cc PROPERTIES COMPILE_OPTIONS $<TARGET_PROPERTY:GRADMILL_LEVEL>)
# g++ 12 finds uninitialised registers in its own AVX-512 header when Eigen uses it.
set_source_files_properties(gradient/eigen_gradient.cc PROPERTIES COMPILE_OPTIONS
                            "-O2;-ftree-vectorize;$<$<CXX_COMPILER_ID:GNU>:-Wno-uninitialized;-Wno-maybe-uninitialized>")

if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64|amd64)$")
  # Without FMA instructions, the tuned kernels spend their time in the C library's fma(), at any level.
  gradmill_kernel_set(baseline -Og -march=x86-64)
  gradmill_kernel_set(avx2 -O3 -march=x86-64-v3)
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")  # It is the slowest to compile.
    gradmill_kernel_set(avx512 -O3 -march=x86-64-v4)
  endif()
  # Only the baseline is instrumented: the larger tiles of the others would take minutes to compile.
  if(GRADMILL_SANITIZE MATCHES address)
    set_target_properties(gradmill_kernels_baseline PROPERTIES GRADMILL_NOT_SANITIZED OFF)
  endif()
else()
  # g++ 12 for arm64 can assign two live arrays of the inlined tree_sums() to the same stack slot.
  gradmill_kernel_set(native -O3 $<$<CXX_COMPILER_ID:GNU>:-fstack-reuse=none>)
endif()

gradmill_sources(gradmill_ml_training
  SOURCES training/evaluator.cc gradient/backward_pass.cc gradient/batch_kernel.cc gradient/block_kernel.cc
          gradient/compact_kernel.cc gradient/dropout.cc gradient/eigen_kernel.cc gradient/forward_pass.cc
          gradient/gradient_kernel.cc gradient/nonzeros.cc gradient/panel_layout.cc inputs/compact_inputs.cc
          inputs/embedding_optimizer.cc inputs/input_expander.cc inputs/input_relevance.cc inputs/label_variance.cc
          inputs/sample_blocks.cc inputs/sample_rows.cc kernel/kernels.cc
          learners/mlp/mlp_inference.cc link.cc numerics/exact_math.cc inference/predictor.cc training/samples.cc threads/parallel.cc
          threads/team.cc topology.cc training/batch_trainer.cc training/compact_training.cc
          training/initial_parameters.cc training/input_scales.cc training/optimizer.cc training/row_order.cc
          training/schedule.cc training/trainer.cc)
gradmill_sources(gradmill_ml_fits
  SOURCES ensemble/balance.cc
          ensemble/completed_fits.cc ensemble/curve_metric.cc ensemble/decision_tuning.cc ensemble/ensemble_selection.cc
          ensemble/fit_checkpoint.cc ensemble/fit_record.cc ensemble/fit_start.cc ensemble/fold_metrics.cc
          ensemble/member.cc ensemble/portfolio.cc ensemble/portfolio_model.cc ensemble/resumable_fit.cc
          ensemble/selection_loss.cc ensemble/training_log.cc gradient/gradient_reference.cc config/hyperparameters.cc inference/latency.cc
          input_layout.cc learners/mlp/mlp_member.cc learners/mlp/mlp_rounds.cc learners/mlp/growth.cc
          learners/mlp/shard_round.cc inference/member.cc inference/member_settings.cc metrics/class_curves.cc metrics/class_totals.cc
          metrics/metric.cc metrics/roc_auc.cc metrics/scores.cc network/array_source.cc network/checks.cc
          network/fit.cc network/packed_network.cc network/solver.cc network/validation_score.cc problem.cc
          standardization.cc training/server_optimizer.cc)
gradmill_sources(gradmill_ml_trees
  SOURCES crosses/cell_list.cc crosses/cell_sums.cc crosses/cell_variance.cc crosses/cross.cc crosses/cross_search.cc
          crosses/cross_tables.cc numerics/bin_thresholds.cc learners/trees/boosting_loss.cc learners/trees/forest.cc learners/trees/tree_inputs.cc
          learners/trees/tree_member.cc)
gradmill_sources(gradmill_ml_boosting
  SOURCES learners/trees/boosting.cc learners/trees/shard_boosting.cc learners/trees/tree_grower.cc
          learners/trees/tree_rounds.cc LINK ${GRADMILL_XGBOOST})
target_link_libraries(gradmill_ml_boosting PRIVATE gradmill_openmp)
gradmill_sources(gradmill_ml_learners
  SOURCES config/config_check.cc ensemble/learner.cc learners/cnn/cnn_config.cc learners/cnn/cnn_fit.cc learners/cnn/cnn_learner.cc
          learners/cnn/cnn_rounds.cc learners/cnn/epoch_history.cc learners/cnn/image_shard.cc
          learners/mlp/mlp_learner.cc learners/trees/tree_learner.cc)
