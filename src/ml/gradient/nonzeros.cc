#include "ml/gradient/nonzeros.h"

#include "ml/numerics/aligned.h"
#include "ml/numerics/flush_subnormals.h"

namespace gradmill::ml {
namespace {

/// Transposes a square bit matrix by recursively swapping its off-diagonal blocks
/// (Warren, Hacker's Delight, 7-3).
template <std::size_t Half = kMaskBits / 2>
void transpose_bits(Mask* square) {
  constexpr Mask kLowHalves = ~Mask{0} / ((Mask{1} << Half) + 1);
  for (std::size_t first = 0; first < kMaskBits; first += 2 * Half) {
    for (std::size_t row = first; row < first + Half; ++row) {
      const Mask differing = ((square[row] >> Half) ^ square[row + Half]) & kLowHalves;
      square[row] ^= differing << Half;
      square[row + Half] ^= differing;
    }
  }
  if constexpr (Half > 1) {
    transpose_bits<Half / 2>(square);
  }
}

}  // namespace

template <class T>
void Nonzeros::find(const KernelTable<T>& table,
                    const UnitPanels<const T>& matrix,
                    std::size_t units,
                    std::size_t rows) {
  // A sparse multiply-add costs up to twice as much as a dense one, plus an overhead per row.
  constexpr std::size_t kPercentMax = 40;
  const FlushSubnormals flush;  // The products also treat subnormals as zero.
  panels_ = rounded_up(units, kPanelUnits<T>) / kPanelUnits<T>;
  by_row_.resize(rows * panels_);
  is_sparse_ =
      100 * table.find_nonzeros(by_row_.data(), matrix, units, rows) <= kPercentMax * units * rows;
}

void Nonzeros::transpose() {
  if (!is_sparse_) {
    return;
  }
  const std::size_t rows = by_row_.size() / panels_;
  const std::size_t padded = rounded_up(rows, kMaskBits);
  by_column_.assign(panels_ * padded, 0);
  for (std::size_t panel = 0; panel < panels_; ++panel) {
    for (std::size_t row = 0; row < rows; ++row) {
      by_column_[panel * padded + row] = by_row_[row * panels_ + panel];
    }
  }
  for (std::size_t first = 0; first < by_column_.size(); first += kMaskBits) {
    transpose_bits(&by_column_[first]);
  }
}

template void Nonzeros::find(const KernelTable<float>&,
                             const UnitPanels<const float>&,
                             std::size_t,
                             std::size_t);
template void Nonzeros::find(const KernelTable<double>&,
                             const UnitPanels<const double>&,
                             std::size_t,
                             std::size_t);

}  // namespace gradmill::ml
