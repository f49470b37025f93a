// The coordinator's threads and connections for one node.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>

#include "coordinator/ports/node_events.h"
#include "coordinator/ports/node_link.h"
#include "coordinator/service/task_run.h"

namespace gradmill::coordinator {

/// Monitors a node and runs attempts on it, with one thread and connection per slot. Heartbeats
/// have their own, so that a slow transfer does not look like a failure. Thread-safe.
class NodeSession {
 public:
  /// `interval` is the time between heartbeats. `events` must outlive the session.
  NodeSession(NodeId node,
              Address address,
              std::chrono::milliseconds interval,
              NodeLinkFactory make_link,
              NodeEvents& events);
  NodeSession(const NodeSession&) = delete;
  NodeSession& operator=(const NodeSession&) = delete;
  ~NodeSession();

  void start();
  /// Interrupts all calls and joins the threads. Unfinished attempts are not reported.
  void stop();

  /// Queues an attempt. Exactly one NodeEvents::attempt_ended() follows, on another thread.
  void start_attempt(StartAttempt attempt);
  /// Asks an attempt to end with a checkpoint, at its next poll.
  void yield(const TaskId& task);
  /// Cancels an attempt, at its next poll.
  void cancel(const TaskId& task);
  /// Ends the attempts in progress at once, as cancelled. Later attempts use new connections.
  void abort_calls();

  /// Returns the total traffic of the session.
  [[nodiscard]] LinkBytes bytes();
  /// Returns the traffic in both directions, averaged over a recent window of at least a second.
  [[nodiscard]] double bytes_per_second();

  /// See NodeStatus::relay_reason in the IDL.
  [[nodiscard]] std::string relay_reason();

 private:
  struct Slot {
    std::unique_ptr<NodeLink> link;  // Replaced only by `thread`, under the lock.
    bool needs_new_link = false;
    bool is_busy = false;
    std::thread thread;
  };

  void run_heartbeats();
  /// Sends a heartbeat and reports the outcome. Returns whether the node responded.
  bool send_heartbeat();
  void update_traffic_rate(TimePoint now);
  /// Adapts to a new process at the node's address.
  void start_incarnation(const NodeHello& hello);

  void run_slot(Slot& slot);
  /// Waits for an attempt. Returns nullopt once the session is stopping.
  [[nodiscard]] std::optional<StartAttempt> next_attempt();
  [[nodiscard]] AttemptIntent intent_of(const TaskId& task);
  [[nodiscard]] AttemptOutcome execute(Slot& slot, const StartAttempt& attempt);
  /// Marks the slot as busy and returns its link, after replacing an unusable one.
  [[nodiscard]] NodeLink& acquire_link(Slot& slot);
  /// Frees the node's slots of attempts that the coordinator has lost track of.
  void cancel_orphans(NodeLink& link);
  /// Whatever broke one connection may have left the others silently dead, and finding that out
  /// would cost a timeout each. Requires the lock.
  void discard_idle_links();

  const NodeId node_;
  const Address address_;
  const std::chrono::milliseconds interval_;
  const NodeLinkFactory make_link_;
  NodeEvents& events_;
  UploadTracker uploads_;
  NodeAccess access_{DirectAccess(address_.text()), DirectAccess(address_.text())};
  const std::unique_ptr<NodeLink> heartbeat_link_;
  std::thread heartbeat_thread_;

  // Used only by the heartbeat thread.
  std::string incarnation_;
  bool is_leaving_ = false;
  TimePoint window_start_ = TimePoint::clock::now();
  std::uint64_t bytes_at_window_start_ = 0;

  std::mutex mutex_;  // Guards the members below.
  std::condition_variable queued_;
  std::condition_variable heartbeat_due_;
  bool stopping_ = false;
  bool probe_now_ = false;
  std::deque<StartAttempt> queue_;
  std::map<TaskId, AttemptIntent> intents_;  // Of queued and running attempts, unless cancelled.
  std::set<TaskId> orphans_;
  std::deque<Slot> slots_;
  LinkBytes replaced_link_bytes_;
  double bytes_per_second_ = 0;
};

}  // namespace gradmill::coordinator
