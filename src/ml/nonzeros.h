// Where a matrix of a batch is not zero, for the products of kernel/sparse_tiles.h.
#pragma once

#include <cstddef>
#include <vector>

#include "ml/kernel/kernel_table.h"

namespace gradmill::ml {

/// Knows the places of one matrix [rows][units] if they are so few that skipping the others pays.
/// That depends on the matrix alone, and not on the machine. Threads may read it at the same time.
class Nonzeros {
 public:
  template <class T>
  void find(const KernelTable<T>& table,
            const UnitPanels<const T>& matrix,
            std::size_t units,
            std::size_t rows);
  void forget() { are_few_ = false; }
  /// Makes columns_of() tell what find() found.
  void transpose();

  /// For LayerSize, from this row on; null if there are many.
  [[nodiscard]] const Mask* rows_from(std::size_t row) const {
    return are_few_ ? &by_row_[row * panels_] : nullptr;
  }
  /// For unit_gradient() of this panel of units; null if there are many.
  [[nodiscard]] const Mask* columns_of(std::size_t panel) const {
    return are_few_ ? &by_column_[panel * (by_column_.size() / panels_)] : nullptr;
  }

 private:
  bool are_few_ = false;
  std::size_t panels_ = 0;
  std::vector<Mask> by_row_;     // [rows][panels]
  std::vector<Mask> by_column_;  // [panels][rows / kMaskBits][kMaskBits]
};

}  // namespace gradmill::ml
