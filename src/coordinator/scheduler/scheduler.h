// The cluster's executor of jobs: a state machine without a clock, threads or I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "coordinator/scheduler/action.h"
#include "coordinator/scheduler/scheduler_options.h"
#include "coordinator/scheduler/views.h"

namespace gradmill::coordinator {

/// Creates a job's state machine whenever the job starts or resumes.
using KindFactory =
    std::function<std::unique_ptr<job::Kind>(const job::Definition&, const job::DurableState&)>;

/// Turns events into actions by the rules in docs/design/scheduling.md. Not thread-safe.
///
/// The caller performs the actions in order. `now` never decreases. Events about unknown jobs, runs
/// or attempts, or forgotten nodes, are ignored. Views are valid until the next event.
class Scheduler {
 public:
  Scheduler(const SchedulerOptions& options, std::unique_ptr<Policy> policy, KindFactory make_kind);
  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;
  ~Scheduler();

  // Job events.

  /// Loads the stored state, with jobs in order of submission. Only add_node() may precede it.
  [[nodiscard]] Actions restore(std::vector<StoredJob> jobs,
                                const std::vector<StoredNode>& nodes,
                                TimePoint now);
  /// Adds a job with an unused id. It may start before its record is durable.
  [[nodiscard]] Actions submit(JobAdded submission, TimePoint now);
  /// Cancels, pauses or resumes a job, unless its end is being saved. A pause or cancellation
  /// takes effect once it is durable and the job's attempts have ended.
  [[nodiscard]] Actions control(const std::string& id, JobCommand command, TimePoint now);
  /// Fails a job, unless its end is already being saved. Also a valid response to Finalize.
  [[nodiscard]] Actions fail(const std::string& id, const EndReason& why, TimePoint now);
  /// Queues a failed job again if it is resumable. `work` was read from the store after the
  /// failure.
  [[nodiscard]] Actions resume_failed(const std::string& id, SavedWork work, TimePoint now);
  /// Applies a JobAnnotated that is durable. Ignores an unknown job.
  void annotate(const JobAnnotated& record);
  /// Makes a failure final, before the caller commits JobReleased or JobRemoved. Returns false if
  /// the job is not resumable, or is being resumed.
  bool release(const std::string& id);
  /// Sets the batch size of an unfinished batch job, whether or not it is running.
  [[nodiscard]] Actions set_batch_rows(const std::string& id, std::uint32_t rows, TimePoint now);
  [[nodiscard]] Actions computed(RunId run, const job::Continuation& continuation, TimePoint now);
  [[nodiscard]] Actions computation_failed(RunId run, const std::string& why, TimePoint now);
  /// Responds to Finalize. The commit `last` is saved before the job's success.
  [[nodiscard]] Actions finalized(const std::string& id,
                                  TimePoint now,
                                  const std::optional<job::Commit>& last = {});
  /// Forgets a removable job. The caller has already made its JobRemoved durable.
  void remove(const std::string& id);
  /// Marks an ended job's result as fetched. Returns true if the caller should store ResultTaken.
  bool result_taken(const std::string& id);

  // Node events.

  /// Adds a node unless it exists. NodeSource::kAdded also readmits a removed node.
  [[nodiscard]] Actions add_node(const Address& address, NodeSource source, TimePoint now);
  /// Adds a node that asks to join. A removed node is readmitted only with a new incarnation.
  [[nodiscard]] Actions announce_node(const Address& address,
                                      const std::string& incarnation,
                                      TimePoint now);
  /// Drains a node, under all its addresses: its fits yield and its other attempts finish.
  [[nodiscard]] Actions remove_node(NodeId node, TimePoint now);
  [[nodiscard]] Actions heartbeat(NodeId node, const Heartbeat& beat, TimePoint now);
  [[nodiscard]] Actions heartbeat_missed(NodeId node, const std::string& why, TimePoint now);
  /// The node's host refused a connection, so the node fails at once.
  [[nodiscard]] Actions node_gone(NodeId node, const std::string& why, TimePoint now);
  /// Like node_gone(), but another kind of server responded.
  [[nodiscard]] Actions found_no_node(NodeId node, const std::string& what, TimePoint now);
  /// Reports an online prediction's fault, or its success, to the node's circuit breaker.
  [[nodiscard]] Actions node_served(NodeId node,
                                    const std::optional<std::string>& fault,
                                    TimePoint now);

  // Attempt events.

  /// The node reports that the attempt is running. `progress` is empty unless it is resumable.
  [[nodiscard]] Actions attempt_running(NodeId node,
                                        const TaskId& task,
                                        ml::FitProgress progress,
                                        TimePoint now);
  [[nodiscard]] Actions attempt_ended(NodeId node,
                                      const TaskId& task,
                                      AttemptOutcome outcome,
                                      TimePoint now);

  // Other events.

  /// All records up to `ticket` are durable. A ticket may be reported more than once.
  [[nodiscard]] Actions saved(std::uint64_t ticket, TimePoint now);
  [[nodiscard]] Actions set_scheduling(SchedulingMode mode, TimePoint now);
  [[nodiscard]] Actions set_provisioning(const Provisioning& provisioning, TimePoint now);
  [[nodiscard]] Actions tick(TimePoint now);
  void set_policy(std::unique_ptr<Policy> policy);
  /// Extends the timeouts after the coordinator itself was suspended for `gap`.
  void extend_timeouts(Duration gap, TimePoint now);
  /// Updates SchedulerOptions::wall_ms after the system clock has jumped.
  void set_wall_ms(std::int64_t wall_ms);

  // Views.

  /// Returns when the next tick() is due, which is after `now`.
  [[nodiscard]] std::optional<TimePoint> wakeup(TimePoint now) const;

  /// Returns the job with this id, or null.
  [[nodiscard]] const Job* find(const std::string& id) const;
  /// Returns all jobs, in order of submission.
  [[nodiscard]] std::vector<const Job*> jobs() const;
  /// Counts the running, queued and paused jobs.
  [[nodiscard]] std::size_t unfinished_jobs() const;
  [[nodiscard]] JobActivity activity(const Job& job, TimePoint now) const;
  /// Returns the job's tallies, with zeros for unused nodes and with duplicates merged.
  [[nodiscard]] NodeTallies tallies(const Job& job) const;
  [[nodiscard]] std::vector<NodeExplanation> explain(const Job& job, TimePoint now) const;
  /// Returns whether the job and all its attempts have ended.
  [[nodiscard]] bool is_removable(const Job& job) const;
  /// Returns whether only a user can delete the job: it has a name, a tag, a note or a model
  /// version.
  [[nodiscard]] bool is_permanent(const Job& job) const;
  /// Returns whether the job has a result, possibly a partial one, that nobody has fetched.
  [[nodiscard]] bool has_unfetched_result(const Job& job) const;
  /// Counts the ended jobs that are kept so that their results can be fetched.
  [[nodiscard]] std::size_t unfetched_jobs(TimePoint now) const;
  /// Returns the ended jobs that `rule` does not keep, oldest first. If `discard_unfetched` is set,
  /// they include those whose results have been unfetched for that long. None is permanent.
  [[nodiscard]] std::vector<std::string> expired_jobs(
      const Retention& rule,
      TimePoint now,
      std::optional<std::chrono::milliseconds> discard_unfetched = {}) const;

  /// Returns a current or forgotten node.
  [[nodiscard]] const Node& node(NodeId id) const;
  /// Returns the current node at this address, or null.
  [[nodiscard]] const Node* find_node(const Address& address) const;
  /// Returns the current nodes, in order of id.
  [[nodiscard]] std::vector<const Node*> nodes() const;
  [[nodiscard]] ClusterLoad load() const;
  [[nodiscard]] const Provisioning& provisioning() const;

  [[nodiscard]] std::string_view policy() const;
  [[nodiscard]] SchedulingMode scheduling() const;
  [[nodiscard]] std::uint64_t epoch() const;
  /// Returns the ticket of the latest Save.
  [[nodiscard]] std::uint64_t last_ticket() const;
  /// Returns the highest ticket passed to saved().
  [[nodiscard]] std::uint64_t saved_ticket() const;
  /// Converts a time to Unix time in milliseconds.
  [[nodiscard]] std::int64_t wall_ms(TimePoint at) const;

  /// Aborts if the internal state is inconsistent.
  void check_invariants() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace gradmill::coordinator
