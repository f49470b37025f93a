// The loss that boosting minimises, and its derivatives.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "ml/inputs/sample_rows.h"
#include "ml/learners/trees/tree_config.h"

namespace gradmill::ml {

/// The cross-entropy, or the loss of the link, as a function of a row's trees_per_round() margins.
/// Bit-identical on every machine. Not thread-safe. The constructor's arguments must outlive it.
class BoostingLoss {
 public:
  BoostingLoss(const TreeConfig& config, const SampleRows<float>& samples)
      : config_(config), samples_(samples), outputs_(config.problem.outputs) {}

  [[nodiscard]] double weight(std::uint32_t row) const {
    return samples_.weights().empty() ? 1 : samples_.weights()[row];
  }
  /// Returns nearly the best constant margins for `rows`.
  [[nodiscard]] std::vector<float> bias(std::span<const std::uint32_t> rows);

  /// Writes the first and second derivatives of the losses of `rows`, multiplied by their weights
  /// and by `scale`. All three arrays are [rows, trees_per_round()].
  void differentiate(std::span<const std::uint32_t> rows,
                     const double* margins,
                     double scale,
                     float* gradients,
                     float* hessians);

  struct Means {
    double loss = 0;
    double error = 0;  ///< The zero-one loss, or the squared error.
  };
  /// Returns the weighted means over `rows`, whose margins are `margins`.
  [[nodiscard]] Means evaluate(std::span<const std::uint32_t> rows, const double* margins);

 private:
  /// Sets `probabilities_`, [rows, trees_per_round()], for the classes that have trees.
  void predict_classes(std::span<const double> margins);
  /// Sets `outputs_` to class probabilities or targets.
  void predict(const double* margins);
  [[nodiscard]] LinkLoss target_loss(std::uint32_t row, std::size_t k, double margin) const;

  const TreeConfig& config_;
  const SampleRows<float>& samples_;
  const std::size_t width_ = trees_per_round(config_.problem);
  std::vector<double> outputs_;
  std::vector<double> probabilities_;
};

}  // namespace gradmill::ml
