#include "compute_node/worker/cluster_fence.h"

#include <fmt/format.h>

#include "base/error.h"
#include "job/planted.h"

namespace gradmill::node {

bool ClusterFence::admit(const Fence& fence, TimePoint now) {
  const bool is_same_cluster = current_ && current_->coordinator == fence.coordinator;
  if (is_active(now) && !is_same_cluster) {
    throw Error(ErrorCode::kNotAllowed,
                "serves another cluster; stop that cluster's coordinator or start another node");
  }
  if (is_active(now) && fence.epoch < current_->epoch && !planted("stale-epoch-accepted")) {
    throw Error(ErrorCode::kNotAllowed,
                fmt::format("serves a newer instance of this coordinator (epoch {}, not {}); stop "
                            "one of the two instances",
                            current_->epoch,
                            fence.epoch));
  }
  const bool takes_over = !is_same_cluster || fence.epoch != current_->epoch;
  current_ = fence;
  heard_at_ = now;
  return takes_over;
}

bool ClusterFence::is_active(TimePoint now) const { return current_ && now - heard_at_ < kTimeout; }

TimePoint ClusterFence::last_heard(const std::string& cluster) const {
  return current_ && current_->coordinator == cluster ? heard_at_ : TimePoint{};
}

}  // namespace gradmill::node
