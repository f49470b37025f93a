#include "ml/training/row_order.h"

#include <algorithm>
#include <cstddef>
#include <numeric>
#include <utility>

#include "ml/numerics/split_mix.h"

namespace gradmill::ml {

RowOrder::RowOrder(std::uint64_t seed,
                   std::uint32_t shard,
                   std::uint32_t rows,
                   std::uint32_t batch_size,
                   std::uint64_t step,
                   RowChoice choice)
    : seed_(seed),
      shard_(shard),
      batch_size_(batch_size),
      epoch_(step / steps_per_epoch(rows, batch_size)),
      position_(step % steps_per_epoch(rows, batch_size)),
      order_(rows),
      choice_(choice) {
  shuffle();
}

std::span<const std::uint32_t> RowOrder::next() {
  if (position_ * batch_size_ >= order_.size()) {
    ++epoch_;
    position_ = 0;
    shuffle();
  }
  const std::size_t first = position_ * batch_size_;
  ++position_;
  return std::span(order_).subspan(first,
                                   std::min<std::size_t>(batch_size_, order_.size() - first));
}

/// Computes the current epoch's row order with a Fisher-Yates shuffle.
void RowOrder::shuffle() {
  // Hash each component separately so that similar keys give uncorrelated orders.
  std::uint64_t key = SplitMix64(seed_).next();
  key = SplitMix64(key ^ epoch_).next();
  key = SplitMix64(key ^ shard_).next();
  SplitMix64 random(key);
  std::iota(order_.begin(), order_.end(), 0U);
  std::copy(choice_.rows.begin(), choice_.rows.end(), order_.begin());
  if (!choice_.weights.empty()) {
    resample(static_cast<double>(random.next() >> 11U) * 0x1p-53);
  }
  for (auto left = static_cast<std::uint32_t>(order_.size()); left > 1; --left) {
    std::swap(order_[left - 1], order_[random.below(left)]);
  }
}

/// Systematic resampling: picks rows at equal intervals along the cumulative weights. `start`, in
/// [0, 1), is the offset of the first pick as a fraction of the interval.
void RowOrder::resample(double start) {
  const std::vector<std::uint32_t> rows = order_;
  double all = 0;
  for (const std::uint32_t row : rows) {
    all += choice_.weights[row];
  }
  const double distance = all / static_cast<double>(rows.size());
  std::size_t at = 0;
  double end = choice_.weights[rows.front()];
  for (std::size_t n = 0; n < rows.size(); ++n) {
    while (end <= (static_cast<double>(n) + start) * distance && at + 1 < rows.size()) {
      end += choice_.weights[rows[++at]];
    }
    order_[n] = rows[at];
  }
}

}  // namespace gradmill::ml
