#include "ml/numerics/bin_thresholds.h"

namespace gradmill::ml {

std::vector<float> bin_thresholds(std::span<const float> sorted, std::size_t bins) {
  std::vector<std::size_t> starts;  // Of all distinct values but the least.
  for (std::size_t n = 1; n < sorted.size(); ++n) {
    if (sorted[n - 1] < sorted[n]) {
      starts.push_back(n);
    }
  }
  std::vector<float> thresholds;
  for (std::size_t n = 0, first = 0; n < starts.size(); ++n) {
    const std::size_t bins_left = bins - thresholds.size();
    if (starts.size() - n < bins_left || (starts[n] - first) * bins_left >= sorted.size() - first) {
      first = starts[n];
      // Not halfway, where a new round number could lie, whose side would depend on its rounding.
      const float middle = 0.513F * sorted[first - 1] + 0.487F * sorted[first];
      thresholds.push_back(middle > sorted[first - 1] && middle < sorted[first] ? middle
                                                                                : sorted[first]);
    }
  }
  return thresholds;
}

}  // namespace gradmill::ml
