# The numerical code is optimised in every build without sanitizers.
if(NOT GRADMILL_SANITIZE)
  add_compile_options(-O2 -ftree-vectorize -DNDEBUG)
  target_compile_options(gradmill_ml PRIVATE -O3)
endif()

# gradmill_kernel_set(NAME FLAGS…): the tuned kernels for one instruction set, behind a table of function
# pointers. They do not use gradmill_options, whose -march would override theirs. They must not share
# inline functions with other files, or the linker could keep a copy that the CPU cannot run; the
# KernelSymbols tests check this.
function(gradmill_kernel_set name)
  set(target gradmill_kernels_${name})
  add_library(${target} OBJECT kernel/kernel_table.cc)
  target_include_directories(${target} PRIVATE "${PROJECT_SOURCE_DIR}/src")
  target_compile_definitions(${target} PRIVATE GRADMILL_ISA=isa_${name})
  target_compile_options(${target} PRIVATE -ffp-contract=off -g0 ${ARGN})
  target_link_libraries(${target} PRIVATE gradmill_compiler_memory gradmill_warnings)
  string(TOUPPER "GRADMILL_HAS_${name}" definition)
  target_compile_definitions(gradmill_ml PRIVATE ${definition})
  target_sources(gradmill_ml PRIVATE $<TARGET_OBJECTS:${target}>)
endfunction()

if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64|amd64)$")
  gradmill_kernel_set(baseline -O2 -march=x86-64)
  gradmill_kernel_set(avx2 -O3 -march=x86-64-v3)
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")  # It is the slowest to compile, and gives the same results.
    gradmill_kernel_set(avx512 -O3 -march=x86-64-v4)
  endif()
  # Only the baseline is instrumented: the larger tiles of the others would take minutes to compile.
  if(GRADMILL_SANITIZE MATCHES address)
    target_compile_options(gradmill_kernels_baseline PRIVATE -O1 -g1 -fsanitize=${GRADMILL_SANITIZE}
                           -fno-sanitize-recover=all)
    target_compile_definitions(gradmill_kernels_baseline PRIVATE
                               $<$<CXX_COMPILER_ID:Clang>:__SANITIZE_ADDRESS__>)
  endif()
else()
  # g++ 12 for arm64 can assign two live arrays of the inlined tree_sums() to the same stack slot.
  gradmill_kernel_set(native -O3 $<$<CXX_COMPILER_ID:GNU>:-fstack-reuse=none>)
endif()

# The sources that use Eigen form one batch, because its headers are slow to compile. Three settings keep
# results independent of the machine: fixed cache sizes (which decide how products are blocked), exact
# square roots, and no threads inside a product (eigen_kernel.cc parallelises over blocks of rows).
add_library(gradmill_eigen OBJECT gradient/eigen_gradient.cc gradient/eigen_id.cc
            training/server_optimizer.cc standardization.cc)
gradmill_compile_together(gradmill_eigen)
set_target_properties(gradmill_eigen PROPERTIES GRADMILL_NOT_FUZZED ON)
target_link_libraries(gradmill_eigen PRIVATE gradmill_options gradmill_warnings Eigen3::Eigen)
target_compile_definitions(gradmill_eigen
                           PRIVATE EIGEN_DONT_PARALLELIZE EIGEN_FAST_MATH=0 EIGEN_NO_CPUID)
# g++ 12 finds uninitialised registers in its own AVX-512 header when Eigen uses it.
target_compile_options(gradmill_eigen PRIVATE
                       "$<$<CXX_COMPILER_ID:GNU>:-Wno-uninitialized;-Wno-maybe-uninitialized>")

gradmill_sources(gradmill_ml
  SOURCES evaluator.cc hyperparameters.cc input_layout.cc link.cc predictor.cc samples.cc topology.cc
          train_shard.cc ensemble/completed_fits.cc ensemble/ensemble_selection.cc
          ensemble/fit_checkpoint.cc ensemble/fit_record.cc ensemble/fit_start.cc ensemble/fold_metrics.cc
          ensemble/member.cc ensemble/portfolio.cc ensemble/portfolio_model.cc ensemble/resumable_fit.cc
          ensemble/search.cc gradient/batch_kernel.cc gradient/block_kernel.cc gradient/compact_kernel.cc
          gradient/dropout.cc gradient/eigen_kernel.cc gradient/gradient_kernel.cc
          gradient/gradient_reference.cc gradient/nonzeros.cc inputs/compact_inputs.cc
          inputs/embedding_optimizer.cc inputs/input_expander.cc inputs/input_relevance.cc
          inputs/label_variance.cc inputs/sample_blocks.cc inputs/sample_rows.cc inputs/target_statistics.cc
          kernel/kernels.cc network/array_source.cc network/checks.cc network/codec.cc network/fit.cc
          network/packed_network.cc network/solver.cc network/task.cc network/validation_score.cc
          numerics/exact_math.cc threads/parallel.cc threads/team.cc training/batch_trainer.cc
          training/compact_training.cc training/initial_parameters.cc training/input_scales.cc
          training/optimizer.cc training/row_order.cc training/schedule.cc training/trainer.cc
          $<TARGET_OBJECTS:gradmill_eigen>)
