// Prometheus metrics.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include <prometheus/histogram.h>

#include "coordinator/service/coordinator.h"
#include "coordinator/service/work_listener.h"
#include "coordinator/serving/prediction_listener.h"

namespace gradmill::coordinator::web {

/// Counts events since the process started. The number of series is bounded: a scrape drops deleted
/// nodes and models, and only a model's most recently used versions are kept. Thread-safe.
class ClusterMetrics final : public WorkListener, public PredictionListener {
 public:
  void attempt_ended(const TaskId& task,
                     const Address& node,
                     const AttemptOutcome& outcome) override;
  void recorded(const Record& record, std::string_view kind) override;
  void request_started(const ServedModel& model) override;
  void request_succeeded(const ServedModel& model, const QueryTiming& timing) override;
  void request_failed(const ServedModel& model, ErrorCode code) override;
  void batch_sent(const ServedModel& model, std::uint64_t rows) override;

  /// Counts a request that was rejected before it reached the predictor.
  void refused(const ServedModel& model, int status);

  /// Returns all metrics in text format 0.0.4. Concurrent scrapes share one snapshot.
  [[nodiscard]] std::string scrape(Coordinator& coordinator);

 private:
  class Families;
  struct Durations : prometheus::Histogram {
    Durations();
  };
  struct Requests {
    double count = 0;
    std::uint64_t last = 0;  // The sequence number of the latest request, for LRU eviction.
  };
  struct ModelMetrics {
    std::map<std::pair<std::uint32_t, int>, Requests> requests;  // by version and status
    std::uint64_t ended = 0;
    double in_flight = 0;
    Durations queue;
    Durations compute;
    Durations total;
    prometheus::Histogram batch_rows{{1, 4, 16, 64, 256, 1024, 4096}};
  };
  using Counts = std::map<std::pair<std::string, std::string>, double>;

  ModelMetrics& end_request(const ServedModel& model, int status);
  [[nodiscard]] std::string make_text(Coordinator& coordinator);
  void add_counts(Families& all) const;
  /// Holds the lock only to copy one model's counters, so that predictions are not delayed.
  void add_requests(Families& all, const std::string& name);

  std::mutex scraping_;
  std::mutex mutex_;  // Guards the members below.
  std::weak_ptr<std::string> next_text_;
  Counts completed_;  // by kind and result
  Counts rejected_;   // by node and reason
  double retries_ = 0;
  std::map<std::string_view, Durations> phases_;
  std::map<std::string, ModelMetrics> models_;
};

}  // namespace gradmill::coordinator::web
