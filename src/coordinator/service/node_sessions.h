// The sessions of the cluster's nodes.
#pragma once

#include <chrono>
#include <memory>
#include <vector>

#include "coordinator/service/node_session.h"
#include "coordinator/service/shared_scheduler.h"

namespace gradmill::coordinator {

/// Starts and stops sessions. All methods except link_factory() and stop() require the scheduler's
/// lock.
class NodeSessions {
 public:
  /// `scheduler` and `events` must outlive it.
  NodeSessions(SharedScheduler& scheduler,
               NodeEvents& events,
               NodeLinkFactory make_link,
               std::chrono::milliseconds heartbeat_interval);

  /// Returns a node's session, or null if it has not started or the node is forgotten.
  [[nodiscard]] NodeSession* of(NodeId node) const { return sessions_[node].get(); }
  /// Creates links outside any session.
  [[nodiscard]] const NodeLinkFactory& link_factory() const { return make_link_; }
  [[nodiscard]] std::chrono::milliseconds heartbeat_interval() const { return heartbeat_interval_; }

  /// Starts a session. If the process lacks the resources, watch_again() retries later.
  void watch(const WatchNode& action);
  void watch_again(TimePoint now);
  /// Retires a session, for stop_retired() to stop.
  void unwatch(const UnwatchNode& action);
  /// Stops the retired sessions, releasing the lock while it waits.
  void stop_retired(std::unique_lock<std::mutex>& lock);
  /// Stops all sessions. The scheduler must be stopping and its clock thread must have ended.
  void stop();

 private:
  SharedScheduler& scheduler_;
  NodeEvents& events_;
  const NodeLinkFactory make_link_;
  const std::chrono::milliseconds heartbeat_interval_;
  std::vector<std::unique_ptr<NodeSession>> sessions_;  // Indexed by NodeId.
  std::vector<std::unique_ptr<NodeSession>> retired_;
  std::vector<WatchNode> unwatched_;  // Sessions that failed to start.
  TimePoint watch_again_{};           // When to retry them.
};

}  // namespace gradmill::coordinator
