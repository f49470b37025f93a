// The difficulty model of a regressor, which estimates the relative size of each row's error.
//
// It is a small model of its own, whose inputs are a row's features and predicted values. Its
// outputs, the scales, stretch the prediction intervals; see prediction_intervals.h.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "ml/inference/member.h"
#include "ml/inference/predictor.h"
#include "model/formats/model_file.h"

namespace gradmill::evaluation {

/// The key of a model's metadata that holds Difficulty::text(). If it is absent, all scales are 1.
inline constexpr const char* kDifficultyKey = "difficulty";

/// A fitted difficulty model.
struct Difficulty {
  /// The inputs of `network`, as indices into an encoded row followed by its predicted values.
  std::vector<std::uint32_t> columns{};
  ml::Standardization standardization{};  ///< Of these inputs.
  formats::ModelFile network{};           ///< Has a positive output per target.
  std::vector<double> powers{};           ///< A target's scale is its output to this power.

  /// Returns the difficulty model of `model`, if it has one. Throws Error(kInvalidInput) if that is
  /// malformed.
  [[nodiscard]] static std::optional<Difficulty> of(const formats::ModelFile& model);
  /// Serialises the difficulty model as JSON.
  [[nodiscard]] std::string text() const;

  /// Returns the inputs of `network` for `rows`, whose values are `predicted`, [rows, targets].
  [[nodiscard]] std::vector<float> inputs(const ml::RowsView& rows,
                                          std::span<const double> predicted) const;
  /// Returns the scales, [rows, targets]. `predictor` must run `network`.
  [[nodiscard]] std::vector<float> scales(ml::Predictor& predictor,
                                          const ml::RowsView& rows,
                                          std::span<const double> predicted) const;
};

/// Converts an output of Difficulty::network to a positive, finite scale.
[[nodiscard]] float difficulty_scale(double output, double power);

}  // namespace gradmill::evaluation
