// Quantile bins of a column of numbers.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace gradmill::ml {

/// Returns ascending thresholds that divide the `sorted` values into at most `bins` bins. A bin
/// gets an equal share of the remaining rows, or a single value if there are enough bins for that.
[[nodiscard]] std::vector<float> bin_thresholds(std::span<const float> sorted, std::size_t bins);

/// Returns the number of ascending `thresholds` that do not exceed `value`.
[[nodiscard]] inline std::uint32_t bin_of(std::span<const float> thresholds, float value) {
  if (thresholds.empty()) {
    return 0;
  }
  // A binary search without branches, which would be unpredictable.
  std::size_t first = 0;
  for (std::size_t count = thresholds.size(); count > 1; count -= count / 2) {
    first += static_cast<std::size_t>(thresholds[first + count / 2 - 1] <= value) * (count / 2);
  }
  return static_cast<std::uint32_t>(first + (thresholds[first] <= value ? 1 : 0));
}

}  // namespace gradmill::ml
