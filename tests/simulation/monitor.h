// The safety invariants, which hold in every history.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "coordinator/scheduler/scheduler.h"
#include "simulation/oracle.h"
#include "simulation/store.h"

namespace gradmill::simulation {

[[nodiscard]] std::string describe(const TaskId& task);

/// Observes the actions and views of all coordinators of a history, and throws on a violation.
class Monitor {
 public:
  void submitted(const Workload& job) { oracles_.try_emplace(job.id, job); }
  /// `occupied` counts the scheduler's attempts on the node, including this attempt.
  void started(const coordinator::Scheduler& scheduler,
               const coordinator::StartAttempt& start,
               std::size_t occupied,
               const BlobLoader& load,
               TimePoint now);
  /// A node may return to a lower epoch only after 3 s without a request from the higher epoch.
  void admitted(const std::string& incarnation, std::uint64_t epoch, TimePoint now);
  void ended(const TaskId& task, coordinator::AttemptStatus status);
  void node_crashed() { ++crashes_; }
  void stored(const coordinator::Record& record);

  /// Checks the leader's views against the store.
  static void check_views(const coordinator::Scheduler& scheduler,
                          const Store& store,
                          std::size_t running_jobs_max);
  /// Checks the progress of all jobs against the fractions that this leader has `shown` so far.
  static void check_progress(const coordinator::Scheduler& scheduler,
                             std::map<coordinator::JobNumber, double>& shown);

 private:
  [[nodiscard]] bool is_justified(const coordinator::StateChanged& failure);

  std::map<std::string, Oracle> oracles_;
  std::set<TaskId> attempts_;
  std::map<std::string, std::pair<std::uint64_t, TimePoint>>
      last_admitted_;                                       // By node incarnation.
  std::map<std::string, std::map<TaskKey, int>> failures_;  // By job.
  int crashes_ = 0;
};

}  // namespace gradmill::simulation
