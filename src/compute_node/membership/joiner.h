// Keeps the node registered with its cluster.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/address.h"
#include "compute_node/membership/join_link.h"
#include "compute_node/membership/join_plan.h"

namespace gradmill::node {

/// Runs a JoinPlan on its own thread. Thread-safe.
class Joiner {
 public:
  /// Returns the time of the last request from the cluster with this id. Thread-safe.
  using LastHeard = std::function<JoinPlan::TimePoint(const std::string&)>;

  /// With `stops_if_rejected`, Error(kNotAllowed) from a coordinator ends the attempts to join.
  Joiner(const std::vector<Address>& coordinators,
         Announcement announcement,
         const JoinLinkFactory& make_link,
         LastHeard last_heard,
         bool stops_if_rejected = false);
  Joiner(const Joiner&) = delete;
  Joiner& operator=(const Joiner&) = delete;
  ~Joiner();

  /// Stops the thread and returns whether it ended within `wait`. It may not, because a DNS lookup
  /// cannot be interrupted.
  [[nodiscard]] bool stop(std::chrono::milliseconds wait);

  /// Throws the error that ended the attempts to join, if there is one.
  void throw_if_rejected();

 private:
  void run();
  void announce(std::unique_lock<std::mutex>& lock, std::size_t coordinator);

  const Announcement announcement_;
  const LastHeard last_heard_;
  const bool stops_if_rejected_;
  std::vector<std::unique_ptr<JoinLink>> links_;  // One per coordinator.

  std::mutex mutex_;
  std::condition_variable changed_;
  bool stopping_ = false;  // Guarded by mutex_, like the members below.
  bool ended_ = false;
  std::optional<Error> rejection_;
  JoinPlan plan_;
  std::thread thread_;
};

}  // namespace gradmill::node
