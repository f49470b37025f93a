#include "coordinator/api/live/metrics.h"

#include <algorithm>
#include <set>

#include "coordinator/api/live/timeline.h"
#include "model/input_monitor.h"
#include "serving/rest/inference/input_metrics.h"

namespace gradmill::coordinator::web {
namespace {

constexpr std::size_t kSeriesMax = 10'000;
constexpr std::size_t kExportedMonitorsMax = 32;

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

void add_store_health(rest::MetricFamilies& all, const StoreHealth& health) {
  for (const auto& [volume, space] : health.disks) {
    const rest::MetricFamilies::Labels labels = {{"volume", volume}};
    all.add("disk_size_bytes", "Size of the file system.", labels, static_cast<double>(space.size));
    all.add("disk_available_bytes",
            "Free space of the file system, including the reserve.",
            labels,
            static_cast<double>(space.available));
    all.add("disk_reserve_bytes",
            "Free space below which no new data is written.",
            labels,
            static_cast<double>(space.reserve()));
  }
  all.add("store_write_failures_total",
          "Number of failed or refused attempts to write jobs, models or files.",
          {},
          static_cast<double>(health.failed_writes));
}

void add_demand(rest::MetricFamilies& all, const Membership& membership) {
  const ClusterLoad load = membership.load();
  all.add("jobs_waiting_for_nodes",
          "Number of jobs that no live node can run.",
          {},
          load.jobs_waiting_for_nodes);
  all.add("demanded_slots",
          "Number of slots that the running jobs could use: their queued and running tasks.",
          {},
          static_cast<double>(load.demanded_slots));
  if (const auto desired = membership.provisioning().desired_nodes) {
    all.add("autoscaler_desired_nodes", "Number of nodes that the autoscaler wants.", {}, *desired);
  }
}

}  // namespace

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
    const auto longest = [&](double TaskReport::* phase) {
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

void ClusterMetrics::add_counts(rest::MetricFamilies& all) const {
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
  rest::MetricFamilies all;
  const wire::CoordinatorStatus status = coordinator.status();
  all.add("build_info", "The version of the coordinator.", {{"version", status.version}}, 1);
  all.add("store_bytes",
          "Total size of the stored blobs in bytes.",
          {{"node", "coordinator"}},
          static_cast<double>(status.stored_bytes));
  for (const auto& [kind, bytes] : status.space) {
    all.add("store_space_bytes",
            "Space that the store uses, by kind.",
            {{"kind", kind}},
            static_cast<double>(bytes));
  }
  for (const auto& [state, count] : status.jobs) {
    all.add("jobs", "Number of jobs, by state.", {{"state", state}}, count);
  }
  for (const auto& [state, count] : status.nodes) {
    all.add("nodes", "Number of nodes, by state.", {{"state", state}}, count);
  }
  add_store_health(all, coordinator.store_health());
  add_demand(all, coordinator.membership());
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
    add_counts(all);
  }
  requests_.collect(all, models);
  for (const auto& entry : coordinator.models().recorders().recent_monitors(kExportedMonitorsMax)) {
    rest::add_input_metrics(all, entry.name, entry.version, entry.monitor->statistics());
  }
  return all.text();
}

}  // namespace gradmill::coordinator::web
