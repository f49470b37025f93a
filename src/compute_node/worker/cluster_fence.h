// Decides which coordinator a node serves.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/time.h"
#include "protocol/task.h"

namespace gradmill::node {

/// Binds a node to one epoch of one cluster. Not thread-safe.
///
/// A higher epoch of that cluster takes over at once. Any other coordinator takes over only once
/// the current one has been silent for kTimeout. That includes a lower epoch, which is what a
/// cluster restored from a backup has.
class ClusterFence {
 public:
  /// Longer than a few heartbeats, and shorter than the default capacity timeout of a job.
  static constexpr std::chrono::seconds kTimeout{3};

  /// Records a request and returns whether its sender has just taken over. Throws
  /// Error(kNotAllowed) if the node does not serve the sender.
  [[nodiscard]] bool admit(const Fence& fence, TimePoint now);
  /// Returns whether a request was admitted within the last kTimeout.
  [[nodiscard]] bool is_active(TimePoint now) const;
  /// Returns the time of a cluster's last request, or TimePoint{} if the node does not serve it.
  [[nodiscard]] TimePoint last_heard(const std::string& cluster) const;

 private:
  std::optional<Fence> current_;
  TimePoint heard_at_{};
};

}  // namespace gradmill::node
