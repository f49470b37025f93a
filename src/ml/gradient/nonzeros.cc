#include "ml/gradient/nonzeros.h"

#include <algorithm>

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
                    const LayerSize& size) {
  // A narrower product has too few accumulators to take less time per term.
  const std::size_t width = std::min(size.vectors * kLanes<T>, kPanelUnits<T>);
  if (size.in < kPanelUnits<T> / 2 || width < kPanelUnits<T> / 2) {
    return mark_dense();
  }
  const FlushSubnormals flush;  // The products also treat subnormals as zero.
  panels_ = rounded_up(size.in, kPanelUnits<T>) / kPanelUnits<T>;
  by_row_.resize(size.rows * panels_);
  const std::size_t count = table.find_nonzeros(by_row_.data(), matrix, size.in, size.rows);
  is_sparse_ =
      100 * count * kPanelUnits<T> <= table.sparse_percent_max * size.in * size.rows * width;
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
                             const LayerSize&);
template void Nonzeros::find(const KernelTable<double>&,
                             const UnitPanels<const double>&,
                             const LayerSize&);

}  // namespace gradmill::ml
