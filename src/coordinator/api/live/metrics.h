// Prometheus metrics.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "coordinator/service/coordinator.h"
#include "coordinator/service/work_listener.h"
#include "coordinator/serving/prediction_listener.h"
#include "serving/rest/inference/request_metrics.h"

namespace gradmill::coordinator::web {

/// Counts events since the process started. The number of series is bounded: a scrape drops deleted
/// nodes and models, and only a model's most recently used versions are kept. Thread-safe.
class ClusterMetrics final : public WorkListener, public PredictionListener {
 public:
  void attempt_ended(const TaskId& task,
                     const Address& node,
                     const AttemptOutcome& outcome) override;
  void recorded(const Record& record, std::string_view kind) override;
  void request_started(const ServedModel& model) override { requests_.request_started(model); }
  void request_succeeded(const ServedModel& model, const QueryTiming& timing) override {
    requests_.request_succeeded(model, {timing.queue, timing.compute, timing.total});
  }
  void request_failed(const ServedModel& model, ErrorCode code) override {
    requests_.request_failed(model, code);
  }
  void batch_sent(const ServedModel& model, std::uint64_t rows) override {
    requests_.batch_sent(model, rows);
  }

  /// Counts a request that was rejected before it reached the predictor.
  void refused(const ServedModel& model, int status) { requests_.refused(model, status); }

  /// Returns all metrics in text format 0.0.4. Concurrent scrapes share one snapshot.
  [[nodiscard]] std::string scrape(Coordinator& coordinator);

 private:
  using Counts = std::map<std::pair<std::string, std::string>, double>;

  [[nodiscard]] std::string make_text(Coordinator& coordinator);
  void add_counts(rest::MetricFamilies& all) const;

  rest::RequestMetrics requests_;
  std::mutex scraping_;
  std::mutex mutex_;  // Guards the members below.
  std::weak_ptr<std::string> next_text_;
  Counts completed_;  // by kind and result
  Counts rejected_;   // by node and reason
  double retries_ = 0;
  std::map<std::string_view, rest::DurationHistogram> phases_;
};

}  // namespace gradmill::coordinator::web
