// The state on which the scheduling rules operate. Namespace `sched` is private to the scheduler.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/scheduler/backoff.h"
#include "coordinator/scheduler/data_locality.h"
#include "coordinator/scheduler/fair_share.h"
#include "coordinator/scheduler/job_table.h"
#include "coordinator/scheduler/node_partition.h"
#include "coordinator/scheduler/node_table.h"
#include "coordinator/scheduler/reservations.h"
#include "coordinator/scheduler/scheduler.h"
#include "coordinator/scheduler/task_set.h"

namespace gradmill::coordinator::sched {

/// The combined output of a task's attempts, while some of its items still have a worker fault.
struct PartialResult {
  TaskResult result;
  std::optional<RowError> fault;
  std::vector<NodeId> nodes;  ///< Of those attempts, in order.
  Duration elapsed{};         ///< Of the latest attempt.
};

/// One instance of a job's kind, from its start to a pause or the end.
struct Run {
  RunId id = 0;
  JobEntry* job = nullptr;
  std::unique_ptr<job::Kind> kind;
  TimePoint timer = kNever;  ///< See job::Effects::timer.
  TaskSet tasks;
  std::uint64_t attempt_base = 0;  ///< Each task's attempt ids start above it.

  /// The accepted results by round and node, until the round is committed.
  std::map<std::uint32_t, std::map<std::string, std::uint64_t>> uncommitted_results;

  Share share;
  Reservations reservations;

  std::vector<NodeId> eligible;  ///< The live nodes that pass its filters, in ascending order.
  std::map<NodeId, std::string> too_small;  ///< With each node's message.
  Backoff backoff;
  std::optional<TimePoint> postponed_until;  ///< How long the policy may wait for a faster node.
  std::optional<TimePoint> stalled_since;    ///< The start of the capacity timeout.
  /// Set while waits_for_nodes(): when to log that, or kNever once it has been logged.
  std::optional<TimePoint> log_wait_at;

  SpeedEstimate speed;
  std::vector<SpeedEstimate> node_speeds;  ///< By node; covers every node that has been eligible.
  SlidingMedian task_times;
  IdleTime idle_time;
  bool has_stored_payloads = false;  ///< A node has uploaded one.

  /// The tasks in flight when contact with a node was lost, and whether it had confirmed each.
  std::map<NodeId, std::map<TaskKey, bool>> crash_suspects;
  std::set<TaskKey> diverged;  ///< The tasks whose divergence may still need confirmation.
  std::map<TaskKey, PartialResult> partial_results;

  [[nodiscard]] bool is_eligible(NodeId node) const {
    return std::binary_search(eligible.begin(), eligible.end(), node);
  }
  /// Returns whether the run has been waiting for nodes for more than a moment.
  [[nodiscard]] bool has_waited(TimePoint now) const {
    return log_wait_at && (*log_wait_at == kNever || *log_wait_at <= now);
  }
  /// Returns whether the run has tasks, but no live node that could run them.
  [[nodiscard]] bool waits_for_nodes() const {
    return eligible.empty() && tasks.wants_slots() && tasks.attempts() == 0;
  }
  /// Returns whether the node is eligible and neither backoff nor its breaker excludes it.
  [[nodiscard]] bool can_use(const TrackedNode& node, TimePoint now) const {
    return is_eligible(node.id) && !skips(node, now);
  }
  [[nodiscard]] bool skips(const TrackedNode& node, TimePoint now) const {
    return !node.breaker_admits(now) || backoff.find(node.id) != nullptr;
  }
  [[nodiscard]] TaskId task_id(TaskKey key, std::uint64_t attempt) const {
    return {job->id, key.step, key.index, attempt};
  }
};

struct UnsavedCommit {
  std::uint64_t ticket = 0;
  JobEntry* job = nullptr;
  job::Commit commit;
  TimePoint since{};
};

struct ClusterState {
  ClusterState(const SchedulerOptions& configuration,
               std::unique_ptr<Policy> placement,
               KindFactory factory)
      : options(configuration),
        policy(std::move(placement)),
        make_kind(std::move(factory)),
        random(options.seed),
        nodes(options.detection, outbox) {}

  SchedulerOptions options;
  std::unique_ptr<Policy> policy;
  KindFactory make_kind;
  std::mt19937_64 random;

  TimePoint now{};            ///< The time of the current event.
  TimePoint wakeup = kNever;  ///< The earliest deadline that a rule has checked during this event.
  Outbox outbox;

  NodeTable nodes;
  std::uint64_t live_slots = 0;
  Provisioning provisioning;
  Partition partition;
  TimePoint filters_expire_at = kNever;  ///< When Run::eligible must be recomputed.

  JobTable jobs;
  JobIndex unsettled;  ///< The jobs with a transition, and the admitted jobs without a run.
  std::map<JobNumber, Run> runs;
  RunId last_run = 0;
  FairShare shares;
  std::deque<UnsavedCommit> unsaved;  ///< In order of ticket.
  std::uint64_t saved_ticket = 0;

  /// Requests a tick at `time`, unless that has passed.
  void wake_at(TimePoint time) {
    if (time > now) {
      wakeup = std::min(wakeup, time);
    }
  }

  /// Returns whether `deadline` has passed, and otherwise requests a tick for it. The rules check
  /// their deadlines after every event, so there are no timers to keep up to date.
  [[nodiscard]] bool is_due(TimePoint deadline) {
    wake_at(deadline);
    return deadline <= now;
  }

  [[nodiscard]] std::int64_t wall_ms(TimePoint time) const {
    return options.wall_ms +
           std::chrono::duration_cast<std::chrono::milliseconds>(time.time_since_epoch()).count();
  }

  [[nodiscard]] FairShare::Rank rank(const Run& run) const { return shares.rank(run.share); }

  /// Returns null if the job has no run.
  [[nodiscard]] Run* run_of(const Job& job) {
    const auto found = runs.find(job.number);
    return found == runs.end() ? nullptr : &found->second;
  }

  /// Calls `visit` for each run. It may end the run that it is given.
  template <class Visitor>
  void for_each_run(const Visitor& visit) {
    for (auto next = runs.begin(); next != runs.end();) {
      visit((next++)->second);
    }
  }

  /// Returns the runs that satisfy `select`, best rank first.
  template <class Predicate>
  [[nodiscard]] std::vector<Run*> ranked_runs(const Predicate& select) {
    std::vector<Run*> ranked;
    for (auto& [number, run] : runs) {
      if (select(run)) {
        ranked.push_back(&run);
      }
    }
    std::ranges::sort(ranked, {}, [this](const Run* run) { return rank(*run); });
    return ranked;
  }
};

}  // namespace gradmill::coordinator::sched
