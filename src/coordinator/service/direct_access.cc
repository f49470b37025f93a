#include "coordinator/service/direct_access.h"

#include <algorithm>

#include "base/event_log.h"

namespace gradmill::coordinator {

bool DirectAccess::admits(TimePoint now) {
  const std::lock_guard lock(mutex_);
  return failure_.empty() || now >= retry_at_;
}

void DirectAccess::succeeded() {
  const std::lock_guard lock(mutex_);
  failure_.clear();
  pause_ = {};
}

void DirectAccess::failed(const std::string& cause, TimePoint now) {
  // A transfer to an unreachable host holds up its task for several seconds.
  constexpr Duration kPauseMin = std::chrono::seconds(5);
  constexpr Duration kPauseMax = std::chrono::minutes(10);
  const std::lock_guard lock(mutex_);
  if (failure_.empty()) {
    log_event({.level = LogLevel::kWarning,
               .event = "node_relayed",
               .fields = {{"node", node_}},
               .message = "the coordinator relays its data, because it cannot use S3: " + cause});
  }
  if (failure_.empty() || now >= retry_at_) {  // Concurrent failures count once.
    pause_ = std::clamp(2 * pause_, kPauseMin, kPauseMax);
    retry_at_ = now + pause_;
  }
  failure_ = cause;
}

std::string DirectAccess::failure() {
  const std::lock_guard lock(mutex_);
  return failure_;
}

}  // namespace gradmill::coordinator
