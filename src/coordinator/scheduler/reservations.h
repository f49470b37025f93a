// The unexpired leases of slots whose tasks have ended (rule 4).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/time.h"
#include "coordinator/scheduler/policy/policy.h"

namespace gradmill::coordinator::sched {

/// The idle slots that are reserved for one job.
class Reservations {
 public:
  void add(NodeId node, TimePoint expiry) { slots_.emplace(node, expiry); }

  /// Ends one reservation, if there is any: on `node`, or else the first to expire. A job does this
  /// for each attempt that it starts, so it never holds more slots than it has used at once.
  void consume(NodeId node) {
    auto slot = slots_.lower_bound(node);
    if (slot == slots_.end() || slot->first != node) {
      slot = std::ranges::min_element(slots_, {}, &Slots::value_type::second);
    }
    if (slot != slots_.end()) {
      slots_.erase(slot);
    }
  }

  /// Ends the reservations for which `is_over(node, expiry)` is true.
  template <class Predicate>
  void end_if(const Predicate& is_over) {
    std::erase_if(slots_, [&](const auto& slot) { return is_over(slot.first, slot.second); });
  }

  [[nodiscard]] std::uint32_t on(NodeId node) const {
    return static_cast<std::uint32_t>(slots_.count(node));
  }
  [[nodiscard]] std::size_t size() const { return slots_.size(); }

 private:
  using Slots = std::multimap<NodeId, TimePoint>;
  Slots slots_;
};

}  // namespace gradmill::coordinator::sched
