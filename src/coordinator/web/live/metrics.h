// What Prometheus is told.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include <prometheus/histogram.h>

#include "coordinator/service/coordinator.h"
#include "coordinator/service/prediction/prediction_listener.h"
#include "coordinator/service/work_listener.h"

namespace gradmill::coordinator::web {

/// Counts since the start of the process. Those of nodes and models that are gone go at the next
/// scrape, and all of them if nobody scrapes and they are thousands. Of a model's versions those
/// stay that were asked last. Thread-safe; the lock that counting takes is a leaf.
class ClusterMetrics final : public WorkListener, public PredictionListener {
 public:
  void answered(const TaskId& task, const Address& node, const TaskOutcome& outcome) override;
  void recorded(const Record& record, std::string_view kind) override;
  void asked(const ServedModel& model) override;
  void predicted(const ServedModel& model, const QueryTiming& timing) override;
  void failed(const ServedModel& model, ErrorCode code) override;
  void batched(const ServedModel& model, std::uint64_t rows) override;

  /// Of a request whose rows never came to the predictor.
  void refused(const ServedModel& model, int status);

  /// These, and how the coordinator stands now, in the text format 0.0.4. One text is made at a
  /// time, and all who ask meanwhile share the next.
  [[nodiscard]] std::string scrape(Coordinator& coordinator);

 private:
  class Families;
  struct Durations : prometheus::Histogram {
    Durations();
  };
  struct Requests {
    double count = 0;
    std::uint64_t last = 0;  // Its number among all of the model.
  };
  struct OfModel {
    std::map<std::pair<std::uint32_t, int>, Requests> requests;  // by version and status
    std::uint64_t ended = 0;
    double in_flight = 0;
    Durations queue;
    Durations compute;
    Durations total;
    prometheus::Histogram batch_rows{{1, 4, 16, 64, 256, 1024, 4096}};
  };
  using Counts = std::map<std::pair<std::string, std::string>, double>;

  OfModel& end_request(const ServedModel& model, int status);
  [[nodiscard]] std::string make_text(Coordinator& coordinator);
  void add_counts(Families& all) const;
  /// Takes the lock for a copy alone, so that thousands of models hold up no prediction.
  void add_requests(Families& all, const std::string& name);

  std::mutex scraping_;
  std::mutex mutex_;  // guards all below
  std::weak_ptr<std::string> next_text_;
  Counts completed_;  // by kind and result
  Counts rejected_;   // by node and reason
  double retries_ = 0;
  std::map<std::string_view, Durations> phases_;
  std::map<std::string, OfModel> models_;
};

}  // namespace gradmill::coordinator::web
