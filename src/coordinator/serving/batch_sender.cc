#include "coordinator/serving/batch_sender.h"

#include <optional>
#include <utility>
#include <vector>

#include "protocol/worker_faults.h"

namespace gradmill::coordinator {
namespace {

/// Returns the time that a slow node needs. Timing out on a live node would only add to its load.
std::chrono::milliseconds compute_allowance(std::uint64_t rows, const ServedModel& model) {
  if (model.backbone) {
    // The node enforces these limits on its worker process, and heartbeats detect a dead node.
    constexpr std::chrono::seconds kLoadTimeout{120};
    constexpr std::chrono::seconds kItemTimeout{2 * 60};  // A timeout is retried once.
    return kLoadTimeout + static_cast<std::int64_t>(rows) * kItemTimeout;
  }
  constexpr std::uint64_t kWeightBytesPerMillisecond = 500'000;  // Half the slowest kernel's rate.
  return std::chrono::milliseconds(rows * model.file.bytes / kWeightBytesPerMillisecond);
}

/// Returns the outcome if the coordinator lacks the file or the node rejects it.
std::optional<BatchOutcome> upload_model(const BlobRef& ref, NodeLink& link, ModelSource& models) {
  Blob file;
  try {
    file = models.file(ref);
  } catch (const Error& error) {
    return BatchOutcome{.code = error.code(), .message = error.what()};
  }
  try {
    link.put_model(file);
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kInvalidInput) {
      throw;
    }
    return BatchOutcome{.result = CallResult::kModelRejected, .message = error.what()};
  }
  return std::nullopt;
}

BatchOutcome validate_response(Predictions predictions,
                               std::uint32_t rows,
                               const ServedModel& model) try {
  check_predictions(predictions.view(model.layout), rows, model);
  const bool has_fault = model.backbone && find_worker_fault(predictions.view(model.layout));
  return {.result = CallResult::kSucceeded,
          .predictions = std::make_shared<const Predictions>(std::move(predictions)),
          .has_worker_fault = has_fault};
} catch (const Error& error) {
  return {.result = CallResult::kNodeFault, .message = error.what()};
}

}  // namespace

BatchOutcome send_batch(const RequestBatch& batch,
                        NodeLink& link,
                        ModelSource& models,
                        std::chrono::milliseconds deadline) try {
  constexpr int kUploadsMax = 3;  // Another model may evict this one between two calls.
  const ServedModel& model = *batch.front()->model;
  const std::uint32_t rows = total_rows(batch);
  std::vector<RawRows> parts;
  parts.reserve(batch.size());
  for (const auto& request : batch) {
    parts.push_back(request->rows);
  }
  deadline += compute_allowance(rows, model);
  for (int uploads = 0;; ++uploads) {
    if (std::optional<Predictions> predictions = link.predict(model.file.digest, parts, deadline)) {
      return validate_response(std::move(*predictions), rows, model);
    }
    if (uploads == kUploadsMax) {
      throw Error(ErrorCode::kFailed, "still reports the model as missing after receiving it");
    }
    if (std::optional<BatchOutcome> failure = upload_model(model.file, link, models)) {
      return std::move(*failure);
    }
  }
} catch (const OutOfResources& error) {
  return {.message = error.what()};
} catch (const Error& error) {
  const bool is_transient =
      error.code() == ErrorCode::kUnreachable || error.code() == ErrorCode::kUnavailable;
  return {.result = CallResult::kNodeFault,
          .code = is_transient ? ErrorCode::kUnavailable : ErrorCode::kFailed,
          .message = error.what()};
} catch (const std::exception&) {
  return {.message = message_for_peers()};
}

}  // namespace gradmill::coordinator
