// Prometheus metrics of prediction requests.
#pragma once

#include <map>
#include <mutex>
#include <set>
#include <string>

#include "base/error.h"
#include "base/time.h"
#include "protocol/prediction.h"
#include "serving/rest/metric_families.h"

namespace gradmill::rest {

/// Counts requests by model. Only a model's most recently used versions are kept. Thread-safe.
class RequestMetrics {
 public:
  struct Timing {
    Duration queue{};
    Duration compute{};
    Duration total{};
  };

  /// Exactly one of request_succeeded() and request_failed() must follow.
  void request_started(const ServedModel& model);
  void request_succeeded(const ServedModel& model, const Timing& timing);
  void request_failed(const ServedModel& model, ErrorCode code);
  /// Counts a request that was rejected before it reached the model.
  void refused(const ServedModel& model, int status);
  /// Counts a computation on the rows of one or more requests.
  void batch_sent(const ServedModel& model, std::uint64_t rows);

  /// Adds the metrics of `models` to `all`, and forgets the other models.
  void collect(MetricFamilies& all, const std::set<std::string>& models);

 private:
  struct Requests {
    double count = 0;
    std::uint64_t last = 0;  // The sequence number of the latest request, for LRU eviction.
  };
  struct ModelMetrics {
    std::map<std::pair<std::uint32_t, int>, Requests> requests;  // by version and status
    std::uint64_t ended = 0;
    double in_flight = 0;
    DurationHistogram queue;
    DurationHistogram compute;
    DurationHistogram total;
    prometheus::Histogram batch_rows{{1, 4, 16, 64, 256, 1024, 4096}};
  };

  ModelMetrics& end_request(const ServedModel& model, int status);
  /// Holds the lock only to copy one model's counters, so that predictions are not delayed.
  void add_requests(MetricFamilies& all, const std::string& name);

  std::mutex mutex_;
  std::map<std::string, ModelMetrics> models_;  // Guarded by mutex_.
};

}  // namespace gradmill::rest
