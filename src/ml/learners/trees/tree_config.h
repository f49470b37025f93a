// The hyperparameters of gradient-boosted trees.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "ml/input_layout.h"
#include "ml/link.h"
#include "ml/problem.h"

namespace gradmill::ml {

/// Everything besides the data that determines a fit. The comments give XGBoost's names.
struct TreeConfig {
  Problem problem{};
  std::uint32_t folds = 0;
  std::uint64_t seed = 1;
  InputLayout inputs{};  ///< Without bins and embeddings. Numbers are not clipped.
  OutputTransform output{};

  std::uint32_t rounds = 1000;   ///< The limit on boosting rounds.
  std::uint32_t patience = 48;   ///< The rounds without improvement after which a fit stops.
  double learning_rate = 0.06;   ///< eta
  std::uint32_t depth = 6;       ///< max_depth
  double row_fraction = 0.8;     ///< subsample
  double column_fraction = 0.5;  ///< colsample_bynode
  double min_child_weight = 0.3;
  double l2 = 1;                        ///< lambda
  std::uint32_t bins = 255;             ///< max_bin
  std::uint32_t rows_max = UINT32_MAX;  ///< A fit with more training rows draws this many.
  std::uint32_t nodes_max = 250'000;    ///< A fit stops once its trees have this many nodes.
  /// The inputs that get only a few bins, so that trees cannot memorise short ranges of them.
  std::vector<std::uint32_t> coarse_inputs{};
  // The inputs with which no tree's value may fall, and those with which it may not rise.
  std::vector<std::uint32_t> increasing_inputs{};
  std::vector<std::uint32_t> decreasing_inputs{};

  /// Returns 1 for an increasing input, -1 for a decreasing input, and otherwise 0.
  [[nodiscard]] int direction_of(std::int32_t input) const {
    const auto number = static_cast<std::uint32_t>(input);
    return std::ranges::contains(increasing_inputs, number)   ? 1
           : std::ranges::contains(decreasing_inputs, number) ? -1
                                                              : 0;
  }
};

/// Returns the number of trees in a boosting round. Two classes need only the second one's logit.
[[nodiscard]] inline std::uint32_t trees_per_round(const Problem& problem) {
  return problem.class_count() == 2 ? 1 : problem.outputs;
}

}  // namespace gradmill::ml
