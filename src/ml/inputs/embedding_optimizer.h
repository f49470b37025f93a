// Sparse updates of an embedding matrix.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "ml/kernel/kernels.h"
#include "ml/numerics/aligned.h"

namespace gradmill::ml {

/// Adagrad (Duchi et al. 2011) with one accumulator per row. A step touches only the rows that its
/// batch used, so its cost does not depend on the vocabulary. Not thread-safe.
template <class T>
class EmbeddingOptimizer {
 public:
  /// The matrix is [rows][units], with each row padded to whole SIMD vectors.
  EmbeddingOptimizer(std::size_t rows, std::size_t units, const Kernels& set);

  /// Adds the gradient of a batch, or a part of one, given the first layer's zero-padded `deltas`.
  void accumulate(const TokenRows& tokens, const UnitPanels<T>& deltas);
  /// Applies and clears the accumulated gradient.
  void step(T* embeddings, double learning_rate);

  /// Returns what the optimiser carries from one step to the next.
  [[nodiscard]] std::span<T> state() { return accumulators_; }

 private:
  static constexpr std::uint32_t kUntouched = UINT32_MAX;

  const KernelTable<T>& table_;
  std::size_t units_;
  std::size_t stride_;
  std::vector<T> accumulators_;
  // The touched rows get consecutive slots of the gradient, which therefore stays in the cache.
  std::vector<std::uint32_t> slot_of_row_;
  std::vector<std::uint32_t> row_of_slot_;
  std::vector<Token> slot_tokens_;
  AlignedArray<T> negative_gradient_;
};

extern template class EmbeddingOptimizer<float>;
extern template class EmbeddingOptimizer<double>;

}  // namespace gradmill::ml
