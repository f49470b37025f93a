// Cluster membership, failure detection and circuit breakers (rule 10).
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/scheduler/deadline.h"
#include "coordinator/scheduler/estimators.h"
#include "coordinator/scheduler/outbox.h"
#include "coordinator/scheduler/scheduler_options.h"
#include "coordinator/scheduler/views.h"

namespace gradmill::coordinator::sched {

/// A node, with the state that is private to the scheduler.
struct TrackedNode : Node {
  std::string removed_incarnation;  ///< The process that a user removed; empty until it is known.
  TimePoint removed_at{};
  std::optional<TimePoint> added_at;  ///< When a user last added this address.
  bool gone = false;                  ///< Nothing listens at its address.
  bool silence_counted = false;       ///< `heartbeats_missed` includes the current silence.
  double refusal_share = 0;           ///< See NodeView.
  RecentUsage recent_usage;

  [[nodiscard]] bool is_reachable() const {
    return state == NodeState::kAlive || state == NodeState::kSuspect;
  }
  [[nodiscard]] std::uint32_t slots() const { return std::max(1U, hello.slots); }
  [[nodiscard]] std::uint32_t idle_slots() const {
    return slots() - std::min(slots(), static_cast<std::uint32_t>(attempts.size()));
  }
  /// Returns whether the circuit breaker is closed, or is half-open without a probe in flight.
  [[nodiscard]] bool breaker_admits(TimePoint now) const;
};

/// Tracks the nodes, and saves, logs and announces their changes. If a process responds at several
/// addresses, only one of those nodes is alive. References to nodes stay valid.
class NodeTable {
 public:
  NodeTable(const FailureDetection& detection, Outbox& outbox)
      : detection_(detection), outbox_(outbox) {}

  // These correspond to the events of Scheduler.
  void restore(const StoredNode& stored, TimePoint now);
  void add(const Address& address, NodeSource source, TimePoint now);
  void announce(const Address& address, const std::string& incarnation, TimePoint now);
  void remove(const TrackedNode& node, TimePoint now);
  void heartbeat(TrackedNode& node, const Heartbeat& beat, TimePoint now);
  static void heartbeat_missed(TrackedNode& node, const std::string& why);
  void mark_gone(TrackedNode& node, const std::string& why, bool foreign);
  void extend_timeouts(Duration gap, TimePoint now);

  /// Suspects, fails and forgets silent nodes. Returns those whose attempts must be abandoned.
  [[nodiscard]] std::vector<NodeId> detect_failures(TimePoint now);
  /// Returns when detect_failures() is due.
  [[nodiscard]] TimePoint next_detection() const { return next_detection_; }

  /// Opens the breaker for 100 ms, doubling up to 5 s. Faults while it is open do not extend that.
  void open_breaker(TrackedNode& node, const std::string& fault, TimePoint now);
  void close_breaker(TrackedNode& node);

  [[nodiscard]] TrackedNode& at(NodeId id) { return *nodes_.at(id); }
  [[nodiscard]] const TrackedNode& at(NodeId id) const { return *nodes_.at(id); }
  /// Returns the current node with this id or address, or null.
  [[nodiscard]] TrackedNode* find(NodeId id);
  [[nodiscard]] TrackedNode* find(const Address& address);
  /// Returns the current nodes, in order of id.
  [[nodiscard]] const std::vector<TrackedNode*>& current() const { return current_; }
  /// Lists each node process under one address, and adds zeros for unused nodes.
  [[nodiscard]] NodeTallies merge_tallies(NodeTallies tallies) const;
  /// Returns whether any node has changed since the previous call.
  [[nodiscard]] bool take_changed() { return std::exchange(changed_, false); }

 private:
  TrackedNode& insert(const Address& address, NodeSource source, TimePoint now);
  TrackedNode& admit(const Address& address, NodeSource source, TimePoint now);
  void readmit(TrackedNode& node, NodeSource source, TimePoint now);
  void take_out(TrackedNode& node, TimePoint now);
  void forget(TrackedNode& node);
  /// Returns the nodes with the same process as `node`, including it.
  [[nodiscard]] std::vector<TrackedNode*> same_process(const TrackedNode& node) const;
  void propagate_removal(const TrackedNode& node);
  void classify(TrackedNode& node, bool leaving) const;
  /// If the result is false, schedules a detection for the time when it may become true.
  [[nodiscard]] bool is_silent_for(const TrackedNode& node, Duration timeout, TimePoint now);
  void notify(const TrackedNode& node);
  void log(const TrackedNode& node, const std::string& event, const std::string& message);
  void report_state(const TrackedNode& node);

  FailureDetection detection_;
  Outbox& outbox_;
  std::vector<std::unique_ptr<TrackedNode>> nodes_;  // By id, including forgotten nodes.
  std::vector<TrackedNode*> current_;
  std::map<Address, TrackedNode*> by_address_;
  TimePoint next_detection_ = kNever;
  bool changed_ = false;
};

}  // namespace gradmill::coordinator::sched
