// Compiled once for each instruction set, with GRADMILL_ISA naming it.
#include "ml/kernel/kernel_table.h"

#include "ml/kernel/input_steps.h"
#include "ml/kernel/optimizer_steps.h"
#include "ml/kernel/output_layer.h"
#include "ml/kernel/periodic_steps.h"
#include "ml/kernel/sample_softmax.h"
#include "ml/kernel/sample_tiles.h"
#include "ml/kernel/sparse_tiles.h"
#include "ml/kernel/transpose.h"
#include "ml/kernel/unit_tiles.h"

namespace gradmill::ml {
inline namespace GRADMILL_ISA {

extern const EigenKernels kEigenKernels;  // Defined in gradient/eigen_gradient.cc.

namespace {

template <class T>
void unit_forward_by(KernelActivation function,
                     const UnitPanels<T>& target,
                     const UnitPanels<const T>& source,
                     const T* weights,
                     const T* bias,
                     const LayerSize& size) {
  with_activation(
      function, [&]<class Unit>(Unit) { unit_forward<Unit>(target, source, weights, bias, size); });
}

template <class T>
void unit_backward_by(KernelActivation function,
                      const UnitPanels<T>& outputs,
                      T* scratch,
                      const UnitPanels<const T>& source,
                      const T* weights,
                      const LayerSize& size,
                      T scale) {
  if (function == KernelActivation::kIdentity) {
    return unit_backward<Linear>(outputs, scratch, source, weights, size, scale);
  }
  with_activation(function, [&]<class Unit>(Unit) {
    unit_backward<Unit>(outputs, scratch, source, weights, size, scale);
  });
}

template <class T>
void add_embeddings_by(KernelActivation function,
                       const UnitPanels<T>& sums,
                       const T* embeddings,
                       const TokenRows& tokens) {
  with_activation(function,
                  [&]<class Unit>(Unit) { add_embeddings<Unit>(sums, embeddings, tokens); });
}

template <class T>
constexpr KernelTable<T> table_of() {
  return {
      .dense_order = dense_order,
      .dense_forward = dense_forward<T>,
      .dense_backward = dense_backward<T>,
      .outer_order = outer_order,
      .outer_product = outer_product<T>,
      .row_sums = row_sums<T>,
      .reduce_sums = reduce_sums<T>,
      .softmax_loss = softmax_loss<T>,
      .largest_classes = largest_classes<T>,
      .most_probable = most_probable<T>,
      .unit_forward = unit_forward_by<T>,
      .unit_backward = unit_backward_by<T>,
      .unit_gradient = unit_gradient<T>,
      .unit_bias_gradient = unit_bias_gradient<T>,
      .transpose = transpose<T>,
      .transpose_from_bytes = transpose_from_bytes<T>,
      .transpose_panels = transpose_panels<T>,
      .unit_softmax = unit_softmax<T>,
      .unit_largest_classes = unit_largest_classes<T>,
      .unit_most_probable = unit_most_probable<T>,
      .sparse_percent_max = kSparsePercentMax,
      .find_nonzeros = find_nonzeros<T>,
      .prefix_sums = prefix_sums<T>,
      .sgd_step = sgd_step<T>,
      .momentum_step = momentum_step<T>,
      .adam_step = adam_step<T>,
      .penalized_momentum_step = penalized_momentum_step<T>,
      .penalized_adam_step = penalized_adam_step<T>,
      .activate_outputs = activate_outputs<T>,
      .weighted_log_sum = weighted_log_sum<T>,
      .expand_numbers = expand_numbers<T>,
      .store_inputs = store_inputs<T>,
      .add_embeddings = add_embeddings_by<T>,
      .embedding_gradient = embedding_gradient<T>,
      .adagrad_row_step = adagrad_row_step<T>,
      .scaled_adam_step = scaled_adam_step<T>,
      .periodic_forward = periodic_forward<T>,
      .periodic_gradient = periodic_gradient<T>,
  };
}

constexpr const char* kName = kRegisterBytes == 64   ? "avx512"
                              : kRegisterBytes == 32 ? "avx2"
                                                     : "baseline";

}  // namespace

const Kernels& all() {
  static constexpr Kernels kAll = {kName, &kEigenKernels, table_of<float>(), table_of<double>()};
  return kAll;
}

}  // namespace GRADMILL_ISA
}  // namespace gradmill::ml
