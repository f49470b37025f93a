gradmill_library(
  USES base
  NUMERIC input_layout.cc link.cc problem.cc standardization.cc topology.cc config/config_check.cc config/hyperparameters.cc
          crosses/cell_list.cc crosses/cell_sums.cc crosses/cell_variance.cc crosses/cross.cc crosses/cross_search.cc
          crosses/cross_tables.cc gradient/backward_pass.cc gradient/batch_kernel.cc gradient/block_kernel.cc
          gradient/compact_kernel.cc gradient/dropout.cc gradient/eigen_kernel.cc gradient/forward_pass.cc
          gradient/gradient_kernel.cc gradient/gradient_reference.cc gradient/nonzeros.cc gradient/panel_layout.cc
          inference/latency.cc inference/member.cc inference/member_settings.cc inference/predictor.cc
          inputs/compact_inputs.cc inputs/embedding_optimizer.cc inputs/input_expander.cc inputs/input_relevance.cc
          inputs/label_variance.cc inputs/packed_embeddings.cc
          inputs/sample_blocks.cc inputs/sample_rows.cc kernel/kernels.cc metrics/class_curves.cc
          metrics/class_totals.cc metrics/metric.cc metrics/roc_auc.cc metrics/scores.cc numerics/bin_thresholds.cc
          numerics/exact_math.cc threads/parallel.cc threads/team.cc training/batch_trainer.cc training/compact_training.cc
          training/evaluator.cc training/initial_parameters.cc training/input_scales.cc training/optimizer.cc
          training/row_order.cc training/samples.cc training/schedule.cc training/server_optimizer.cc training/trainer.cc)

add_library(gradmill_openmp_defaults OBJECT threads/openmp_defaults.cc)  # See cmake/OpenMPRuntime.cmake.

# Three settings keep Eigen's results independent of the machine: fixed cache sizes (which decide how products are
# blocked), exact square roots, and no threads inside a product (eigen_kernel.cc parallelises over blocks of rows).
add_library(gradmill_eigen INTERFACE)
target_link_libraries(gradmill_eigen INTERFACE Eigen3::Eigen)
target_compile_definitions(gradmill_eigen INTERFACE EIGEN_DONT_PARALLELIZE EIGEN_FAST_MATH=0 EIGEN_NO_CPUID NDEBUG)
# Eigen's separate AVX-512 product takes twice as long to compile as all the rest of the Eigen kernel.
target_compile_definitions(gradmill_eigen INTERFACE EIGEN_USE_AVX512_GEMM_KERNELS=0)
target_link_libraries(gradmill_ml.NUMERIC PRIVATE gradmill_eigen gradmill_openmp)
target_link_libraries(gradmill_ml PRIVATE gradmill_openmp)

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
  target_compile_definitions(gradmill_ml.NUMERIC PRIVATE ${definition})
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
