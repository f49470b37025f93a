// Chooses and ranks classes by their predicted probabilities.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/prediction.h"

namespace gradmill::pipeline {

/// Overrides a model's decision: predicts the class `label` if its probability is at least `least`,
/// and otherwise the model's own choice or, if that is `label`, the most probable other class.
struct Threshold {
  std::size_t label = 0;
  double least = 0;

  /// Parses "P", for the positive class, or "LABEL=P". Returns nullopt for an empty text. Throws
  /// Error(kInvalidInput) if the text is malformed or does not suit the model.
  [[nodiscard]] static std::optional<Threshold> parse(const std::string& text,
                                                      const ServedModel& model);

  /// Returns the class of a row for which the model chose the class `predicted`.
  [[nodiscard]] std::uint16_t choose(std::vector<float> probabilities, std::size_t predicted) const;
  /// Replaces the predicted classes. `layout` must include all probabilities.
  void apply(Predictions& predictions, const PredictionLayout& layout) const;
};

/// Returns up to `count` classes: the predicted class, which a threshold may have chosen, and then
/// the most probable others. Returns none unless the prediction has all probabilities.
[[nodiscard]] std::vector<std::uint16_t> top_classes(const RowPrediction& prediction,
                                                     std::size_t count);

}  // namespace gradmill::pipeline
