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
  /// Quantises `inputs`, which are finite and [rows, width]. `config` must outlive this object.
  TreeGrower(const TreeConfig& config, std::vector<float> inputs, std::size_t width);

  /// Discards all trees. The next ones depend only on `seed` and on their gradients.
  void restart(std::uint32_t seed);
  /// Grows one round of trees, given the loss's derivatives as [rows, trees_per_round()].
  void grow(std::span<float> gradients, std::span<float> hessians);
  /// Returns the sums of the trees in the same shape. They are valid until the next call.
  [[nodiscard]] std::span<const float> sums();
  /// Returns the trees. A threshold lies between two values of the inputs.
  [[nodiscard]] Forest forest();

 private:
  using Handle = std::unique_ptr<void, int (*)(void*)>;

  const TreeConfig& config_;
  std::vector<std::int32_t> columns_;           // The inputs that XGBoost sees.
  std::vector<std::vector<float>> thresholds_;  // Between the bins of each column.
  Handle matrix_;
  Handle booster_;
};

}  // namespace gradmill::ml
