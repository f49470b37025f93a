// Sparsity patterns for the matrix products in kernel/sparse_tiles.h.
#pragma once

#include <cstddef>
#include <vector>

#include "ml/kernel/kernel_table.h"

namespace gradmill::ml {

/// Bit masks that locate the non-zero elements of a [rows][units] matrix.
///
/// The masks are available only if the matrix is sparse enough for a sparse product to be faster.
/// Concurrent reads are safe.
class Nonzeros {
 public:
  /// Examines `matrix`, the left operand of a product of this size.
  template <class T>
  void find(const KernelTable<T>& table, const UnitPanels<const T>& matrix, const LayerSize& size);
  void mark_dense() { is_sparse_ = false; }
  /// Builds bit masks of each matrix column's non-zero elements by transposing the row masks that
  /// find() computed. Must be called before column_masks().
  void transpose();

  /// Returns the bit masks of each matrix row's non-zero elements, starting at `row`, or null if
  /// the matrix is treated as dense.
  [[nodiscard]] const Mask* row_masks(std::size_t row) const {
    return is_sparse_ ? &by_row_[row * panels_] : nullptr;
  }
  /// Returns the bit masks of each column's non-zero elements for one group of adjacent matrix
  /// columns, or null if the matrix is treated as dense.
  [[nodiscard]] const Mask* column_masks(std::size_t panel) const {
    return is_sparse_ ? &by_column_[panel * (by_column_.size() / panels_)] : nullptr;
  }

 private:
  bool is_sparse_ = false;
  std::size_t panels_ = 0;
  std::vector<Mask> by_row_;     // [rows][panels]
  std::vector<Mask> by_column_;  // [panels][rows / kMaskBits][kMaskBits]
};

}  // namespace gradmill::ml
