// A session with each node that is a member.
#pragma once

#include <chrono>
#include <memory>
#include <vector>

#include "coordinator/service/node_listener.h"
#include "coordinator/service/node_session.h"
#include "coordinator/service/shared_scheduler.h"

namespace gradmill::coordinator {

/// Starts and ends the sessions, and tells a listener how their nodes stand. All but
/// link_factory(), tell_of_nodes() and stop() needs the scheduler's lock.
class NodeSessions {
 public:
  /// `scheduler` and `events` must outlive it.
  NodeSessions(SharedScheduler& scheduler,
               NodeEvents& events,
               NodeLinkFactory make_link,
               std::chrono::milliseconds heartbeat_interval);

  /// Null while the node is not watched, and once it is forgotten.
  [[nodiscard]] NodeSession* of(NodeId node) const { return sessions_[node].get(); }
  /// A connection of its own, for a question to whoever is there.
  [[nodiscard]] const NodeLinkFactory& link_factory() const { return make_link_; }
  [[nodiscard]] std::chrono::milliseconds heartbeat_interval() const { return heartbeat_interval_; }

  /// Without a thread or a descriptor for it, watch_again() does so later.
  void watch(const WatchNode& action);
  void watch_again(TimePoint now);
  /// Its session is left to stop_retired().
  void unwatch(const UnwatchNode& action);
  /// Lets go of the lock meanwhile.
  void stop_retired(std::unique_lock<std::mutex>& lock);
  /// Joins the threads of all, once the scheduler is stopping and its clock has ended.
  void stop();

  /// Before any node is watched. `listener` must live until stop().
  void tell_of_nodes(NodeListener& listener) { listener_ = &listener; }
  /// Tells the listener of a node.
  void tell_of_node(NodeId id);
  /// Tells it of all that have another state than it knows, and how many may serve.
  void tell_of_changed_nodes();

 private:
  SharedScheduler& scheduler_;
  NodeEvents& events_;
  const NodeLinkFactory make_link_;
  const std::chrono::milliseconds heartbeat_interval_;
  std::vector<std::unique_ptr<NodeSession>> sessions_;  // by NodeId
  std::vector<std::unique_ptr<NodeSession>> retired_;   // to be stopped
  std::vector<WatchNode> unwatched_;                    // for want of threads or descriptors
  TimePoint watch_again_{};                             // when to try them again
  NodeListener* listener_ = nullptr;
  std::vector<NodeState> told_;  // by NodeId: what the listener knows
};

}  // namespace gradmill::coordinator
