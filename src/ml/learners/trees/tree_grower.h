// Grows regression trees with XGBoost (Chen and Guestrin 2016). No other code uses that library.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "ml/learners/trees/forest.h"
#include "ml/learners/trees/tree_config.h"

namespace gradmill::ml {

/// Returns the version of the library in this process, such as "1.7.4".
[[nodiscard]] std::string xgboost_version();

/// Fits trees to the caller's gradients, on the calling thread only. XGBoost sees bin numbers and
/// evaluates no loss, so the trees do not depend on the C library's functions.
///
/// All methods throw Error(kFailed) if the library fails.
class TreeGrower {
 public:
  /// Quantises `inputs`, which are finite and [rows, config.inputs.dense_inputs()].
  TreeGrower(const TreeConfig& config, std::vector<float> inputs);

  /// Estimates the memory that each row takes while trees are grown.
  [[nodiscard]] static constexpr std::uint64_t bytes_per_row(std::uint64_t width) {
    return 16 + 2 * width;
  }

  /// Discards all trees. The next ones depend only on the arguments and on their gradients.
  void restart(const TreeConfig& config, std::uint32_t seed);
  /// Grows one round of trees, given the loss's derivatives as [rows, trees_per_round()].
  void grow(std::span<float> gradients, std::span<float> hessians);
  /// Returns the sums of the trees in the same shape. They are valid until the next call.
  [[nodiscard]] std::span<const float> sums();
  /// Returns the trees, after which restart() must come next. A threshold lies between two values
  /// of the inputs.
  [[nodiscard]] Forest take_forest();

 private:
  using Handle = std::unique_ptr<void, int (*)(void*)>;

  std::uint32_t bins_;
  std::uint32_t trees_per_round_ = 1;
  std::vector<std::int32_t> columns_;           // The inputs that XGBoost sees.
  std::vector<std::vector<float>> thresholds_;  // Between the bins of each column.
  Handle matrix_;
  Handle booster_;
};

}  // namespace gradmill::ml
