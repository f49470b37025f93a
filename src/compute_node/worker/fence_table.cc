#include "compute_node/worker/fence_table.h"

#include <algorithm>

#include "base/error.h"

namespace gradmill::node {
namespace {

// Coordinators remembered. A new one takes the place of the one not heard of for longest, but not
// of one that is still there: that would lose its tasks, and its fence.
constexpr std::size_t kCoordinatorsMax = 256;
constexpr std::chrono::minutes kSilence{1};
// A start that was not heard of for this long is over. Several heartbeats, and less than the time
// after which a coordinator whom no node obeys gives up its jobs.
constexpr std::chrono::seconds kOver{3};

}  // namespace

void FenceTable::admit(const Fence& fence, TimePoint now) {
  const auto known = entries_.find(fence.coordinator);
  if (known != entries_.end() && fence.epoch < known->second.epoch &&
      now - known->second.heard < kOver) {
    throw Error(ErrorCode::kNotAllowed,
                "serves a newer instance of this coordinator (epoch " +
                    std::to_string(known->second.epoch) + ", not " + std::to_string(fence.epoch) +
                    "); stop one of the two instances");
  }
  if (known == entries_.end() && entries_.size() >= kCoordinatorsMax) {
    const auto oldest = std::min_element(entries_.begin(), entries_.end(), [](auto& a, auto& b) {
      return a.second.heard < b.second.heard;
    });
    if (now - oldest->second.heard < kSilence) {
      throw Error(ErrorCode::kUnavailable,
                  "the node already serves the maximum of " + std::to_string(entries_.size()) +
                      " coordinators");
    }
    entries_.erase(oldest);
  }
  Entry& entry = entries_[fence.coordinator];
  entry = {fence.epoch, now, entry.told && entry.epoch == fence.epoch};
}

TimePoint FenceTable::last_heard(const std::string& coordinator) const {
  const auto found = entries_.find(coordinator);
  return found == entries_.end() ? TimePoint{} : found->second.heard;
}

bool FenceTable::is_over(const Fence& fence) const {
  const auto found = entries_.find(fence.coordinator);
  return found != entries_.end() && found->second.epoch != fence.epoch;
}

bool FenceTable::all_told(TimePoint since) const {
  return std::all_of(entries_.begin(), entries_.end(), [&](const auto& entry) {
    return entry.second.told || entry.second.heard < since;
  });
}

}  // namespace gradmill::node
