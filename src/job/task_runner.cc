#include "job/task_runner.h"

#include <utility>

#include "base/error.h"
#include "job/task_output.h"
#include "ml/ensemble/resumable_fit.h"
#include "ml/network/task.h"
#include "model/formats/shard_blob.h"
#include "model/model.h"

namespace gradmill::job {
namespace {

void check_training_input(const TaskInput& input, const PreparedShard& shard) {
  const ml::TrainingConfig& rule = *input.rule;
  if (shard.features != ml::row_width(rule) || shard.classes > rule.topology.outputs() ||
      shard.targets != ml::regression_target_count(rule.objective, rule.topology) ||
      (rule.members == 0 && input.weights.bytes->size() != ml::weight_bytes(rule))) {
    throw invalid_input("the shard or the weights do not match the topology");
  }
  if ((input.operation == Operation::kFit) != (rule.members > 0)) {
    throw invalid_input("the task's operation does not match its number of members");
  }
}

RunResult to_run_result(ml::TrainingResult training) {
  if (training.diverged && !training.cancelled) {
    return {.state = TaskState::kDiverged};
  }
  RunResult run = {.state = training.cancelled ? TaskState::kCancelled : TaskState::kDone};
  if (!training.delta.empty()) {
    run.result = {.output = unhashed_blob(std::move(training.delta)),
                  .loss = training.loss,
                  .epochs = training.epochs};
  }
  return run;
}

RunResult to_run_result(ml::FitResult fit) {
  RunResult run =
      fit.checkpoint.empty()
          ? to_run_result(std::move(fit.training))
          : RunResult{TaskState::kYielded, {.output = unhashed_blob(std::move(fit.checkpoint))}};
  run.result.progress = std::move(fit.progress);
  return run;
}

RunResult run_network_fit(const TaskInput& input,
                          const SharedBytes& data,
                          const ml::FitControl& control) {
  const Blob start = input.checkpoint.value_or(input.weights);
  ml::NetworkTaskResult fit = ml::run_network_task(*data, *start.bytes, control);
  if (control.stop.stop_requested()) {
    return {.state = TaskState::kCancelled};
  }
  return {fit.finished ? TaskState::kDone : TaskState::kYielded,
          {.output = unhashed_blob(std::move(fit.fit)), .progress = std::move(fit.progress)}};
}

RunResult run_prediction(const model::Model& model,
                         const RawRows& rows,
                         const std::stop_token& stop) {
  check_call(rows, model.layout());
  try {
    return {.result = {.output = unhashed_blob(packed(model.predict(rows, {.stop = stop})))}};
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kCancelled) {
      throw;
    }
    return {.state = TaskState::kCancelled};
  }
}

}  // namespace

std::shared_ptr<const PreparedShard> prepare_shard(const Blob& shard,
                                                   const ml::TrainingConfig& rule) {
  ml::BorrowedShard rows = formats::borrow_shard(*shard.bytes);
  rows.owner = rule.inputs.empty() ? nullptr : shard.bytes;
  if (rows.features != ml::row_width(rule) ||
      rows.target_count != ml::regression_target_count(rule.objective, rule.topology)) {
    throw invalid_input("the shard does not match the topology");
  }
  ml::Samples samples = ml::prepare_samples(rows, rule);
  const std::uint64_t bytes = samples.bytes();
  return std::make_shared<const PreparedShard>(PreparedShard{
      std::move(samples), rows.features, rows.classes, rows.target_count, bytes, rows.owner});
}

RunResult TaskRunner::run(TaskKey key,
                          const TaskInput& input,
                          const TaskResources& resources,
                          const TaskControl& control) {
  if (input.is_inference()) {
    if (!input.batch) {
      throw invalid_input("the prediction task has no rows");
    }
    const std::shared_ptr<const model::Model> loaded =
        input.operation == Operation::kEmbed ? resources.model()->embedder() : resources.model();
    if (loaded == nullptr) {
      throw invalid_input("the model has no embeddings");
    }
    return run_prediction(*loaded, *input.batch, control.stop);
  }
  const ml::FitControl fit_control = {threads_, control.stop, control.yield, control.on_progress};
  if (input.operation == Operation::kFitNetwork) {
    return run_network_fit(input, resources.shard_bytes(), fit_control);
  }
  if (input.rule == nullptr) {
    throw invalid_input("the training task has no hyperparameters");
  }
  const std::shared_ptr<const PreparedShard> shard = resources.shard();
  check_training_input(input, *shard);
  const std::string_view weights = *input.weights.bytes;
  if (input.operation == Operation::kTrainShard) {
    const ml::TaskPosition position = {key.round, input.rounds, key.shard};
    return to_run_result(
        trainer_.train(*input.rule, shard->samples, weights, position, control.stop));
  }
  return to_run_result(ml::run_fit(*input.rule,
                                   shard->samples,
                                   weights,
                                   input.checkpoint ? *input.checkpoint->bytes : std::string_view(),
                                   fit_control));
}

}  // namespace gradmill::job
