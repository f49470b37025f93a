// Chooses and ranks classes by their predicted probabilities.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "protocol/prediction.h"

namespace gradmill::engine {

/// Assigns each row the class `label` if its probability is at least `threshold`, and otherwise the
/// most probable other class. `layout` must include all probabilities.
void apply_threshold(Predictions& predictions,
                     const PredictionLayout& layout,
                     std::size_t label,
                     double threshold);

/// Returns up to `count` classes: the predicted class, which a threshold may have chosen, and then
/// the most probable others. Returns none unless the prediction has all probabilities.
[[nodiscard]] std::vector<std::uint16_t> top_classes(const RowPrediction& prediction,
                                                     std::size_t count);

}  // namespace gradmill::engine
