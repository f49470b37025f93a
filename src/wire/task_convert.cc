#include "wire/task_convert.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "base/buckets.h"
#include "base/json_codec.h"
#include "base/plain_text.h"
#include "wire/prediction_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::wire {
namespace {

constexpr std::size_t kJobIdMax = 64;
constexpr std::size_t kMessageMax = 500;

constexpr EnumTable<gradmill::TaskState, TaskState::type, 10> kTaskStates = {{
    {gradmill::TaskState::kRunning, TaskState::RUNNING},
    {gradmill::TaskState::kDone, TaskState::DONE},
    {gradmill::TaskState::kRefused, TaskState::REFUSED},
    {gradmill::TaskState::kMissing, TaskState::MISSING},
    {gradmill::TaskState::kBusy, TaskState::BUSY},
    {gradmill::TaskState::kFailed, TaskState::FAILED},
    {gradmill::TaskState::kCancelled, TaskState::CANCELLED},
    {gradmill::TaskState::kNotFound, TaskState::NOT_FOUND},
    {gradmill::TaskState::kDiverged, TaskState::DIVERGED},
    {gradmill::TaskState::kYielded, TaskState::YIELDED},
}};

constexpr EnumTable<gradmill::LoadRule, LoadRule::type, 3> kLoadRules = {{
    {gradmill::LoadRule::kDelay, LoadRule::DELAY},
    {gradmill::LoadRule::kRefuseOrDelay, LoadRule::REFUSE_OR_DELAY},
    {gradmill::LoadRule::kNone, LoadRule::NONE},
}};

constexpr EnumTable<gradmill::Operation, Operation::type, 6> kOperations = {{
    {gradmill::Operation::kTrainShard, Operation::TRAIN_SHARD},
    {gradmill::Operation::kFit, Operation::FIT},
    {gradmill::Operation::kFitRound, Operation::FIT_ROUND},
    {gradmill::Operation::kPredict, Operation::PREDICT},
    {gradmill::Operation::kEmbed, Operation::EMBED},
    {gradmill::Operation::kStage, Operation::STAGE},
}};

/// Copies a small blob's bytes to `field`, and returns whether it did.
bool write_inline(const Blob& blob, std::string& field) {
  const bool fits = blob.bytes != nullptr && blob.bytes->size() <= kInlineBytesMax;
  if (fits) {
    field = *blob.bytes;
  }
  return fits;
}

Blob input_from(const BlobRef& ref, bool is_inline, const std::string& data, const char* field) {
  const gradmill::BlobRef expected = blob_from(ref, field);
  Blob blob = is_inline ? make_blob(data) : Blob{expected, nullptr};
  if (blob.ref != expected) {
    throw invalid_input(fmt::format("the bytes of {} do not match their digest", field));
  }
  return blob;
}

ml::FitProgress progress_from(const TaskResponse& response) {
  if (!(response.fraction >= 0 && response.fraction <= 1) ||
      response.curve.size() > ml::kCurvePointsMax) {
    throw invalid_input("the task's progress is out of range");
  }
  ml::FitProgress progress{.fraction = response.fraction};
  for (const EpochMetrics& point : response.curve) {
    progress.curve.push_back(epoch_from(point));
  }
  std::uint32_t before = 0;
  for (const BatchLoss& point : response.training_log.losses) {
    const auto batch = unsigned_from<std::uint32_t>(point.batch, "the batch");
    require_input(batch > before, "the batches of the training log are out of order");
    progress.log.losses.push_back({batch, batch - std::exchange(before, batch), point.loss});
  }
  progress.log.epoch_seconds = response.training_log.epoch_seconds;
  require_input(progress.log.is_valid(), "the training log is out of range");
  return progress;
}

Payload payload_to_wire(const gradmill::Payload& payload, bool is_inline) {
  Payload to;
  to.blob = to_wire(payload.blob.ref);
  for (const gradmill::BlobRef& slice : payload.slices) {
    to.slices.push_back(to_wire(slice));
  }
  to.md5 = payload.md5;
  to.__isset.data = is_inline && write_inline(payload.blob, to.data);
  return to;
}

gradmill::Payload payload_from(const Payload& payload) {
  constexpr std::size_t kMd5Length = 24;
  require_input(payload.md5.size() <= kMd5Length && !has_controls(payload.md5),
                "the MD5 digest of a payload is malformed");
  gradmill::Payload to = {
      input_from(payload.blob, payload.__isset.data, payload.data, "a payload"), {}, payload.md5};
  for (const BlobRef& slice : payload.slices) {
    to.slices.push_back(blob_from(slice, "a slice"));
  }
  static_cast<void>(to.parts());  // Throws unless the slices fit.
  return to;
}

}  // namespace

TaskId to_wire(const gradmill::TaskId& task) {
  TaskId to;
  to.job_id = task.job;
  to.round = static_cast<std::int32_t>(task.step);
  to.shard = static_cast<std::int32_t>(task.index);
  to.attempt = static_cast<std::int64_t>(task.attempt);
  return to;
}

gradmill::TaskId task_from(const TaskId& task) {
  if (task.job_id.empty() || task.job_id.size() > kJobIdMax) {
    throw invalid_input("the job's id is missing or too long");
  }
  return {.job = task.job_id,
          .step = unsigned_from<std::uint32_t>(task.round, "the round"),
          .index = unsigned_from<std::uint32_t>(task.shard, "the shard"),
          .attempt = unsigned_from<std::uint64_t>(task.attempt, "the task attempt")};
}

EpochMetrics to_wire(const ml::EpochMetrics& point) {
  EpochMetrics to;
  to.epoch = static_cast<std::int32_t>(point.epoch);
  to.training_loss = point.training_loss;
  to.validation_error = point.validation_error;
  if (point.validation_loss) {
    to.__set_validation_loss(*point.validation_loss);
  }
  if (point.score) {
    to.__set_score(*point.score);
  }
  if (point.training_error) {
    to.__set_training_error(*point.training_error);
  }
  return to;
}

ml::EpochMetrics epoch_from(const EpochMetrics& point) {
  const ml::EpochMetrics to = {
      unsigned_from<std::uint32_t>(point.epoch, "the epoch"),
      point.training_loss,
      point.validation_error,
      point.__isset.validation_loss ? std::optional(point.validation_loss) : std::nullopt,
      point.__isset.training_error ? std::optional(point.training_error) : std::nullopt,
      point.__isset.score ? std::optional(point.score) : std::nullopt};
  if (!to.is_finite()) {
    throw invalid_input("the learning curve is not finite");
  }
  return to;
}

TrainingLog to_wire(const ml::TrainingLog& log) {
  TrainingLog to;
  for (const ml::BatchLoss& point : log.losses) {
    to.losses.emplace_back().batch = static_cast<std::int32_t>(point.batch);
    to.losses.back().loss = point.loss;
  }
  to.epoch_seconds = log.epoch_seconds;
  return to;
}

RunTaskRequest to_wire(const TaskRequest& request) {
  const TaskInput& input = request.input;
  RunTaskRequest to;
  to.task = to_wire(request.id);
  to.job_digest = to_wire(request.job_digest);
  to.load_rule = to_wire(request.load_rule, kLoadRules);
  to.operation = to_wire(input.operation, kOperations);
  if (input.rule != nullptr) {
    to.__isset.rule = true;
    to.rule = to_wire(*input.rule);
  }
  if (input.learner != nullptr) {
    to.learner = encode_json(input.learner);
  }
  to.rounds = static_cast<std::int32_t>(input.rounds);
  to.shard = to_wire(input.shard);
  for (const Blob& attachment : input.attachments) {
    if (attachment.origin != nullptr && !attachment.origin->object) {
      AttachmentOrigin& origin = to.origins.emplace_back();
      origin.attachment = static_cast<std::int32_t>(to.attachments.size());
      origin.whole = to_wire(attachment.origin->whole);
      origin.offset = static_cast<std::int64_t>(attachment.origin->offset);
    }
    to.attachments.push_back(to_wire(attachment.ref));
  }
  to.slices = static_cast<std::int32_t>(input.slices);
  to.stores_payloads = request.stores_payloads;
  to.stage = input.stage;
  to.fold = static_cast<std::int32_t>(input.fold);
  to.shard_index = static_cast<std::int32_t>(input.shard_index);
  to.embeds_for_training = input.embeds_for_training;
  to.weights = to_wire(input.weights.ref);
  to.__isset.weights_data = write_inline(input.weights, to.weights_data);
  if (input.checkpoint) {
    to.__set_checkpoint(to_wire(input.checkpoint->ref));
    to.__isset.checkpoint_data = write_inline(*input.checkpoint, to.checkpoint_data);
  }
  if (input.batch) {
    to.__isset.batch = true;
    fill_rows(to.batch, {&*input.batch, 1});
  }
  return to;
}

TaskRequest request_from(const RunTaskRequest& request, const Blob& uploaded) {
  TaskRequest to = {.id = task_from(request.task),
                    .job_digest = digest_from(request.job_digest, "the job's digest"),
                    .load_rule = enum_from(request.load_rule, kLoadRules, "the load rule"),
                    .stores_payloads = request.stores_payloads};
  TaskInput& input = to.input;
  input.operation = enum_from(request.operation, kOperations, "the operation");
  input.weights = input_from(
      request.weights, request.__isset.weights_data, request.weights_data, "the weights");
  if (input.is_inference()) {
    input.embeds_for_training = request.embeds_for_training;
    input.batch = rows_from(request.batch, uploaded);
    input.batch_owner =
        request.batch.__isset.uploaded ? uploaded.bytes : share_bytes(request.batch.values);
    input.batch->values = *input.batch_owner;
    return to;
  }
  for (const BlobRef& attachment : request.attachments) {
    input.attachments.push_back({blob_from(attachment, "an attachment"), nullptr});
  }
  for (const AttachmentOrigin& origin : request.origins) {
    const auto index = unsigned_from<std::size_t>(origin.attachment, "the index of an attachment");
    require_input(index < input.attachments.size(), "an origin has no attachment");
    input.attachments[index] =
        slice_of({blob_from(origin.whole, "the origin of an attachment"), nullptr},
                 unsigned_from<std::uint64_t>(origin.offset, "the offset of an attachment"),
                 input.attachments[index].ref);
  }
  if (input.operation == gradmill::Operation::kStage) {
    input.stage = request.stage;
    return to;
  }
  if (input.operation == gradmill::Operation::kFit ||
      input.operation == gradmill::Operation::kFitRound) {
    input.learner = decode_json<ml::LearnerPtr>(request.learner);
    input.fold = unsigned_from<std::uint32_t>(request.fold, "the fold");
    input.shard_index = unsigned_from<std::uint32_t>(request.shard_index, "the index of the shard");
  } else if (input.operation == gradmill::Operation::kTrainShard) {
    input.rule = std::make_shared<const ml::TrainingConfig>(rule_from(request.rule));
  }
  input.rounds = unsigned_from<std::uint32_t>(request.rounds, "the number of rounds");
  if (to.id.step < 1 || to.id.step > input.rounds) {
    throw invalid_input("the task's round is out of range");
  }
  input.slices = unsigned_from<std::uint32_t>(request.slices, "the number of slices");
  require_input(input.slices <= kSlicesMax, "the task has too many slices");
  input.shard = blob_from(request.shard, "the shard");
  if (request.__isset.checkpoint) {
    input.checkpoint = input_from(request.checkpoint,
                                  request.__isset.checkpoint_data,
                                  request.checkpoint_data,
                                  "the checkpoint");
  }
  return to;
}

TaskResponse to_wire(const gradmill::TaskResponse& response) {
  const TaskResult& result = response.result;
  TaskResponse to;
  to.task = to_wire(response.task);
  to.state = to_wire(response.state, kTaskStates);
  for (const gradmill::Digest& digest : response.missing) {
    to.missing.push_back(to_wire(digest));
  }
  to.weights = to_wire(response.weights);
  to.delta = to_wire(result.output.ref);
  to.__isset.delta_data = write_inline(result.output, to.delta_data);
  to.seal = static_cast<std::int64_t>(response.seal);
  for (const bool is_inline = are_inline(result.payloads);
       const gradmill::Payload& payload : result.payloads) {
    to.payloads.push_back(payload_to_wire(payload, is_inline));
  }
  to.loss = result.loss;
  to.epochs = static_cast<std::int32_t>(result.epochs);
  to.compute_seconds = result.compute_seconds;
  to.delay_seconds = result.delay_seconds;
  to.fraction = result.progress.fraction;
  for (const ml::EpochMetrics& point : result.progress.curve) {
    to.curve.push_back(to_wire(point));
  }
  set_training_log(to, result.progress.log);
  to.message = response.message.substr(0, kMessageMax);
  to.too_large = response.too_large;
  return to;
}

gradmill::TaskResponse response_from(TaskResponse&& response) {
  gradmill::TaskResponse to;
  to.task = task_from(response.task);
  to.state = enum_from(response.state, kTaskStates, "the state of the task");
  for (const std::string& digest : response.missing) {
    to.missing.push_back(digest_from(digest, "a missing blob"));
  }
  TaskResult& result = to.result;
  result.progress = progress_from(response);
  if (to.state == gradmill::TaskState::kDone || to.state == gradmill::TaskState::kYielded) {
    to.weights = digest_from(response.weights, "the weights");
    result.output.ref = blob_from(response.delta, "the delta");
    if (response.__isset.delta_data) {
      result.output.bytes = share_bytes(std::move(response.delta_data));
    }
    to.seal = static_cast<std::uint64_t>(response.seal);
    std::ranges::transform(response.payloads, std::back_inserter(result.payloads), payload_from);
    result.loss = response.loss;
    result.epochs = unsigned_from<std::uint32_t>(response.epochs, "the number of epochs");
    result.compute_seconds = response.compute_seconds;
    result.delay_seconds = response.delay_seconds;
  }
  to.message = message_from(response.message).substr(0, kMessageMax);
  to.too_large = response.too_large;
  return to;
}

TransferRequest to_wire(const gradmill::TransferRequest& request) {
  TransferRequest to;
  to.task = to_wire(request.task);
  to.is_upload = request.is_upload;
  for (const gradmill::PresignedBlob& given : request.blobs) {
    PresignedBlob& blob = to.blobs.emplace_back();
    blob.blob = to_wire(given.ref);
    blob.url = given.request.url;
    blob.headers = given.request.headers;
    blob.is_object_range = given.is_object_range;
  }
  return to;
}

gradmill::TransferRequest transfer_from(const TransferRequest& request) {
  require_input(request.blobs.size() <= kTransferBlobsMax, "the transfer has too many blobs");
  gradmill::TransferRequest to = {task_from(request.task), request.is_upload};
  for (const PresignedBlob& blob : request.blobs) {
    require_input(is_web_url(blob.url) && !has_controls(blob.url) &&
                      std::ranges::none_of(blob.headers, has_controls),
                  "a presigned request is malformed");
    to.blobs.push_back(
        {blob_from(blob.blob, "the blob"), {blob.url, blob.headers}, blob.is_object_range});
  }
  return to;
}

HeartbeatResponse to_wire(const Heartbeat& beat) {
  HeartbeatResponse to;
  to.incarnation = beat.hello.incarnation;
  to.leaving = beat.leaving;
  to.uptime_ms = beat.uptime.count();
  to.cpu_percent = beat.usage.cpu_percent;
  to.memory_bytes = static_cast<std::int64_t>(beat.usage.memory_bytes);
  for (const gradmill::Digest& file : beat.usage.models) {
    to.models.push_back(to_wire(file));
  }
  return to;
}

NodeUsage usage_from(const HeartbeatResponse& response) {
  if (!std::isfinite(response.cpu_percent) || response.cpu_percent < 0) {
    throw invalid_input("the CPU use is out of range");
  }
  if (response.models.size() > kReportedModelsMax) {
    throw invalid_input("the list of loaded models is too long");
  }
  NodeUsage to = {
      .cpu_percent = response.cpu_percent,
      .memory_bytes = unsigned_from<std::uint64_t>(response.memory_bytes, "the memory use")};
  for (const std::string& file : response.models) {
    to.models.push_back(digest_from(file, "a loaded model"));
  }
  return to;
}

}  // namespace gradmill::wire
