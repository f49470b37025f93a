#include "job/execution/task_runner.h"

#include <utility>

#include "base/error.h"
#include "base/json_codec.h"
#include "base/mapped_file.h"
#include "base/spilled_bytes.h"
#include "base/stop.h"
#include "job/rounds/sum_task.h"
#include "job/stage.h"
#include "job/task_output.h"
#include "ml/crosses/cell_sums.h"
#include "ml/ensemble/fit_in_rounds.h"
#include "ml/ensemble/resumable_fit.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "model/formats/shard_blob.h"
#include "model/model.h"
#include "model/pretrained/torch_trainer.h"
#include "protocol/worker_faults.h"

namespace gradmill::job {
namespace {

void check_shard_matches(const PreparedShard& shard, const ml::Problem& problem) {
  require_input(shard.features == problem.row_width && shard.classes <= problem.outputs &&
                    shard.targets == problem.target_count(),
                "the shard does not match the topology");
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

/// Returns the attachments of a fit or a round, without the slices of its message.
std::span<const Blob> own_attachments(const TaskInput& input) {
  const std::size_t messages = std::max(1U, input.slices) - 1;
  require_input(messages <= input.attachments.size(), "the task lacks slices of its message");
  return std::span(input.attachments).first(input.attachments.size() - messages);
}

TaskResult run_fit_round(const TaskInput& input,
                         const PreparedShard& shard,
                         const ml::FitControl& control) {
  const std::shared_ptr<const ml::FitInRounds> rounds = input.learner->in_rounds();
  require_input(rounds != nullptr && (input.slices <= 1 || rounds->slicing() != nullptr),
                "the learner cannot train in rounds");
  const ml::ShardOfFit part = {shard, input.shard_index, *shard.memo, own_attachments(input)};
  std::vector<std::string_view> messages = {*input.weights.bytes};
  for (const Blob& slice : std::span(input.attachments).subspan(part.attachments.size())) {
    messages.push_back(*slice.bytes);
  }
  std::vector<std::string> answers;
  if (messages.size() > 1) {
    answers = rounds->slicing()->run(part, messages, control);
  } else {
    answers.push_back(rounds->run(part, messages.front(), control));
  }
  throw_if_stopped(control.stop);
  if (input.slices == 0) {
    return {.output = unhashed_blob(std::move(answers.front()))};
  }
  return {.output = unhashed_blob(""), .payloads = {pack_payload(std::move(answers))}};
}

/// Turns the delta of an explicit round into a payload, if the task asks for that.
RunResult with_sliced_delta(RunResult run, std::uint32_t slices) {
  if (Blob& delta = run.result.output; slices > 0 && delta.bytes != nullptr) {
    Payload& payload =
        run.result.payloads.emplace_back(Payload{std::exchange(delta, unhashed_blob(""))});
    for (const std::uint64_t size : delta_slice_sizes(payload.blob.ref.bytes, slices)) {
      payload.slices.push_back({{}, size});
    }
  }
  return run;
}

std::span<const Blob> cell_sums_of(const TaskInput& input) {
  const bool has_any = input.learner != nullptr && input.learner->cross_inputs() > 0;
  return has_any ? own_attachments(input) : std::span<const Blob>();
}

std::uint64_t memo_bytes_of(const TaskInput& input, std::uint64_t rows) {
  const auto rounds = input.operation == Operation::kFitRound && input.learner != nullptr
                          ? input.learner->in_rounds()
                          : nullptr;
  return rounds == nullptr ? 0 : rounds->memo_bytes(rows, input.shard_index);
}

TaskResult run_inference(const TaskInput& input,
                         const TaskResources& resources,
                         const std::stop_token& stop) {
  require_input(input.batch.has_value(), "the prediction task has no rows");
  const bool is_training = input.embeds_for_training;
  const ImageFit fit = is_training ? ImageFit::kWhole : ImageFit::kAsModel;
  const std::shared_ptr<const model::Model> loaded =
      input.operation == Operation::kPredict ? resources.model() : resources.model()->embedder(fit);
  require_input(loaded != nullptr, "the model has no embeddings");
  check_call(*input.batch, loaded->layout());
  const Predictions predictions = loaded->predict(*input.batch, {.stop = stop});
  if (is_training) {
    throw_if_out_of_memory(find_worker_fault(predictions.view(loaded->layout())));
  }
  return {.output = unhashed_blob(packed(predictions))};
}

RunResult run_unless_cancelled(const std::function<TaskResult()>& compute) {
  try {
    return {.result = compute()};
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kCancelled) {
      throw;
    }
    return {.state = TaskState::kCancelled};
  }
}

}  // namespace

std::string prepared_shard_key(const TaskInput& input) {
  if (input.learner == nullptr) {
    return ml::samples_key(*input.rule);
  }
  std::string key = input.learner->data_key();
  const bool has_memo = memo_bytes_of(input, 1) > 0;
  if (has_memo) {
    key += encode_json(input.learner) + " shard " + std::to_string(input.shard_index);
  }
  for (const Blob& sums : cell_sums_of(input)) {
    key += sums.ref.digest.hex();
  }
  return has_memo || !cell_sums_of(input).empty() ? key + " fold " + std::to_string(input.fold)
                                                  : key;
}

std::shared_ptr<const PreparedShard> prepare_shard(const Blob& shard, const TaskInput& input) {
  const ml::LearnerPtr learner = input.learner != nullptr
                                     ? input.learner
                                     : std::make_shared<const ml::MlpLearner>(*input.rule);
  ml::BorrowedShard rows = formats::borrow_shard(*shard.bytes);
  rows.owner = shard.bytes;
  check_shard_matches({{}, rows.features, rows.classes, rows.target_count}, learner->problem());
  std::size_t cross_bytes = 0;
  if (!cell_sums_of(input).empty()) {
    std::vector<std::string_view> sums;
    for (const Blob& attachment : cell_sums_of(input)) {
      sums.push_back(*attachment.bytes);
    }
    rows.cross_inputs = share_or_spill(ml::cross_fitted_inputs(sums, rows, input.fold));
    cross_bytes = rows.cross_inputs->size();
  }
  PreparedShard prepared = {
      learner->prepare(rows),
      rows.features,
      rows.classes,
      rows.target_count,
      static_cast<std::uint32_t>(cross_bytes / sizeof(float) / std::max(1U, rows.rows))};
  prepared.bytes += memo_bytes_of(input, rows.rows) +
                    (cross_bytes == 0 || is_file_backed(rows.cross_inputs) ? 0 : cross_bytes);
  return std::make_shared<const PreparedShard>(std::move(prepared));
}

RunResult TaskRunner::run(TaskKey key,
                          const TaskInput& input,
                          const TaskResources& resources,
                          const TaskControl& control) {
  if (input.is_inference()) {
    return run_unless_cancelled([&] { return run_inference(input, resources, control.stop); });
  }
  if (input.operation == Operation::kStage) {
    return run_unless_cancelled([&] { return run_stage(input, threads_, control.stop); });
  }
  const ml::FitControl fit_control = {threads_,
                                      control.stop,
                                      control.yield,
                                      control.on_progress,
                                      control.wants_partial_result,
                                      model::open_torch_trainer};
  const bool is_fit = input.operation == Operation::kFit || input.operation == Operation::kFitRound;
  if (is_fit != (input.learner != nullptr) || is_fit == (input.rule != nullptr)) {
    throw invalid_input("the training task has no hyperparameters");
  }
  const std::shared_ptr<const PreparedShard> shard = resources.shard();
  const std::string_view weights = *input.weights.bytes;
  if (is_fit) {
    check_shard_matches(*shard, input.learner->problem());
    require_input(input.learner->cross_inputs() <= shard->cross_inputs,
                  "the fit lacks the target statistics that it needs");
    if (input.operation == Operation::kFitRound) {
      return run_unless_cancelled([&] { return run_fit_round(input, *shard, fit_control); });
    }
    return to_run_result(
        input.learner->fit(*shard,
                           ml::decode_fit_request(weights),
                           input.checkpoint ? *input.checkpoint->bytes : std::string_view(),
                           fit_control));
  }
  check_shard_matches(*shard, ml::problem_of(*input.rule));
  require_input(input.rule->members == 0 && weights.size() == ml::weight_bytes(*input.rule),
                "the weights do not match the topology");
  const auto& samples = *static_cast<const ml::Samples*>(shard->rows.get());
  return with_sliced_delta(
      to_run_result(trainer_.train(
          *input.rule, samples, weights, {key.step, input.rounds, key.index}, control.stop)),
      input.slices);
}

}  // namespace gradmill::job
