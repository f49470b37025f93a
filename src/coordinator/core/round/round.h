// The bookkeeping of one round: which shard is where, and which results have counted.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/core/nodes/node_registry.h"
#include "coordinator/core/offer.h"
#include "coordinator/core/record.h"
#include "coordinator/core/round/running_median.h"

namespace gradmill::coordinator {

/// What became of a result.
enum class Verdict {
  kCounted,
  kDuplicate,  ///< The task already has this result.
  kConflict,   ///< The task already has a result, with other bits.
  kStale,      ///< The offer is not out.
};

/// One round of one job. A single-threaded value; knows nothing of nodes but their ids.
///
/// A task is pending, queued at a node, offered, done, or, once the round does without it, skipped.
/// Each offer has a new number and is a lease: only offers that are out may change their task. A
/// straggler's task has two, on different nodes.
///
/// A round of a prediction job is a window that goes along the rows: it gets tasks at its end, and
/// forgets those at its start.
class Round {
 public:
  enum class Place { kPending, kQueued, kOffered, kDone, kSkipped };

  /// An offer that is out, in the line of them all.
  struct Aging {
    TimePoint offered_at{};
    std::uint32_t shard = 0;
    NodeId node = 0;
  };

  struct Lease {
    NodeId node = 0;
    std::uint64_t offer = 0;
    TimePoint offered_at{};
    bool taken = false;     ///< The node wants it: it began, or asked for blobs.
    bool accepted = false;  ///< The node has begun.
    TimePoint accepted_at{};
    std::list<Aging>::const_iterator aging{};  ///< For the round alone.
  };

  struct Task {
    Place place = Place::kPending;
    std::uint64_t rows = 1;             ///< Once it is offered.
    NodeId node = 0;                    ///< Queued at, last left by, or done by.
    std::vector<Lease> leases;          ///< Offers that are out, at most two.
    std::uint32_t offers = 0;           ///< Made so far.
    std::set<NodeId> refused_by;        ///< Nodes that get no offer until they are forgiven.
    std::optional<TimePoint> retry_at;  ///< Backing off: when they are.
    unsigned backoffs = 0;              ///< In a row.
    unsigned backoffs_at_home = 0;      ///< Those of them that its job's own nodes caused.
    std::vector<NodeId> failed_on;      ///< Nodes that tried and failed, once per failure.
    std::optional<NodeId> retried_on;   ///< Where its last offer went, if that was by retry().
    std::set<NodeId> diverged_on;       ///< Nodes whose loss became infinite; asked no more.
    std::vector<NodeId> died_on;        ///< Nodes whose process ended with it, once each time.
    unsigned ended_with = 0;            ///< Processes that ended and had it, begun or not.
    unsigned given_back = 0;            ///< Times a node accepted, and gave it back unharmed.
    std::string last_failure;           ///< For people.
    TimePoint copy_from{};              ///< Not before this is it copied again.
    TimePoint retry_from{};             ///< Nor before this does it go back to where it failed.
    TimePoint added_at{};               ///< To the round.
    TaskResult result;
    double wait_seconds = 0;      ///< Once done.
    double transfer_seconds = 0;  ///< Once done.

    /// It may be what ended processes, so it runs alone: no other task shall die, or be blamed.
    [[nodiscard]] bool is_suspect() const { return ended_with >= 2; }
    /// So often that in local mode it may ask the nodes of other jobs.
    [[nodiscard]] bool is_often_refused() const { return backoffs_at_home >= 3; }
  };

  /// `offers_before`: what the numbers of its offers start behind.
  Round(std::uint32_t number,
        std::size_t shards,
        TimePoint started,
        std::uint64_t offers_before = 0);
  /// It is not copied, since its leases point into it.
  Round(Round&&) = default;
  Round& operator=(Round&&) = default;

  [[nodiscard]] std::uint32_t number() const { return number_; }
  [[nodiscard]] TimePoint started() const { return started_; }
  /// Tasks that it ever had; those before first() are done and forgotten.
  [[nodiscard]] std::uint32_t size() const {
    return first_ + static_cast<std::uint32_t>(tasks_.size());
  }
  [[nodiscard]] std::uint32_t first() const { return first_; }
  [[nodiscard]] bool has(std::uint32_t shard) const { return shard >= first_ && shard < size(); }
  [[nodiscard]] std::size_t done() const { return done_; }
  /// Offers that are out, and how many of them were accepted.
  [[nodiscard]] std::size_t offered() const { return leases_.size(); }
  [[nodiscard]] std::size_t accepted() const { return accepted_; }
  /// Whether every task is done or skipped.
  [[nodiscard]] bool complete() const { return done_ + skipped_ == size(); }
  [[nodiscard]] const Task& task(std::uint32_t shard) const { return tasks_.at(shard - first_); }
  /// Shards that wait for a node, ascending.
  [[nodiscard]] const std::set<std::uint32_t>& pending() const { return pending_; }
  /// Pending shards that some node refused or failed at: not every node will do for them. The
  /// others are all alike to a policy, so that one look serves for all.
  [[nodiscard]] const std::set<std::uint32_t>& restricted() const { return restricted_; }
  /// Whether the shard would not be in restricted() if it were pending.
  [[nodiscard]] bool is_alike(std::uint32_t shard) const { return is_alike(task(shard)); }
  /// How many shards wait for a slot of the node that was picked for them.
  [[nodiscard]] std::size_t queued() const {
    return size() - done_ - skipped_ - pending_.size() - out_;
  }
  /// Whether a pending task may go to the node.
  [[nodiscard]] bool wants(NodeId node) const;
  [[nodiscard]] bool failed_before_at(std::uint32_t shard, NodeId node) const {
    return std::ranges::count(task(shard).failed_on, node) > 0;
  }
  /// Whether the shard has failed somewhere, has since waited for as long as that try took, and
  /// the pause after the last retry() is over.
  [[nodiscard]] bool may_retry(std::uint32_t shard, TimePoint now) const {
    return !task(shard).failed_on.empty() && std::max(retries_from_, task(shard).retry_from) <= now;
  }
  /// Whether some node is at work, or is being given what it needs for it.
  [[nodiscard]] bool has_takers() const { return taken_ > 0; }
  /// Since when no node is; of use while none is.
  [[nodiscard]] TimePoint idle_since() const { return idle_since_; }
  /// Which offer of its task one with this number is, from 1.
  [[nodiscard]] std::uint64_t attempt_of(std::uint64_t offer) const {
    return offer - offers_before_;
  }
  /// The names of the shard's offers that are out.
  [[nodiscard]] TaskId id(const std::string& job, std::uint32_t shard, std::uint64_t offer) const {
    return {.job = job, .round = number_, .shard = shard, .offer = offer};
  }
  /// The offer, if it is out.
  [[nodiscard]] const Lease* lease(std::uint32_t shard, std::uint64_t offer) const;
  /// Nodes that were too small for one of its tasks, with what they said; they get none of them.
  [[nodiscard]] const std::map<NodeId, std::string>& too_small() const { return too_small_; }
  /// Nodes that shall get no offer of the shard: those, and who refused it or saw it diverge.
  [[nodiscard]] std::set<NodeId> closed_to(std::uint32_t shard) const;
  /// As closed_to(), and the node that has died of the shard so often that only another one can
  /// tell which of the two is to blame, if there is another one.
  [[nodiscard]] std::set<NodeId> closed_to(std::uint32_t shard, const NodeRegistry& nodes) const;
  /// Whether the shard's loss is no longer finite: two nodes say so, or all that are alive. All
  /// have the same bits, but a broken one must not end a job alone.
  [[nodiscard]] bool diverged(std::uint32_t shard, const NodeRegistry& nodes) const;
  /// Whether any node has said so of any shard.
  [[nodiscard]] bool has_divergence() const { return has_divergence_; }
  /// Why the job must end, if there is no hope of a result for the shard, called `name`: it failed
  /// too often, at all nodes `hoped_for`, or ended too many processes that had begun it.
  [[nodiscard]] std::optional<EndReason> hopeless(std::uint32_t shard,
                                                  const std::string& name,
                                                  const std::set<NodeId>& hoped_for,
                                                  const NodeRegistry& nodes) const;
  /// Shards whose only offer is so late by `now` that another node should try them as well, oldest
  /// offer first: three quarters of the shards are done, and it takes more than twice their median,
  /// and over a second. One with more rows than their median has so many times as long.
  [[nodiscard]] std::vector<std::uint32_t> late(TimePoint now) const;
  /// When the first shard will be, or was; nothing while that cannot be said.
  [[nodiscard]] std::optional<TimePoint> next_late() const;
  /// Nodes with an offer that takes more than twice the median of the shards done, and over a
  /// second, ascending; none before the first shard is done.
  [[nodiscard]] std::set<NodeId> late_nodes(TimePoint now) const;
  /// When the next offer after those makes its node late.
  [[nodiscard]] std::optional<TimePoint> next_late_node(TimePoint now) const;
  /// Shards that are done, ascending, and, once complete, those that are not.
  [[nodiscard]] std::vector<std::uint32_t> shards_done() const;
  [[nodiscard]] std::vector<std::uint32_t> shards_missing() const;
  /// The round as users see it, once complete; the caller fills in what closing it gave.
  [[nodiscard]] RoundReport report(const NodeRegistry& nodes, TimePoint now) const;
  /// A task that a node has done in this round.
  [[nodiscard]] TaskReport report(std::uint32_t shard, const NodeRegistry& nodes) const;

  /// Pending to queued, and back.
  void queue(std::uint32_t shard, NodeId node);
  void unqueue(std::uint32_t shard);
  /// The shard is queued at a node that has failed at it, though another one has not. To fail there
  /// again proves nothing against the shard, and is not counted. The next retry of any shard waits
  /// for a pause that doubles until one succeeds.
  void retry(std::uint32_t shard, TimePoint now);
  /// Queued to offered; returns the new offer's number. By its `rows` the task's time is compared
  /// with that of others.
  std::uint64_t offer(std::uint32_t shard, TimePoint now, std::uint64_t rows = 1);
  /// A second offer of an offered task, to another node; returns its number.
  std::uint64_t copy(std::uint32_t shard, NodeId node, TimePoint now);

  /// The node wants the task; it has begun, which may be news. Nothing if the offer is not out.
  void take(std::uint32_t shard, std::uint64_t offer);
  bool accept(std::uint32_t shard, std::uint64_t offer, TimePoint now);
  /// The offer, which is out, came to nothing: the node refused it, tried and failed at it, says
  /// that its loss diverged, was lost with it, or gave it back with nothing wrong. Without another
  /// offer the task is pending again. Whether a loss was a death, survived() or died() tells.
  void refuse(std::uint32_t shard, std::uint64_t offer, TimePoint now);
  void diverge(std::uint32_t shard, std::uint64_t offer, TimePoint now);
  void fail(std::uint32_t shard, std::uint64_t offer, const std::string& why, TimePoint now);
  void lose(std::uint32_t shard, std::uint64_t offer, TimePoint now);
  void give_back(std::uint32_t shard, std::uint64_t offer, TimePoint now);
  /// As give_back(), where the node has failed and others are hoped for: it counts as no try.
  void leave_to_others(std::uint32_t shard, std::uint64_t offer, TimePoint now);
  /// Adds the node to too_small(); takes it out, if it is there.
  void close_to(NodeId node, const std::string& why) { too_small_[node] = why; }
  void reopen_to(NodeId node) { too_small_.erase(node); }
  void reopen_to_all() { too_small_.clear(); }
  /// The node's process goes on: what was lost with it was lost on the way.
  void survived(NodeId node);
  /// That no node was at work on it until now is not for lack of capacity.
  void excuse_idleness(TimePoint now) { idle_since_ = now; }
  /// The coordinator was stopped for the last `gap`: that makes neither it nor a task late.
  void excuse_silence(Duration gap, TimePoint now);
  /// A process of it that lived until `until` at least has ended, unplanned: what it had begun by
  /// then and lost died with it. Returns all that was lost, begun or not.
  [[nodiscard]] std::vector<std::uint32_t> died(NodeId node, TimePoint until = TimePoint::max());
  /// Starts a back-off of a pending task; nodes that refused are asked again from `retry_at` on.
  void back_off(std::uint32_t shard, TimePoint retry_at);
  /// In local mode: a node of the job's own is among those that have caused it.
  void blame_own_nodes(std::uint32_t shard) { ++at(shard).backoffs_at_home; }
  /// Ends it: forgets the refusals.
  void forgive(std::uint32_t shard);

  /// Counts `result` if its offer is out and the first. Other offers of the task are void then; the
  /// caller gets them in `superseded`.
  [[nodiscard]] Verdict complete(std::uint32_t shard,
                                 std::uint64_t offer,
                                 TaskResult result,
                                 TimePoint now,
                                 std::vector<Lease>& superseded);
  /// A pending task is done, by a result from before this round.
  void adopt(std::uint32_t shard, TaskResult result);
  /// Does without the tasks that are not done; returns their offers with their shards.
  [[nodiscard]] std::vector<std::pair<std::uint32_t, Lease>> skip_rest();

  /// Adds so many tasks at the end.
  void extend(std::size_t shards, TimePoint now);
  /// Forgets the tasks before `shard`, all done. What comes for them is stale.
  void forget_before(std::uint32_t shard);
  /// Forgets the tasks behind the last one that was ever offered, none of which is queued.
  void cut_untouched();

  /// Aborts unless the counters and sets agree with the tasks.
  void check_invariants() const;
  /// Aborts unless the tasks, those of this job, agree with the books of the nodes.
  void check_invariants(const std::string& job, JobNumber number, const NodeRegistry& nodes) const;

 private:
  [[nodiscard]] Task& at(std::uint32_t shard) { return tasks_.at(shard - first_); }
  /// Takes the lease off its task, which is pending if it was the last one. Returns the lease.
  Lease end_lease(std::uint32_t shard, std::uint64_t offer, TimePoint now);
  void forget_lease(const Lease& lease);
  std::uint64_t add_lease(std::uint32_t shard, NodeId node, TimePoint now);
  void keep_restricted(std::uint32_t shard);
  /// Whether a copy could help the task: it has one offer, and its node wants that.
  [[nodiscard]] static bool is_single(const Task& task);
  /// How long an offer may take before it is late, and before its task is copied; nothing while
  /// that cannot be said.
  [[nodiscard]] std::optional<Duration> late_after() const;
  [[nodiscard]] std::optional<Duration> copied_after() const;
  /// From when on a second node should try the task of the offer, if enough others are done.
  [[nodiscard]] TimePoint copy_due(const Aging& lease) const;
  [[nodiscard]] static bool is_alike(const Task& task);
  [[nodiscard]] static bool is_restricted(const Task& task);

  std::uint32_t number_;
  TimePoint started_;
  TimePoint idle_since_;
  std::uint64_t offers_before_;
  std::uint32_t first_ = 0;
  std::deque<Task> tasks_;  // from first_ on
  std::set<std::uint32_t> pending_;
  std::set<std::uint32_t> restricted_;  // of the pending ones
  std::map<NodeId, std::string> too_small_;
  std::map<std::pair<NodeId, std::uint32_t>, TimePoint>
      in_doubt_;             // lost with a node: when it had begun, if at all
  std::list<Aging> leases_;  // of all tasks, oldest first
  RunningMedian seconds_;    // of the tasks done, from offer to result
  RunningMedian rows_;       // of those that were offered and done
  Duration retry_pause_{};   // after the last retry; none once one has succeeded
  TimePoint retries_from_{};
  bool has_divergence_ = false;
  std::size_t done_ = 0;
  std::size_t skipped_ = 0;
  std::size_t out_ = 0;       // tasks with an offer, or two
  std::size_t taken_ = 0;     // of the offered ones
  std::size_t accepted_ = 0;  // of the taken ones
};

}  // namespace gradmill::coordinator
