// Observes online predictions, for metrics.
#pragma once

#include "base/error.h"
#include "coordinator/statistics/query_recorder.h"
#include "protocol/prediction.h"

namespace gradmill::coordinator {

/// Called on the threads of requests, so methods must be thread-safe and quick.
class PredictionListener {
 public:
  virtual ~PredictionListener() = default;

  /// Exactly one of request_succeeded() and request_failed() follows.
  virtual void request_started(const ServedModel& model) = 0;
  virtual void request_succeeded(const ServedModel& model, const QueryTiming& timing) = 0;
  virtual void request_failed(const ServedModel& model, ErrorCode code) = 0;
  /// Reports a call to a node with the rows of one or more requests.
  virtual void batch_sent(const ServedModel& model, std::uint64_t rows) = 0;
};

}  // namespace gradmill::coordinator
