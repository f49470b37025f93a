// Sends one batch of prediction requests to a node.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "coordinator/serving/batch_queue.h"
#include "coordinator/serving/model_source.h"

namespace gradmill::coordinator {

struct BatchOutcome {
  CallResult result = CallResult::kAborted;
  std::shared_ptr<const Predictions> predictions{};  ///< For kSucceeded; already validated.
  ErrorCode code = ErrorCode::kUnavailable;          ///< Otherwise: the error for the clients.
  std::string message{};
  bool has_worker_fault = false;  ///< For kSucceeded; see protocol/worker_faults.h.
};

/// Predicts a non-empty batch on a node, and uploads the model first if the node lacks it.
/// `deadline` is extended in proportion to the work. All failures are reported in the outcome.
[[nodiscard]] BatchOutcome send_batch(const RequestBatch& batch,
                                      NodeLink& link,
                                      ModelSource& models,
                                      std::chrono::milliseconds deadline);

}  // namespace gradmill::coordinator
