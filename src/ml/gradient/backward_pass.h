// BatchKernel's backward pass.
#pragma once

#include <cstddef>
#include <vector>

#include "ml/gradient/forward_pass.h"

namespace gradmill::ml {

/// Backpropagates through the activations of a ForwardPass. Not thread-safe.
template <class T>
class BackwardPass {
 public:
  /// Where the gradient goes.
  struct Destination {
    T* negative_gradient;  ///< [layout.size()], or null if only `step` needs the gradient.
    bool accumulate;       ///< Adds to the gradient of the batch's earlier passes.
    const typename GradientKernel<T>::Step* step;  ///< Null except in the batch's last pass.
  };

  /// The arguments must outlive this object.
  BackwardPass(const PanelLayout<T>& layout, const KernelTable<T>& table, ForwardPass<T>& forward)
      : layout_(layout), table_(table), forward_(forward) {}

  /// Computes the gradient after ForwardPass::run() with the same arguments. The caller must have
  /// replaced the logits with the negative gradient of the loss.
  void run(const T* parameters,
           std::size_t rows,
           const Dropout& dropout,
           CompactInputs<T>* compact,
           const Destination& to);

 private:
  using Chunk = typename PanelLayout<T>::Chunk;
  using Work = typename PanelLayout<T>::Work;

  void reserve(std::size_t learned_inputs);
  void gradient(std::size_t n, std::size_t rows, const Destination& to);
  void weight_gradient(
      std::size_t n, const Work& work, T* target, std::size_t rows, bool accumulate);
  void propagate_deltas(std::size_t n, std::size_t rows, const Dropout& dropout);
  [[nodiscard]] UnitPanels<T> input_deltas(std::size_t vectors, std::size_t rows);

  const PanelLayout<T>& layout_;
  const KernelTable<T>& table_;
  ForwardPass<T>& forward_;
  std::vector<AlignedArray<T>> transposed_weights_;  // per layer
  AlignedArray<T> input_deltas_;                     // of the inputs that are learned
  Nonzeros nonzero_deltas_;
  AlignedArray<T> chunks_;  // one gradient chunk per thread
};

extern template class BackwardPass<float>;
extern template class BackwardPass<double>;

}  // namespace gradmill::ml
