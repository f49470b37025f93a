// Which hidden units a step leaves out.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace gradmill::ml {

/// The hidden units that one step leaves out, in each row of its batch others: a draw of (seed,
/// shard, step, row, layer, unit), whoever asks and in whatever order. Those that stay count more,
/// so that the next layer's sums are as large as without it (Srivastava et al. 2014). A value;
/// thread-safe.
class Dropout {
 public:
  /// Leaves out none.
  Dropout() = default;
  /// Leaves out `share` of them, in [0, 1). `step` counts from the beginning of the job.
  Dropout(double share, std::uint64_t seed, std::uint32_t shard, std::uint64_t step);

  [[nodiscard]] bool is_none() const { return bound_ == 0; }

  /// What the step leaves out after the first `rows` of its batch.
  [[nodiscard]] Dropout after(std::size_t rows) const;

  /// Multiplies the outputs of units from `first` on of one row, or their deltas, by 0 where they
  /// are left out, and else by 1 / (1 - share).
  template <class T>
  void apply(std::span<T> units, std::size_t first, std::size_t layer, std::size_t row) const;

 private:
  std::uint64_t key_ = 0;
  std::uint32_t bound_ = 0;  // A unit whose draw is below is left out.
  double scale_ = 1;
  std::size_t rows_before_ = 0;
};

}  // namespace gradmill::ml
