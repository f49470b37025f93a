#include "coordinator/service/recent_calls.h"

#include "coordinator/ports/job_store.h"

namespace gradmill::coordinator {
namespace {

// Takes about 20 MB.
constexpr std::size_t kCallsMax = 100'000;

}  // namespace

void RecentCalls::restore(const std::vector<CallMade>& calls) {
  for (const CallMade& call : calls) {
    add(call);
  }
}

void RecentCalls::add(const CallMade& call) {
  if (call.call.empty() || !times_.emplace(call.call, call.made_ms).second) {
    return;
  }
  in_order_.push_back(call.call);
  const std::chrono::milliseconds kept = kCallsKept;
  while (in_order_.size() > kCallsMax ||
         times_.at(in_order_.front()) < call.made_ms - kept.count()) {
    times_.erase(in_order_.front());
    in_order_.pop_front();
  }
}

std::optional<std::int64_t> RecentCalls::find(const std::string& call) const {
  const auto found = times_.find(call);
  return found == times_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace gradmill::coordinator
