#include "engine/plan/large_table.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "engine/plan/row_split.h"

namespace gradmill::engine {
namespace {

/// Every task shuffles its whole shard, so rounds must grow with the shards for time to be linear.
std::uint32_t steps_per_round_for(std::size_t shard_rows, std::uint32_t batch_size) {
  constexpr std::size_t kStepsMin = 32;
  constexpr std::size_t kRoundsPerEpoch = 32;
  return static_cast<std::uint32_t>(std::max(kStepsMin, shard_rows / batch_size / kRoundsPerEpoch));
}

}  // namespace

RoundsPlan large_table_plan(const DataShape& data,
                            const TrainingOptions& options,
                            const ml::TrainingConfig& member_rule) {
  const std::size_t shards = recipe_shard_count(data.rows, data.features);
  RoundsPlan plan;
  ml::TrainingConfig& rule = plan.rule = member_rule;
  rule.members = 0;
  rule.steps_per_round = steps_per_round_for(data.rows / shards, rule.batch_size);
  rule.dropout = 0;
  rule.smooth_start = 0;
  // Server momentum raises the effective learning rate, which only the short fast preset needs.
  rule.learning_rate /= options.effort == Effort::kFast ? 1 : 3;
  apply_overrides(options, rule);
  rule.epochs = 0;  // Here the epoch count determines the number of rounds, not their length.
  const std::size_t rows_per_round = shards * rule.steps_per_round * rule.batch_size;
  const bool doubles_epochs =
      options.effort == Effort::kAccurate && !options.given.contains("epochs");
  const std::uint32_t passes = member_rule.epochs * (doubles_epochs ? 2 : 1);
  // Saturate so that check_specification() rejects an excessive count.
  plan.rounds = static_cast<std::uint32_t>(
      std::min<std::size_t>(1 + data.rows * passes / rows_per_round, UINT32_MAX));
  plan.validate_every = 1 + plan.rounds / 20;
  plan.server = {ml::ServerOptimizer::kMomentum, 1, 0.8};
  plan.keep_best = true;
  // With a rare class, all rounds have the same error rate, and the first would be kept.
  plan.metric = ml::has_classes(data.objective) ? "log_loss" : "";
  return plan;
}

}  // namespace gradmill::engine
