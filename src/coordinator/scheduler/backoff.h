// Exponential backoff from the nodes that reject a job's tasks (rule 6).
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <random>
#include <vector>

#include "coordinator/scheduler/action.h"
#include "coordinator/scheduler/deadline.h"

namespace gradmill::coordinator::sched {

/// The nodes that a job skips for now. Keeping them per job, not per task, spares a loaded node
/// from refusing each of a thousand batches.
class Backoff {
 public:
  struct Rejection {
    NodeId node = 0;
    AttemptStatus status = AttemptStatus::kRefused;
  };

  /// Skips a node until retry_at(), which is 50 ms to 1 s away, including up to 50 % of jitter.
  void reject(Rejection rejection, TimePoint now, std::mt19937_64& random) {
    if (find(rejection.node) == nullptr) {
      rejections_.push_back(rejection);
    }
    const auto jitter_percent = static_cast<Duration::rep>(random() % 51);
    retry_at_ = now + delay_ + delay_ * jitter_percent / 100;
  }

  /// Readmits all nodes and doubles the next delay.
  void expire() {
    rejections_.clear();
    delay_ = std::min(2 * delay_, kLongestDelay);
  }

  /// Resets the delay after a node has accepted a task, and readmits the nodes skipped longest.
  void accept() {
    delay_ = kFirstDelay;
    rejections_.erase(
        rejections_.begin(),
        rejections_.begin() + std::min(std::ssize(rejections_), kRetriesPerAcceptance));
  }

  /// Returns why a node is skipped, or null.
  [[nodiscard]] const Rejection* find(NodeId node) const {
    const auto found = std::ranges::find(rejections_, node, &Rejection::node);
    return found == rejections_.end() ? nullptr : &*found;
  }

  /// Returns when expire() is due.
  [[nodiscard]] TimePoint retry_at() const { return rejections_.empty() ? kNever : retry_at_; }

 private:
  static constexpr Duration kFirstDelay = std::chrono::milliseconds(50);
  static constexpr Duration kLongestDelay = std::chrono::milliseconds(666);
  static constexpr std::ptrdiff_t kRetriesPerAcceptance =
      8;  // Bounds the calls in a large cluster.

  std::vector<Rejection> rejections_;  // Oldest first.
  Duration delay_ = kFirstDelay;
  TimePoint retry_at_{};
};

}  // namespace gradmill::coordinator::sched
