// Decides when a node asks which coordinator to join.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/error.h"
#include "base/event_log.h"
#include "protocol/node_status.h"

namespace gradmill::node {

/// Tries the coordinators in round-robin order until one accepts the node, and starts over when its
/// heartbeats stop. A pure state machine that returns one log event per change. Not thread-safe.
class JoinPlan {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  /// What to do next.
  struct Step {
    std::optional<std::size_t> announce{};  ///< The coordinator to call now.
    TimePoint until{};                      ///< Otherwise, when to call next() again.
    std::optional<LogEvent> news{};
  };

  /// `coordinators` must not be empty. `self` is the advertised address.
  JoinPlan(std::vector<Address> coordinators, Address self);

  /// Returns the id of the cluster that accepted the node, or an empty string.
  [[nodiscard]] const std::string& acknowledged_by() const { return acknowledged_by_; }

  /// `heard` is the time of the last request from acknowledged_by().
  [[nodiscard]] Step next(TimePoint now, TimePoint heard);
  /// Records the response to an announcement.
  [[nodiscard]] std::optional<LogEvent> responded(const JoinResult& result, TimePoint now);
  /// Records a failed announcement.
  [[nodiscard]] std::optional<LogEvent> failed(const Error& error, TimePoint now);

 private:
  /// The last logged state of a coordinator.
  enum class Logged { kNothing, kUnreachable, kRefused, kUnheard, kJoined, kQuiet };
  struct Coordinator {
    Address address;
    Logged logged = Logged::kNothing;
    TimePoint not_before{};  // Set after a refusal.
  };

  void select_next(TimePoint earliest);
  void refused(TimePoint now);
  [[nodiscard]] std::optional<LogEvent> log_once(Logged what, LogEvent event);

  std::vector<Coordinator> coordinators_;
  const Address self_;
  std::size_t current_ = 0;  // Indexes coordinators_.
  std::chrono::milliseconds backoff_;
  TimePoint next_attempt_{};
  std::string acknowledged_by_;
  TimePoint announced_{};
  TimePoint acknowledged_{};
  std::chrono::milliseconds quiet_after_{};
};

}  // namespace gradmill::node
