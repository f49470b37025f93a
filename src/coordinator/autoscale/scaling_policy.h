// Decides how many nodes the cluster needs, without a clock, threads or I/O.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>

#include "base/time.h"

namespace gradmill::coordinator {

struct ScalingRule {
  std::uint32_t min_nodes = 0;
  std::uint32_t max_nodes = 1;   ///< At least `min_nodes`.
  std::uint32_t node_slots = 1;  ///< The slots of each node; positive.
  Duration scale_down_after = std::chrono::minutes(5);
};

/// Asks for the most nodes that were needed at any time in the last `scale_down_after`. The cluster
/// thus grows at once and shrinks only by idle capacity. This hysteresis is the stabilization
/// window of the Kubernetes Horizontal Pod Autoscaler. Not thread-safe.
class ScalingPolicy {
 public:
  /// `existing_nodes` count as needed at `now`, so that a new leader does not release them at once.
  ScalingPolicy(const ScalingRule& rule, std::uint32_t existing_nodes, TimePoint now);

  /// Records a sample of the demand and returns the number of nodes. `now` never decreases.
  [[nodiscard]] std::uint32_t decide(std::uint64_t demanded_slots, TimePoint now);

 private:
  void record(std::uint64_t nodes, TimePoint now);

  ScalingRule rule_;
  std::map<std::uint32_t, TimePoint> last_needed_;  // By number of nodes.
};

}  // namespace gradmill::coordinator
