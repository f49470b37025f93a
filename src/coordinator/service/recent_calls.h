// The idempotency keys of recent requests.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coordinator/scheduler/record.h"

namespace gradmill::coordinator {

/// Recognizes retried requests, so that a retry does not undo what other clients have done since
/// its first attempt. Not thread-safe.
class RecentCalls {
 public:
  void restore(const std::vector<CallMade>& calls);
  void add(const CallMade& call);
  /// Returns when the call was accepted, or nullopt if its key is unknown, expired or empty.
  [[nodiscard]] std::optional<std::int64_t> find(const std::string& call) const;

 private:
  std::map<std::string, std::int64_t> times_;  // Unix time in milliseconds, by key.
  std::deque<std::string> in_order_;
};

}  // namespace gradmill::coordinator
