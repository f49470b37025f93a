#include "coordinator/core/scheduler/save_tickets.h"

#include <algorithm>
#include <iterator>

#include "coordinator/core/planted.h"

namespace gradmill::coordinator {

std::vector<SaveTickets::Pending> SaveTickets::settle(std::uint64_t ticket) {
  settled_ = std::max(settled_, ticket);
  const auto others = std::find_if_not(pending_.begin(), pending_.end(), [&](const Pending& one) {
    return is_settled(one.ticket) || planted("told-before-durable");
  });
  std::vector<Pending> settled(std::make_move_iterator(pending_.begin()),
                               std::make_move_iterator(others));
  pending_.erase(pending_.begin(), others);
  return settled;
}

std::optional<SaveTickets::TimePoint> SaveTickets::waits_since(const std::string& job) const {
  const auto oldest = std::find_if(pending_.begin(), pending_.end(), [&](const Pending& one) {
    return one.job == job && one.is_progress;
  });
  return oldest == pending_.end() ? std::nullopt : std::optional(oldest->since);
}

}  // namespace gradmill::coordinator
