// BatchKernel's forward pass.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "ml/gradient/batch_threads.h"
#include "ml/gradient/dropout.h"
#include "ml/gradient/nonzeros.h"
#include "ml/gradient/panel_layout.h"
#include "ml/gradient/panel_views.h"

namespace gradmill::ml {

/// How the passes over a batch exploit sparse matrices; see BatchKernel.
struct Sparsity {
  bool skips_zeros = false;    ///< Products may skip the zeros of their left operand.
  bool sums_by_parts = false;  ///< The features are differences of adjacent inputs.
};

/// Computes and holds the activations of a batch. Not thread-safe.
template <class T>
class ForwardPass {
 public:
  /// `layout` and `table` must outlive this object. `function` is the hidden layers' activation.
  ForwardPass(const PanelLayout<T>& layout,
              const KernelTable<T>& table,
              KernelActivation function,
              int threads);

  /// Grows the buffers to hold `rows` rows, which invalidates their contents and views.
  void reserve(std::size_t rows);
  /// Computes logits() from row-major `values`, whose rows are `stride` elements apart.
  void run_dense(const T* values, std::size_t stride, const T* parameters, std::size_t rows);
  /// Computes logits() from features(), and keeps what BackwardPass needs. Unless `compact` is
  /// null, it adds its embeddings to the first layer.
  void run(const T* parameters,
           std::size_t rows,
           const Dropout& dropout,
           Sparsity sparsity,
           CompactInputs<T>* compact);
  /// Returns the prefix sums of the first layer's weights, as needed for summation by parts.
  [[nodiscard]] const T* prefix_sums(const T* parameters);

  /// Returns the matrix that the caller fills before run().
  [[nodiscard]] UnitPanels<T> features() {
    return panels(features_, layout_.topology().features());
  }
  /// Returns the activations of layer n, which backpropagation overwrites with deltas.
  [[nodiscard]] UnitPanels<T> outputs(std::size_t n) {
    return panels(outputs_[n], layout_.layer(n).out);
  }
  [[nodiscard]] UnitPanels<const T> inputs(std::size_t n) {
    return read_only(n > 0 ? outputs(n - 1) : features());
  }
  [[nodiscard]] UnitPanels<T> logits() { return outputs(layout_.layer_count() - 1); }
  [[nodiscard]] Nonzeros& nonzero_inputs(std::size_t n) { return nonzero_inputs_[n]; }
  /// Returns space for one panel, or for the transposed logits of softmax.
  [[nodiscard]] T* scratch() { return scratch_.data(); }
  /// Returns the argument of the latest run().
  [[nodiscard]] Sparsity sparsity() const { return sparsity_; }
  [[nodiscard]] KernelActivation function_of(std::size_t n) const {
    return n + 1 < layout_.layer_count() ? function_ : KernelActivation::kIdentity;
  }
  [[nodiscard]] int max_threads() const { return threads_; }
  [[nodiscard]] int threads_for(std::size_t rows) const {
    return threads_ > 1 && is_threaded(layout_.topology(), rows) ? threads_ : 1;
  }

  /// Finds the sparsity pattern of a product's left operand, unless the layer is too small to
  /// benefit.
  void find_nonzeros(Nonzeros& nonzeros, const UnitPanels<const T>& matrix, const LayerSize& size);
  /// Applies `dropout` to rows [first, first + rows) of the outputs of layer n, or of its deltas.
  void apply_dropout(const Dropout& dropout, std::size_t n, std::size_t first, std::size_t rows);
  /// Returns whether backpropagation needs a copy of the activations from before dropout. ReLU does
  /// not: its derivative depends only on the sign of the output, which is -0 if it is dropped.
  [[nodiscard]] bool needs_pre_dropout_outputs(const Dropout& dropout) const {
    return !dropout.is_disabled() && function_ != KernelActivation::kRelu;
  }
  /// Restores layer n's activations from before `dropout`, if their derivative depends on that.
  void undo_dropout(const Dropout& dropout, std::size_t n) {
    if (needs_pre_dropout_outputs(dropout)) {
      std::swap(outputs_[n], pre_dropout_outputs_[n]);
    }
  }

 private:
  using Work = typename PanelLayout<T>::Work;

  /// Views a buffer as a [rows_reserved_][units] matrix in panel layout. A matrix narrower than one
  /// panel is padded only to the SIMD width.
  [[nodiscard]] UnitPanels<T> panels(AlignedArray<T>& buffer, std::size_t units) const {
    const std::size_t row = std::min(kPanelUnits<T>, padded_units<T>(units));
    return {buffer.data(), row, row * rows_reserved_};
  }
  void reserve_pre_dropout_outputs();
  void save_pre_dropout_outputs(std::size_t n, std::size_t first, std::size_t rows);

  const PanelLayout<T>& layout_;
  const KernelTable<T>& table_;
  KernelActivation function_;
  int threads_;
  Sparsity sparsity_;
  std::size_t rows_reserved_ = 0;
  AlignedArray<T> features_;                          // the current batch, in panel layout
  std::vector<AlignedArray<T>> outputs_;              // per layer: activations, later deltas
  std::vector<AlignedArray<T>> pre_dropout_outputs_;  // per hidden layer
  AlignedArray<T> prefix_sums_;                       // prefix sums of the weights of layer 0
  std::vector<Nonzeros> nonzero_inputs_;              // per layer
  AlignedArray<T> scratch_;
};

extern template class ForwardPass<float>;
extern template class ForwardPass<double>;

}  // namespace gradmill::ml
