#include "coordinator/api/live/metrics.h"

#include <algorithm>
#include <set>

#include <prometheus/text_serializer.h>

#include "base/plain_text.h"
#include "coordinator/api/live/timeline.h"
#include "coordinator/api/status.h"

namespace gradmill::coordinator::web {
namespace {

constexpr std::size_t kSeriesMax = 10'000;

/// Returns the healthiest address of each node process, without nodes that have left.
std::vector<wire::NodeStatus> watched_nodes(const std::vector<wire::NodeStatus>& nodes) {
  std::vector<wire::NodeStatus> watched;
  std::set<std::string> seen;
  for (const auto state :
       {wire::NodeState::ALIVE, wire::NodeState::SUSPECT, wire::NodeState::FAILED}) {
    for (const wire::NodeStatus& node : nodes) {
      if (node.state == state &&
          (node.incarnation.empty() || seen.insert(node.incarnation).second)) {
        watched.push_back(node);
      }
    }
  }
  return watched;
}

}  // namespace

/// Groups samples into metric families. Names are given without the "gradmill_" prefix.
class ClusterMetrics::Families {
 public:
  using Labels = std::vector<prometheus::ClientMetric::Label>;

  /// Adds a counter if the name ends in "_total", and otherwise a gauge.
  void add(const std::string& name, const char* help, Labels labels, double value) {
    prometheus::ClientMetric sample;
    sample.counter.value = sample.gauge.value = value;
    add(name,
        help,
        std::move(labels),
        name.ends_with("_total") ? prometheus::MetricType::Counter : prometheus::MetricType::Gauge,
        std::move(sample));
  }
  void add(const std::string& name,
           const char* help,
           Labels labels,
           prometheus::ClientMetric histogram) {
    add(name, help, std::move(labels), prometheus::MetricType::Histogram, std::move(histogram));
  }
  [[nodiscard]] std::string text() const { return prometheus::TextSerializer().Serialize(all_); }

 private:
  void add(const std::string& name,
           const char* help,
           Labels labels,
           prometheus::MetricType type,
           prometheus::ClientMetric sample) {
    const auto [place, is_new] = places_.emplace(name, all_.size());
    if (is_new) {
      all_.push_back({"gradmill_" + name, help, type, {}});
    }
    for (prometheus::ClientMetric::Label& label : labels) {
      label.value = plain_value(label.value);
    }
    sample.label = std::move(labels);
    all_[place->second].metric.push_back(std::move(sample));
  }

  std::vector<prometheus::MetricFamily> all_;
  std::map<std::string, std::size_t> places_;
};

ClusterMetrics::Durations::Durations()
    : Histogram({1e-5, 3e-5, 1e-4, 3e-4, 1e-3, 3e-3, 0.01, 0.03, 0.1, 0.3, 1, 3, 10, 30, 100}) {}

void ClusterMetrics::attempt_ended(const TaskId& /*task*/,
                                   const Address& node,
                                   const AttemptOutcome& outcome) {
  if (const std::string_view reason = reason_of(outcome); !reason.empty()) {
    const std::lock_guard lock(mutex_);
    if (rejected_.size() >= kSeriesMax) {
      rejected_.clear();
    }
    ++rejected_[{node.text(), std::string(reason)}];
    retries_ += outcome.status == AttemptStatus::kConnectionLost ? 1 : 0;
  }
}

void ClusterMetrics::recorded(const Record& record, std::string_view kind) {
  const std::lock_guard lock(mutex_);
  if (const auto* const changed = std::get_if<StateChanged>(&record);
      changed != nullptr && has_ended(changed->state)) {
    ++completed_[{std::string(kind), std::string(gradmill::name_of(changed->state))}];
  } else if (const auto* const committed = std::get_if<JobCommitted>(&record);
             committed != nullptr && committed->commit.report) {
    const RoundReport& report = *committed->commit.report;
    const auto longest = [&](double TaskReport::*phase) {
      double most = 0;
      for (const TaskReport& task : report.tasks) {
        most = std::max(most, task.*phase);
      }
      return most;
    };
    phases_["compute"].Observe(longest(&TaskReport::compute));
    phases_["transfer"].Observe(longest(&TaskReport::transfer));
    phases_["wait"].Observe(longest(&TaskReport::wait));
    phases_["aggregate"].Observe(report.aggregate);
    phases_["validate"].Observe(report.validate);
  }
}

void ClusterMetrics::request_started(const ServedModel& model) {
  const std::lock_guard lock(mutex_);
  if (models_.size() >= kSeriesMax) {
    std::erase_if(models_, [](const auto& entry) { return entry.second.in_flight == 0; });
  }
  ++models_[model.model].in_flight;
}

ClusterMetrics::ModelMetrics& ClusterMetrics::end_request(const ServedModel& model, int status) {
  constexpr std::size_t kSeriesPerModelMax = 64;
  ModelMetrics& counters = models_[model.model];
  --counters.in_flight;
  Requests& requests = counters.requests[{model.version, status}];
  requests = {requests.count + 1, ++counters.ended};
  if (counters.requests.size() > kSeriesPerModelMax) {
    counters.requests.erase(std::ranges::min_element(
        counters.requests, {}, [](const auto& entry) { return entry.second.last; }));
  }
  return counters;
}

void ClusterMetrics::request_succeeded(const ServedModel& model, const QueryTiming& timing) {
  const std::lock_guard lock(mutex_);
  ModelMetrics& counters = end_request(model, 200);
  counters.queue.Observe(to_seconds(timing.queue));
  counters.compute.Observe(to_seconds(timing.compute));
  counters.total.Observe(to_seconds(timing.total));
}

void ClusterMetrics::request_failed(const ServedModel& model, ErrorCode code) {
  const std::lock_guard lock(mutex_);
  end_request(model, status_of(code));
}

void ClusterMetrics::refused(const ServedModel& model, int status) {
  request_started(model);
  const std::lock_guard lock(mutex_);
  end_request(model, status);
}

void ClusterMetrics::batch_sent(const ServedModel& model, std::uint64_t rows) {
  const std::lock_guard lock(mutex_);
  models_[model.model].batch_rows.Observe(static_cast<double>(rows));
}

void ClusterMetrics::add_counts(Families& all) const {
  for (const auto& [key, count] : completed_) {
    all.add("jobs_completed_total",
            "Number of jobs that have ended, by kind and result.",
            {{"kind", key.first}, {"result", key.second}},
            count);
  }
  for (const auto& [key, count] : rejected_) {
    all.add("tasks_rejected_total",
            "Number of task attempts that produced no result, by node and reason.",
            {{"node", key.first}, {"reason", key.second}},
            count);
  }
  all.add("rpc_retries_total",
          "Number of tasks retried after a lost connection to a node.",
          {},
          retries_);
  for (const auto& [phase, durations] : phases_) {
    all.add("round_duration_seconds",
            "Duration of each phase of a round. Task phases report the slowest task.",
            {{"phase", std::string(phase)}},
            durations.Collect());
  }
}

void ClusterMetrics::add_requests(Families& all, const std::string& name) {
  std::unique_lock lock(mutex_);
  const auto found = models_.find(name);
  if (found == models_.end()) {
    return;
  }
  const ModelMetrics& model = found->second;
  const auto requests = model.requests;
  const double in_flight = model.in_flight;
  const auto [queue, compute, total, batch_rows] = std::array{model.queue.Collect(),
                                                              model.compute.Collect(),
                                                              model.total.Collect(),
                                                              model.batch_rows.Collect()};
  lock.unlock();

  for (const auto& [key, some] : requests) {
    all.add("inference_requests_total",
            "Number of prediction requests over all protocols, by HTTP status code.",
            {{"model", name},
             {"version", std::to_string(key.first)},
             {"code", std::to_string(key.second)}},
            some.count);
  }
  const Families::Labels labels = {{"model", name}};
  all.add("inference_queue_duration_seconds",
          "Time that prediction requests spent queued for a node.",
          labels,
          queue);
  all.add("inference_compute_duration_seconds",
          "Time that nodes spent computing predictions.",
          labels,
          compute);
  all.add("inference_request_duration_seconds",
          "End-to-end latency of prediction requests.",
          labels,
          total);
  all.add("inference_batch_size", "Number of rows per batch sent to a node.", labels, batch_rows);
  all.add("inference_queue_depth",
          "Number of prediction requests queued or in flight.",
          labels,
          in_flight);
}

std::string ClusterMetrics::scrape(Coordinator& coordinator) {
  std::shared_ptr<std::string> text;
  {
    const std::lock_guard lock(mutex_);
    text = next_text_.lock();
    if (text == nullptr) {
      next_text_ = text = std::make_shared<std::string>();
    }
  }
  const std::lock_guard scraping(scraping_);
  if (text->empty()) {
    {
      const std::lock_guard lock(mutex_);
      next_text_.reset();  // Later scrapes need a newer snapshot.
    }
    *text = make_text(coordinator);
  }
  return *text;
}

std::string ClusterMetrics::make_text(Coordinator& coordinator) {
  Families all;
  const wire::CoordinatorStatus status = coordinator.status();
  all.add("build_info", "The version of the coordinator.", {{"version", status.version}}, 1);
  all.add("store_bytes",
          "Total size of the stored blobs in bytes.",
          {{"node", "coordinator"}},
          static_cast<double>(status.stored_bytes));
  for (const auto& [state, count] : status.jobs) {
    all.add("jobs", "Number of jobs, by state.", {{"state", state}}, count);
  }
  all.add("demanded_slots",
          "Number of slots that the running jobs could use: their queued and running tasks.",
          {},
          static_cast<double>(coordinator.membership().load().demanded_slots));
  if (const auto desired = coordinator.membership().provisioning().desired_nodes) {
    all.add("autoscaler_desired_nodes", "Number of nodes that the autoscaler wants.", {}, *desired);
  }
  const std::vector<wire::NodeStatus> members = coordinator.membership().nodes();
  // Keep the counters of all addresses of a process, because the reported address may change.
  std::set<std::string> nodes;
  for (const wire::NodeStatus& node : members) {
    nodes.insert(node.node);
  }
  for (const wire::NodeStatus& node : watched_nodes(members)) {
    all.add("node_up",
            "Whether the node is alive.",
            {{"node", node.node}},
            node.state == wire::NodeState::ALIVE ? 1 : 0);
    all.add("node_load_probability",
            "Probability that simulated load affects a task attempt on the node.",
            {{"node", node.node}},
            node.load_probability);
  }
  std::set<std::string> models;
  for (const wire::ModelSummary& model : coordinator.models().champions()) {
    models.insert(model.model);
    if (model.__isset.validation_error) {
      all.add("validation_error",
              "Validation error of the champion: misclassification rate, or RMSE for regression.",
              {{"model", model.model}},
              model.validation_error);
    }
  }
  {
    const std::lock_guard lock(mutex_);
    std::erase_if(rejected_, [&](const auto& entry) { return !nodes.contains(entry.first.first); });
    std::erase_if(models_, [&](const auto& entry) {
      return entry.second.in_flight == 0 && !models.contains(entry.first);
    });
    add_counts(all);
  }
  for (const std::string& name : models) {
    add_requests(all, name);
  }
  return all.text();
}

}  // namespace gradmill::coordinator::web
