// Lease-based leader election among the coordinators that share a database.
#pragma once

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>

#include "coordinator/store/store.h"

namespace gradmill::coordinator {

/// Competes for the store's lease on a background thread, and renews the lease after winning.
///
/// The store fences every write, so durable state never depends on this class or on clocks. The
/// local expiry time only keeps a partitioned or suspended leader from serving stale reads.
/// Only one thread may call start() and resign(); the other methods are thread-safe.
class LeaderElection {
 public:
  /// The states, in the only order in which they occur. A process leads at most once.
  enum class State { kStandby, kElected, kDeposed };

  LeaderElection() = default;
  LeaderElection(const LeaderElection&) = delete;
  LeaderElection& operator=(const LeaderElection&) = delete;
  ~LeaderElection();

  /// Makes the first attempt to acquire the lease, then continues in the background. While this
  /// coordinator leads, standbys refer their callers to `address`.
  void start(std::shared_ptr<Store> store, std::string address);
  /// Stops competing, and releases the lease if it is held and the database is reachable.
  void resign();

  [[nodiscard]] State state() const;
  /// Returns whether this coordinator was elected and its lease is unexpired by the local clock.
  [[nodiscard]] bool holds_lease() const;
  /// Returns the address of the leader if it is known to be another coordinator, or else "".
  [[nodiscard]] std::string other_leader() const;

 private:
  using Clock = std::chrono::steady_clock;

  void run(const std::stop_token& stop);
  /// Acquires or renews the lease once, and logs when the database fails or recovers.
  void attempt();
  void acquire();
  void renew();

  std::shared_ptr<Store> store_;
  std::string address_;
  bool is_failing_ = false;  // Whether the last attempt threw an exception.

  mutable std::mutex mutex_;  // Guards the next three members.
  State state_ = State::kStandby;
  Clock::time_point expiry_;
  std::string other_leader_;

  std::condition_variable_any timer_;
  std::jthread thread_;
};

}  // namespace gradmill::coordinator
