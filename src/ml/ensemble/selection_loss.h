// The losses of a growing blend of models, with the rows' sample weights.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "ml/ensemble/portfolio.h"

namespace gradmill::ml {

/// A loss that is a mean over rows.
enum class RowLoss : std::uint8_t {
  kLog,
  kSquared,
  kSquaredLog,
  kAbsolute,
  kRelative,   ///< The absolute error over the target.
  kSymmetric,  ///< The absolute error over the sum of target and prediction, which is at most 1.
};

/// Returns the loss behind a regression metric, or the log loss for classification.
[[nodiscard]] RowLoss row_loss_of(Objective objective, std::string_view metric);

/// A loss as a sum over disjoint blocks of rows, whose spread shows how noisy it is.
struct BlockLosses {
  static constexpr std::size_t kBlocks = 16;
  std::array<double, kBlocks> parts{};

  [[nodiscard]] double total() const;
  /// Returns whether this loss is higher by more than `errors` standard errors in a paired t-test.
  [[nodiscard]] bool exceeds(const BlockLosses& other, double errors) const;
};

/// Scores the mean of models that are added one by one. The models must have the same rows, and
/// outlive this object.
class BlendLoss {
 public:
  BlendLoss(std::span<const HeldOut> models, RowLoss loss);
  /// For a classification metric other than the log loss. Scores are negated.
  BlendLoss(std::span<const HeldOut> models, const SelectionGoal& goal);

  /// Returns the loss that the blend would have after add(model).
  [[nodiscard]] BlockLosses with(std::size_t model);
  void add(std::size_t model);

 private:
  std::vector<std::vector<double>> terms_;  // Each model's outputs on which the loss depends.
  std::function<BlockLosses(std::span<const double>)> loss_of_terms_;
  std::vector<double> sum_;
  std::vector<double> mean_;
  double count_ = 0;
};

}  // namespace gradmill::ml
