// Who wants to know what becomes of requests for predictions.
#pragma once

#include "base/error.h"
#include "coordinator/service/statistics/query_recorder.h"
#include "protocol/prediction.h"

namespace gradmill::coordinator {

/// Called by any thread, also under the predictor's lock: must be short, and must not call back.
class PredictionListener {
 public:
  virtual ~PredictionListener() = default;
  /// Either predicted() or failed() follows.
  virtual void asked(const ServedModel& model) = 0;
  virtual void predicted(const ServedModel& model, const QueryTiming& timing) = 0;
  virtual void failed(const ServedModel& model, ErrorCode code) = 0;
  /// So many rows, of one request or of several, go to a node in one call.
  virtual void batched(const ServedModel& model, std::uint64_t rows) = 0;
};

}  // namespace gradmill::coordinator
