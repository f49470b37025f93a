#include "engine/predict/class_decision.h"

#include <algorithm>
#include <cstring>
#include <numeric>
#include <tuple>

namespace gradmill::engine {

void apply_threshold(Predictions& predictions,
                     const PredictionLayout& layout,
                     std::size_t label,
                     double threshold) {
  for (std::size_t row = 0; row < predictions.classes.size() / layout.class_bytes(); ++row) {
    if (std::optional<RowPrediction> predicted = predictions.view(layout).at(row)) {
      std::vector<float>& all = predicted->probabilities;
      // Force the class to win or lose the argmax.
      all[label] = all[label] >= static_cast<float>(threshold) ? 2 : -1;
      const auto index =
          static_cast<std::uint16_t>(std::max_element(all.begin(), all.end()) - all.begin());
      std::memcpy(&predictions.classes[row * sizeof index], &index, sizeof index);
    }
  }
}

std::vector<std::uint16_t> top_classes(const RowPrediction& prediction, std::size_t count) {
  std::vector<std::uint16_t> classes(count == 0 ? 0 : prediction.probabilities.size());
  std::iota(classes.begin(), classes.end(), std::uint16_t{0});
  const auto end = classes.begin() + static_cast<std::ptrdiff_t>(std::min(count, classes.size()));
  std::ranges::partial_sort(classes, end, {}, [&](std::uint16_t index) {
    return std::tuple(index != prediction.index, -prediction.probabilities[index], index);
  });
  return {classes.begin(), end};
}

}  // namespace gradmill::engine
