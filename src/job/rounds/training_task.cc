#include "job/rounds/training_task.h"

#include <algorithm>
#include <cmath>
#include <string>

#include <fmt/core.h>

#include "ml/ensemble/resumable_fit.h"
#include "ml/training/server_optimizer.h"

namespace gradmill::job {
namespace {

std::string training_result_defect(const ml::TrainingConfig& rule,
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

std::string fit_result_defect(const ml::Learner& learner,
                              const ml::FitSpec& spec,
                              const TaskResult& result) {
  if (!std::isfinite(result.loss) || result.epochs > ml::kEpochsMax) {
    return "sent an invalid loss or number of epochs";
  }
  const std::string defect = ml::fit_record_defect(*result.output.bytes, learner, spec);
  return defect.empty() ? "" : "sent an invalid result: " + defect;
}

ml::FitRequest seeded_fit_request(const EnsemblePlan& plan, const ml::FitSpec& spec) {
  return {.spec = spec, .metric = ml::CurveMetric::named(plan.metric, plan.positive_class)};
}

}  // namespace

Task training_task(const Definition& definition, TaskKey key, const Blob& weights) {
  const RoundsPlan& plan = *definition.specification->rounds();
  const std::shared_ptr<const ml::TrainingConfig> rule(definition.specification, &plan.rule);
  const std::uint64_t bytes = weights.ref.bytes;
  return {.key = key,
          .input = {.operation = Operation::kTrainShard,
                    .rule = rule,
                    .rounds = plan.rounds,
                    .weights = weights,
                    .shard = definition.specification->shards[key.index]},
          .rows = definition.shard_rows[key.index],
          .output_bytes_max = bytes,
          .verify = [rule, bytes](const TaskResult& result) {
            return training_result_defect(*rule, bytes, result);
          }};
}

Task fit_task(const Definition& definition, TaskKey key, const ml::FitSpec& spec) {
  const EnsemblePlan& plan = *definition.specification->ensemble();
  const ml::LearnerPtr learner = plan.portfolio.candidate(spec.candidate);
  Task task = {
      .key = key,
      .input = {.operation = Operation::kFit,
                .learner = learner,
                .rounds = key.step,
                .weights = make_blob(ml::encode_fit_request(seeded_fit_request(plan, spec))),
                .shard = definition.specification->shards.front()},
      .rows = definition.shard_rows.front(),
      .output_bytes_max = ml::fit_record_bytes_max(*learner)};
  task.verify = [learner, spec](const TaskResult& result) {
    return fit_result_defect(*learner, spec, result);
  };
  if (plan.initial_weights) {
    task.prepare = [spec, job = definition.specification](TaskInput& input,
                                                          const BlobLoader& load) {
      input.weights = make_blob(ml::encode_fit_request(fit_request(*job->ensemble(), spec, load)));
    };
  }
  return task;
}

ml::FitRequest fit_request(const EnsemblePlan& plan,
                           const ml::FitSpec& spec,
                           const BlobLoader& load) {
  ml::FitRequest request = seeded_fit_request(plan, spec);
  if (plan.initial_weights) {
    request.start = *load(*plan.initial_weights).bytes;
  }
  return request;
}

}  // namespace gradmill::job
