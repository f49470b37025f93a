// All known jobs, the admission queue (rule 1) and the retention order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/scheduler/data_locality.h"
#include "coordinator/scheduler/views.h"

namespace gradmill::coordinator::sched {

/// A pause, resumption or end that is decided but not yet visible.
struct Transition {
  JobState to = JobState::kPending;
  EndReason end{};
  std::int64_t ended_ms = 0;
  bool finalizing = false;                ///< Finalize has been requested.
  std::optional<std::uint64_t> ticket{};  ///< Of its StateChanged, once that is being saved.
};

/// A job, with the state that is private to the scheduler and outlives a run.
struct JobEntry : Job {
  std::optional<Transition> transition;
  job::Summary latest_summary;  ///< Includes the unsaved commits.
  std::size_t unsaved_commits = 0;
  bool follows_restart = false;       ///< See job::Started.
  std::size_t occupied_slots = 0;     ///< Includes cancelled attempts that have not ended.
  std::uint64_t highest_attempt = 0;  ///< The next run's attempt ids start above it.
  std::map<std::uint32_t, job::FitUpdate> fits;  ///< See JobActivity::fits.
  DataLocality locality;            ///< Outlasts a run, because the next one trains on its shards.
  int repeated_runs = 0;            ///< Because the store lost data.
  std::int64_t end_visible_ms = 0;  ///< Unix time.
  std::int64_t expiry_order = 0;    ///< Its end time, made monotonic; set by JobTable.

  [[nodiscard]] bool is_admitted() const {
    return state == JobState::kRunning || state == JobState::kRecovering;
  }
  [[nodiscard]] bool is_end_decided() const {
    return has_ended(transition ? transition->to : state);
  }
  /// Returns whether the job has ended and is not being resumed.
  [[nodiscard]] bool stays_ended() const { return has_ended(state) && !transition; }
  [[nodiscard]] bool is_removable() const { return stays_ended() && occupied_slots == 0; }
  /// Returns whether the node lacks the libraries or the CPU type that the job needs.
  [[nodiscard]] bool lacks_runtime(const Node& node) const {
    const JobSpecification& plan = *definition.specification;
    if (const std::string* const runtime = plan.finetune_runtime()) {
      return node.hello.finetune_runtime != *runtime;
    }
    return plan.runs_backbone() &&
           (plan.source() != nullptr ? node.hello.runtime != plan.source()->runtime
                                     : node.hello.runtime.empty());
  }
  [[nodiscard]] bool has_unfetched_result() const {
    // A job that predicts partitions has no partial result.
    const PredictionPlan* const plan = definition.specification->prediction();
    if (plan != nullptr && plan->source && state != JobState::kSucceeded) {
      return false;
    }
    return !result_taken && (durable.summary.round > 0 || durable.summary.rows_done > 0);
  }
};

/// Jobs in order of submission.
using JobIndex = std::map<JobNumber, JobEntry*>;

/// Indexes jobs by id and state. A reference to a job stays valid until the job is erased.
class JobTable {
 public:
  using Predicate = std::function<bool(const JobEntry&)>;

  /// Adds a job with an unused id, and assigns its number.
  JobEntry& add(StoredJob stored);
  /// Erases an ended job.
  void erase(const JobEntry& job);
  /// Also increases the revisions of the job and of the queued jobs whose position may change.
  void set_state(JobEntry& job, JobState state);

  /// Returns null if there is no such job.
  [[nodiscard]] JobEntry* find(const std::string& id);
  [[nodiscard]] const JobEntry& at(JobNumber number) const { return *all_.at(number); }
  [[nodiscard]] const JobIndex& all() const { return all_; }
  [[nodiscard]] std::size_t unfinished() const { return all_.size() - ended_.size(); }

  /// Returns the first queued job of a priority with fewer than `limit` admitted jobs, or null.
  /// Within a priority, preferred jobs come first.
  [[nodiscard]] JobEntry* next_to_admit(std::size_t limit, const Predicate& is_preferred) const;
  /// Returns the first queued job of a priority in use that `matches`, or null.
  [[nodiscard]] JobEntry* first_queued(std::int32_t priority, const Predicate& matches) const;
  /// Counts the admitted and queued jobs of the same priority that precede a queued job.
  [[nodiscard]] std::size_t ahead_of(const Job& job) const;

  /// Returns the ended jobs that are not exempt, except for the newest `keep`, oldest first.
  [[nodiscard]] std::vector<const JobEntry*> surplus(std::size_t keep,
                                                     const Predicate& is_exempt) const;

 private:
  struct Level {
    std::size_t admitted = 0;
    JobIndex queued;
  };

  void index(JobEntry& job);

  std::map<std::string, JobEntry> by_id_;
  JobIndex all_;
  std::map<std::int32_t, Level, std::greater<>> levels_;                 // By priority.
  std::map<std::pair<std::int64_t, JobNumber>, const JobEntry*> ended_;  // By time of end.
  JobNumber last_number_ = 0;
};

}  // namespace gradmill::coordinator::sched
