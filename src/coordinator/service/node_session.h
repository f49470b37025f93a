// The coordinator's side of one node: a heartbeat thread, and a thread for each training slot.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include "coordinator/core/policy/policy.h"
#include "coordinator/ports/node_link.h"
#include "coordinator/service/task_run.h"

namespace gradmill::coordinator {

/// Who hears of nodes and tasks. Thread-safe; called without a lock held.
class NodeEvents {
 public:
  virtual ~NodeEvents() = default;
  virtual void heartbeat(NodeId node, const Heartbeat& beat) = 0;
  virtual void heartbeat_missed(NodeId node, const std::string& why) = 0;
  /// Nobody listens at the node's address, as it took so long to find out.
  virtual void node_gone(NodeId node, const std::string& why, Duration took) = 0;
  /// As node_gone(), since something else does: see NoNode.
  virtual void found_no_node(NodeId node, const std::string& what, Duration took) = 0;
  virtual void task_taken(const TaskId& task) = 0;
  virtual void task_accepted(const TaskId& task) = 0;
  /// Moves a weight update into the cache, where it waits for the rest of its round.
  virtual void keep(TaskResult& result) = 0;
  virtual void task_ended(NodeId node, const TaskId& task, TaskOutcome outcome) = 0;
  [[nodiscard]] virtual std::vector<std::string> live_jobs() = 0;
  /// Loads one of a job's shards. Throws Error(kUnavailable) during an outage of the store. After
  /// any other Error, the job has been failed or the coordinator is stopping.
  [[nodiscard]] virtual Blob load_input(const std::string& job, const BlobRef& ref) = 0;
};

/// Watches one node and runs offers on it. Heartbeats have a connection and a thread of their own,
/// so a slow transfer cannot look like a dead node. Thread-safe; owns its threads until stop().
class NodeSession {
 public:
  /// `interval` is the time from one heartbeat to the next.
  NodeSession(NodeId node,
              Address address,
              std::chrono::milliseconds interval,
              NodeLinkFactory make_link,
              NodeEvents& events);
  NodeSession(const NodeSession&) = delete;
  NodeSession& operator=(const NodeSession&) = delete;
  ~NodeSession();

  void start();
  /// Hands over an offer; exactly one task_ended follows, from another thread.
  void offer(TaskOffer offer);
  /// The result of this offer is no longer wanted.
  void cancel(const TaskId& task);
  /// Makes calls about tasks that are under way fail at once, as if their offers were cancelled;
  /// later ones go over new connections.
  void end_calls();
  /// What went over all connections to the node so far.
  [[nodiscard]] LinkBytes bytes();
  /// Ends all calls and threads. Offers still here are dropped without an event.
  void stop();

 private:
  /// One training slot: a thread and its connection, which it alone replaces, with the lock.
  struct Slot {
    std::unique_ptr<NodeLink> link;
    bool cut = false;  // The link is interrupted or distrusted, which it is for good.
    bool is_calling = false;
    std::thread thread;
  };

  void watch();
  /// One heartbeat; whether the node answered.
  bool beat();
  void work(Slot& slot);
  [[nodiscard]] std::optional<TaskOffer> next_offer();
  /// Gives the slot a new connection if its last one was cut.
  void renew(Slot& slot);
  /// What broke one connection may have left the others silent, and each would take its deadline to
  /// show it. With the lock.
  void distrust_idle_links();
  /// Ends a task that is astray if `next` would else find no slot on the node. The others may be
  /// offered again, and then go on where they are.
  void make_room(NodeLink& link, const TaskId& next);
  /// Ends the oldest of unwanted_astray(), if there is one. Gives up the lock for the call.
  void end_one_astray(NodeLink& link, std::unique_lock<std::mutex> lock);
  /// Those that are astray and not offered again. With the lock.
  [[nodiscard]] std::vector<TaskId> unwanted_astray() const;
  [[nodiscard]] TaskOutcome run(Slot& slot, const TaskOffer& offer);
  void open_slots(std::uint32_t slots);

  const NodeId node_;
  const Address address_;
  const std::chrono::milliseconds interval_;
  const NodeLinkFactory make_link_;
  NodeEvents& events_;
  SentBlobs sent_;
  std::string incarnation_;  // of the last answer; the watcher's alone
  std::unique_ptr<NodeLink> heartbeats_;
  std::thread watcher_;

  std::mutex mutex_;
  std::condition_variable offered_;  // for the slots
  std::condition_variable watched_;  // for the watcher
  bool stopping_ = false;            // guarded by mutex_, as all below
  bool check_now_ = false;           // a call failed: do not wait for the next beat
  std::deque<TaskOffer> offers_;
  std::set<TaskId> wanted_;     // offers taken or waiting that nobody has cancelled
  std::vector<TaskId> astray_;  // calls were lost, and the node may still be at them; oldest first
  std::deque<Slot> slots_;
  LinkBytes past_bytes_;  // of links that were replaced
};

}  // namespace gradmill::coordinator
