#include "job/kinds/training_task.h"

#include <cmath>
#include <string>

#include <fmt/core.h>

#include "ml/ensemble.h"
#include "ml/resumable_fit.h"
#include "ml/server_optimizer.h"

namespace gradmill::job {
namespace {

std::string training_result_defect(const ml::TrainingRule& rule,
                                   std::uint64_t expected_bytes,
                                   const TaskResult& result) {
  const std::string_view delta = *result.output.bytes;
  if (delta.size() != expected_bytes) {
    return fmt::format(
        "sent a delta of {} bytes; the weights have {}", delta.size(), expected_bytes);
  }
  if (!ml::all_finite(delta, rule.precision) || !std::isfinite(result.loss)) {
    return "sent a delta that is not finite";
  }
  // Only one of the two limits is set, and a step covers at most one epoch.
  if (result.epochs > std::uint64_t{rule.epochs} + rule.steps_per_round) {
    return "sent an invalid number of epochs";
  }
  return "";
}

}  // namespace

Task training_task(const Definition& definition, TaskKey key, const Blob& weights) {
  const TrainingPlan& plan = definition.specification->training();
  const std::shared_ptr<const ml::TrainingRule> rule(definition.specification, &plan.rule);
  const bool is_fit = plan.is_ensemble();
  const std::uint64_t bytes =
      is_fit ? ml::fit_result_range(*rule, key.shard).bytes : weights.ref.bytes;
  return {.key = key,
          .input = {.operation = is_fit ? Operation::kFit : Operation::kTrainShard,
                    .rule = rule,
                    .rounds = plan.rounds,
                    .weights = weights,
                    .shard = definition.specification->shards[key.shard]},
          .rows = definition.shard_rows[key.shard],
          .output_bytes_max = is_fit ? ml::checkpoint_bytes_max(*rule) : bytes,
          .verify = [rule, bytes](const TaskResult& result) {
            return training_result_defect(*rule, bytes, result);
          }};
}

}  // namespace gradmill::job
