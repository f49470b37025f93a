// What the coordinator knows of its nodes.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/address.h"
#include "coordinator/core/nodes/recent_work.h"
#include "coordinator/core/offer.h"
#include "coordinator/core/policy/policy.h"
#include "coordinator/core/record.h"
#include "protocol/node_status.h"
#include "protocol/task.h"

namespace gradmill::coordinator {

using TimePoint = std::chrono::steady_clock::time_point;
using Duration = std::chrono::steady_clock::duration;

/// Members at a time: each has a thread for its heartbeats, and one for each of its slots.
inline constexpr std::size_t kMembersMax = 4096;

/// What each node did for one job.
using NodeTallies = std::unordered_map<NodeId, NodeTally>;

/// What silence means. Duration::max() is never.
struct FailureDetection {
  Duration suspect_after = std::chrono::seconds(3);  ///< The node gets no new tasks.
  Duration failed_after = std::chrono::seconds(5);   ///< Its tasks go elsewhere.
  Duration forget_after = std::chrono::minutes(10);  ///< It is no member any more.
};

/// What a heartbeat tells.
struct Heartbeat {
  NodeHello hello;
  bool leaving = false;  ///< The node takes no new work.
  std::chrono::milliseconds uptime{0};
  Duration took{};                    ///< From the question to the answer.
  std::uint32_t slots_of_others = 0;  ///< Of those in `hello`: for other coordinators at present.
};

/// One node. Its state follows its heartbeats; a node that answers but whose tasks fail is set
/// aside for a while, longer with each fault in a row.
struct alignas(64) Node {
  // What every look for a node reads comes first, in neighbouring lines of the cache.
  NodeState state = NodeState::kFailed;
  std::uint32_t slots = 1;  ///< That other coordinators leave; fewer than its offers for a while.
  std::uint32_t in_flight = 0;  ///< Queued or offered.
  // Moving averages over its tasks; 0 while unknown.
  double seconds_per_task = 0;
  double rows_per_task = 0;  ///< Of work.
  /// The one over the other, so that a tiny task, which is all overhead, counts next to nothing.
  double seconds_per_row = 0;
  double refusal_share = 0;  ///< Moving average over its offers, in [0, 1].
  TimePoint measured_at{};
  TimePoint aside_until{};            ///< After a fault.
  TimePoint busy_until{};             ///< After it had no room for a task, or kept refusing.
  std::optional<JobNumber> reserved;  ///< For one task of the job alone, until that is answered.
  std::optional<TaskKey> drained;     ///< Gets nothing else, so that this task can run alone.
  std::optional<std::uint32_t> view_index;  ///< Among the views of the nodes that serve.
  bool is_ready = false;                    ///< Has a slot for a task of its queue.
  bool is_free = false;  ///< Is alive, with a slot that nothing is in flight for.

  Address address;
  NodeSource source = NodeSource::kListed;
  bool removed = false;  ///< Taken out by hand: heartbeats do not bring it back.
  /// Of the process that was taken out; empty until it answers, if it never has.
  std::string removed_incarnation{};
  TimePoint removed_at{};             ///< When it was.
  std::optional<TimePoint> added_at;  ///< When a client last asked for the node by this name.
  bool gone = false;                  ///< Nobody listens there: the process last heard of ended.
  bool forgotten = false;             ///< No member any more; its id is not used again.
  /// The member that is the same process under another address, and has its tasks.
  std::optional<NodeId> first_name;
  NodeId origin = 0;     ///< The first of all members that were ever one process with it.
  bool foreign = false;  ///< Something else than a node answers at its address.
  NodeHello hello;
  TimePoint member_since{};
  std::optional<TimePoint> heard_at{};
  std::optional<TimePoint> sound_at{};  ///< When it was last heard of as one that works for us.
  std::chrono::milliseconds uptime{0};
  std::string trouble = "has not responded yet";  ///< Why it is not alive, for people.
  std::string last_fault;                         ///< Since its last good result, for people.
  std::deque<TaskKey> queue;  ///< Tasks that wait for a slot of it, all of one job.
  std::set<TaskId> offers;    ///< Offers out that have not been answered.
  std::uint32_t faults_in_a_row = 0;
  std::uint32_t busy_in_a_row = 0;
  std::uint32_t refusals_in_a_row = 0;
  bool works_for_others = false;  ///< It had no room for the last offer, for another coordinator.
  NodeTally tally;                ///< Over all jobs since the start.
  RecentWork recent_work;
  std::uint64_t copies = 0;
  std::uint64_t heartbeats_missed = 0;
  bool missed_since_heard = false;  ///< Some heartbeat was counted as missed.
  bool missed_in_advance = false;   ///< The one on its way was, for its node was silent too long.
  std::uint64_t false_suspicions = 0;

  /// Whether it answers, or may do so again any moment.
  [[nodiscard]] bool reachable() const {
    return state == NodeState::kAlive || state == NodeState::kSuspect;
  }
  /// Whether its last task went wrong or it keeps having no room, so that no job should rely on it.
  [[nodiscard]] bool is_in_doubt() const {
    return faults_in_a_row > 0 || busy_in_a_row > 1 || keeps_refusing();
  }
  /// More often than a load of 0.8 does in a thousand tasks.
  [[nodiscard]] bool keeps_refusing() const { return refusals_in_a_row >= kRefusalsPerPause; }

  static constexpr std::uint32_t kRefusalsPerPause = 32;
  [[nodiscard]] std::uint32_t open_slots() const { return reserved ? 1 : slots; }
  /// Whether its silence says that it fails: not once it was told to leave.
  [[nodiscard]] bool is_expected() const {
    return reachable() || (state == NodeState::kLeft && first_name && !removed);
  }
  /// Whether it takes no more tasks, and has some to finish.
  [[nodiscard]] bool is_finishing() const { return state == NodeState::kLeft && !offers.empty(); }
  /// Whether it takes no task at present, but may soon: it works for another coordinator, or has
  /// been away, or a member without a word, for less than `patience`.
  [[nodiscard]] bool may_be_back(Duration patience, TimePoint now) const {
    return state == NodeState::kAlive ? works_for_others && busy_until > now
                                      : !removed && !first_name && counts() &&
                                            now - sound_at.value_or(member_since) < patience;
  }
  /// Whether people are to hear of it as a node.
  [[nodiscard]] bool counts() const { return !forgotten && !foreign; }
  /// A node that leaves keeps what it has begun.
  [[nodiscard]] bool may_hold_leases() const { return state != NodeState::kFailed; }
};

/// The nodes by id, and what their heartbeats say of them. A process that answers by several
/// addresses is one node: the first that answers has its tasks, and another one once that does not
/// work. A single-threaded value: the time comes in as an argument.
class NodeRegistry {
 public:
  explicit NodeRegistry(const FailureDetection& detection = {}) : detection_(detection) {}

  /// Adds a node that has not answered yet.
  NodeId add(const Address& address,
             NodeSource source = NodeSource::kListed,
             TimePoint now = TimePoint{});
  /// The member at this address.
  [[nodiscard]] std::optional<NodeId> find(const Address& address) const;
  /// Ids given so far, and how many of them are members.
  [[nodiscard]] std::size_t size() const { return nodes_.size(); }
  [[nodiscard]] std::size_t members() const { return members_.size(); }
  [[nodiscard]] const Node& at(NodeId id) const { return nodes_.at(id); }

  /// Whether tasks may be given to the node: it answers, its kernel gives the same bits as ours,
  /// and it is neither set aside nor busy.
  [[nodiscard]] bool usable(NodeId id, TimePoint now) const;
  /// From when on the node, alive, may be given tasks.
  [[nodiscard]] TimePoint usable_from(NodeId id) const;
  /// When, after `now`, the next node that is alive may be given tasks again.
  [[nodiscard]] std::optional<TimePoint> next_usable(TimePoint now) const;
  [[nodiscard]] NodeView view(NodeId id, TimePoint now) const;
  /// Views of the usable nodes that are not drained but those in `refused`; without those in
  /// `failed` too, unless no other is left; and none but those in `only`, if it is given. No idle
  /// node is shown as faster than all were measured. Valid until the next call of anything.
  [[nodiscard]] const std::vector<NodeView>& views(const std::set<NodeId>& refused,
                                                   const std::vector<NodeId>& failed,
                                                   TimePoint now,
                                                   const std::set<NodeId>* only = nullptr) const;
  /// Those views for a policy; where no node is excluded, without a look at each.
  [[nodiscard]] Candidates candidates(const std::set<NodeId>& refused,
                                      const std::vector<NodeId>& failed,
                                      TimePoint now,
                                      const std::set<NodeId>* only) const;
  /// Whether some node that is alive, perhaps set aside, has a slot free.
  [[nodiscard]] bool has_free_slot() const { return !free_.empty(); }
  /// Nodes that answer, or may do so again any moment, also those set aside.
  [[nodiscard]] std::set<NodeId> alive() const;
  /// Those, and the ones that may be back: see Node::may_be_back().
  [[nodiscard]] std::set<NodeId> hoped_for(Duration patience, TimePoint now) const;
  /// How many these are if all names of one node count as one.
  [[nodiscard]] std::size_t count_nodes(const std::set<NodeId>& names) const;
  /// All members that were the same process when they last answered; this one among them.
  [[nodiscard]] std::set<NodeId> names_of(NodeId id) const;
  /// Whether people are to count the node by this name: one of all, if possible one that works.
  [[nodiscard]] bool is_counted_name(NodeId id) const;
  /// That one for each other name, as host:port. It may change with each start and each failure,
  /// so whatever was noted by name is told by these.
  [[nodiscard]] std::map<std::string, std::string> counted_names() const;
  /// Whether its process was taken out by another name, and nobody has asked for it by this since.
  [[nodiscard]] bool is_out_by_another_name(NodeId id) const;
  /// Whether an offer of a task of `job` has not been answered.
  [[nodiscard]] bool has_open_offers(const std::string& job) const;
  /// Nodes that have not answered an offer of a task of `job`, for people.
  [[nodiscard]] std::string nodes_not_acked(const std::string& job) const;
  /// Each node and why it takes no tasks, for people; `tallies` are those of the job that waits.
  [[nodiscard]] std::string in_words(const NodeTallies& tallies,
                                     const std::map<NodeId, std::string>& too_small = {}) const;

  /// The node answered.
  void up(NodeId id, const Heartbeat& beat, TimePoint now);
  /// Nobody listens at the node's address any more: it has failed, unless it had left.
  void down(NodeId id, const std::string& why);
  /// What answers at its address is no node, until up() or down() says other.
  void set_foreign(NodeId id) { nodes_.at(id).foreign = true; }
  /// The node did not answer, for whatever reason: it fails only if it stays silent.
  void missed(NodeId id, const std::string& why);
  /// Nobody could have heard the nodes for the last `gap`: it is no silence of theirs.
  void excuse_silence(Duration gap, TimePoint now);
  /// Nodes that have just failed for having been silent, and those that leave with tasks and have
  /// been silent for as long. Others become suspect, or are forgotten: the latter are added to
  /// `forgotten`.
  [[nodiscard]] std::vector<NodeId> judge_silence(TimePoint now, std::vector<NodeId>& forgotten);
  /// When judge_silence() may have something to say, at the earliest.
  [[nodiscard]] std::optional<TimePoint> next_judgement() const { return next_judgement_; }
  /// Takes the node out by hand, by this name alone, or takes that back. It stays a member at least
  /// until its process has ended: however long that was silent, it does not come back by itself.
  void remove(NodeId id, TimePoint now);
  void readmit(NodeId id, NodeSource source, TimePoint now);
  /// Notes which process answers at the node's address, or did before a restart; none if empty.
  void set_incarnation(NodeId id, const std::string& incarnation);
  /// A client asks for the node by this name.
  void want(NodeId id, TimePoint now) { nodes_.at(id).added_at = now; }

  /// A task on the node failed by the node's fault: set it aside, 100 ms doubling up to 5 s. Faults
  /// of a node that is aside already are one incident with the fault that set it aside.
  void fault(NodeId id, const std::string& why, TimePoint now);
  /// As fault(), where the task may be to blame instead: the time is doubled only as often as this
  /// very task has `failed_before` on the node, for other jobs wait for the node.
  void doubt(NodeId id, const std::string& why, std::uint32_t failed_before, TimePoint now);
  /// The node has no room: nothing goes to it before `until`.
  void busy(NodeId id, TimePoint until);
  void set_works_for_others(NodeId id, bool does) { nodes_.at(id).works_for_others = does; }
  /// One that keeps refusing gets pauses, or it would be asked for each of thousands of tasks.
  void refused(NodeId id, TimePoint now);
  void accepted(NodeId id);
  /// An offer ended in a fault of the node.
  void failed(NodeId id) { ++nodes_.at(id).tally.failed; }
  /// A result came, `taken` after the offer of a task of `work`: rows, if all jobs are alike.
  void finished(NodeId id, Duration taken, double work, TimePoint now);

  /// The task waits for a slot of the node, in the order of the shards: a prediction job can save
  /// nothing behind a batch that is missing.
  void enqueue(NodeId id, const TaskKey& task);
  /// It waits there no longer.
  void withdraw(NodeId id, const TaskKey& task);
  /// A node whose queue has a task for which it has a slot.
  [[nodiscard]] std::optional<NodeId> ready() const;
  /// The next task of a ready() node, taken out of its queue.
  [[nodiscard]] TaskKey dequeue(NodeId id);
  /// The whole queue, taken out of the node.
  [[nodiscard]] std::vector<TaskKey> take_queue(NodeId id);
  /// Takes the tasks of the job out of all queues.
  void drop_queued(JobNumber job);
  /// The node, which has no task, has one slot until the next one of the job has been answered.
  void reserve(NodeId id, JobNumber job);
  /// The node gets no task, until it is reserved or undrained; its queue must be empty.
  void drain(NodeId id, const TaskKey& task);
  void undrain(NodeId id);
  /// Nodes that are drained.
  [[nodiscard]] const std::set<NodeId>& draining() const { return draining_; }
  /// The offer occupies a slot until it is answered, exactly once.
  void offer(NodeId id, const TaskId& task);
  void answered(NodeId id, const TaskId& task);
  /// A slot was used for the job, `seconds` long until `now`.
  void worked(NodeId id, JobNumber job, double seconds, TimePoint now) {
    nodes_.at(id).recent_work.add(job, seconds, now);
  }
  void copied(NodeId id) { ++nodes_.at(id).copies; }

 private:
  /// What the speeds of idle nodes follow from.
  struct Fading {
    TimePoint at{};
    double least = 0;  ///< Seconds per row of the fastest node; 0 while none was measured.
  };

  static void count_missed(Node& node);
  [[nodiscard]] std::optional<NodeId> first_name_of(NodeId id) const;
  [[nodiscard]] NodeId counted_among(const std::set<NodeId>& names) const;
  /// Says of a node why it does without tasks while it has another name.
  [[nodiscard]] std::string other_name_in_words(const Node& node) const;
  /// Keeps the counts and sets that follow from the node; to be called after every change of it.
  void refresh(NodeId id);
  /// The part of that which keeps `serving_`.
  void refresh_view(NodeId id);
  void keep_least_per_slot(const Node& changed);
  /// views() where no node is excluded, without a look at each.
  [[nodiscard]] const std::vector<NodeView>& serving_views(TimePoint now) const;
  void expect_judgement(TimePoint at);

  FailureDetection detection_;
  std::vector<Node> nodes_;
  std::map<Address, NodeId> members_;
  std::map<std::string, std::set<NodeId>> processes_;  // members by the incarnation they last told
  std::set<NodeId> ready_;
  std::set<NodeId> draining_;
  std::set<NodeId> free_;
  std::optional<TimePoint> next_judgement_;
  TimePoint all_usable_from_{};  // no node is aside or busy from then on
  mutable std::vector<NodeView> views_;
  mutable std::vector<NodeView> serving_;  // of the nodes that are alive and not drained, by id
  std::size_t serving_idle_ = 0;           // of those: with nothing in flight
  double least_per_slot_ = 0;              // of those, as in Candidates; perhaps too low
  std::size_t changes_ = 0;                // of those, since that was exact
  mutable std::optional<Fading> fading_;   // by which the speeds of the idle ones are shown
};

}  // namespace gradmill::coordinator
