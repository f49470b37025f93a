// What the shards of a fit of trees receive and return in a round; see tree_rounds.h.
#pragma once

#include <algorithm>
#include <cstdint>
#include <tuple>
#include <vector>

#include "ml/ensemble/fit_record.h"
#include "ml/learners/trees/forest.h"
#include "ml/learners/trees/tree_config.h"

namespace gradmill::ml {

/// Only the first shards grow trees, which bounds the memory that XGBoost takes.
inline constexpr std::uint32_t kGrowingShardsMax = 16;

/// Returns the number of trees that are grown together. They are whole boosting rounds.
[[nodiscard]] inline std::uint32_t trees_per_batch(const Problem& problem) {
  constexpr std::uint32_t kTreesMin = 32;
  const std::uint32_t trees = trees_per_round(problem);
  return (kTreesMin + trees - 1) / trees * trees;
}

/// Identifies the first nodes of a fit's forest, and its bias.
struct ForestPrefix {
  std::uint64_t nodes = 0;
  std::uint64_t checksum = 0;

  friend bool operator==(const ForestPrefix&, const ForestPrefix&) = default;
};

struct TreeMessage {
  FitSpec spec{};
  CurveMetric metric{};
  std::uint32_t shards = 0;
  std::uint32_t round = 0;             ///< Round 0 only finds the bias.
  std::uint32_t depth = 0;             ///< Of the trees to grow, or 0 to grow none.
  std::uint64_t predicted_values = 0;  ///< If positive, only this many held-out outputs are wanted.
  double weight_scale = 1;             ///< One over the mean weight of the training rows.
  std::vector<float> bias{};
  Forest forest{};                       ///< The finished trees.
  std::vector<ForestPrefix> prefixes{};  ///< The empty forest, and the forest after each batch.
  Forest pending{};                      ///< The batch whose leaves need their values.

  auto fields() {
    return std::tie(spec.candidate,
                    spec.fold,
                    metric,
                    shards,
                    round,
                    depth,
                    predicted_values,
                    weight_scale,
                    bias,
                    forest.features,
                    forest.values,
                    prefixes,
                    pending.features,
                    pending.values);
  }
};

/// Only the members that the message asks for are set.
struct TreeAnswer {
  double rows = 0;    ///< The shard's training rows.
  double weight = 0;  ///< Their total weight.
  std::vector<float> bias{};

  // Weighted sums for the finished trees.
  double training_loss = 0;
  double held_out_weight = 0;
  double held_out_loss = 0;
  double held_out_error = 0;
  HeldOut held_out{};

  std::vector<float> leaf_sums{};  ///< The gradients and the Hessians, [pending nodes, 2].
  Forest grown{};                  ///< The shard's part of the next batch.

  auto fields() {
    return std::tie(rows,
                    weight,
                    bias,
                    training_loss,
                    held_out_weight,
                    held_out_loss,
                    held_out_error,
                    held_out.rows,
                    held_out.truth,
                    held_out.weights,
                    held_out.outputs,
                    leaf_sums,
                    grown.features,
                    grown.values);
  }
};

/// Returns the value of a leaf with these sums: a damped Newton step.
[[nodiscard]] inline double leaf_value(const TreeConfig& config, double gradient, double hessian) {
  constexpr double kStepMax = 3;  // Where a class is rare, the Hessian is too small to be trusted.
  return config.learning_rate * std::clamp(-gradient / (hessian + config.l2), -kStepMax, kStepMax);
}

}  // namespace gradmill::ml
