// Which changes were made lately.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordinator/core/record.h"

namespace gradmill::coordinator {

/// Changes that clients asked for, by the ids of the calls. A client that gets no answer asks
/// again, and by then others may have made something of the same name, or decided otherwise: that
/// stays. For one thread at a time.
class RecentCalls {
 public:
  void restore(const std::vector<CallMade>& calls);
  void add(const CallMade& call);
  /// When it was made; nothing if it was not, or long ago, or if `call` is empty.
  [[nodiscard]] std::optional<std::int64_t> find(const std::string& call) const;

  /// The call, which was added, has changed nothing, so that no record has taken it to the store.
  void set_unsaved(const std::string& call);
  /// Whether it is such a one; it is none from now on.
  [[nodiscard]] bool take_unsaved(const std::string& call) { return unsaved_.erase(call) > 0; }

 private:
  std::map<std::string, std::int64_t> times_;  // in ms, by id
  std::deque<std::string> in_order_;
  std::set<std::string> unsaved_;
};

}  // namespace gradmill::coordinator
