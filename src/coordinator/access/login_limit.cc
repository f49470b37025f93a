#include "coordinator/access/login_limit.h"

#include <algorithm>

namespace gradmill::coordinator {
namespace {

constexpr std::chrono::seconds kLoginWindow{300};

/// Returns each bucket's key and the time in which one attempt drains from it.
std::array<std::pair<std::string, std::chrono::seconds>, 3> buckets_of(const std::string& user,
                                                                       const std::string& address) {
  const std::string name = user.substr(0, 64);
  return {{{"both " + address + ' ' + name, kLoginWindow / 5},
           {"address " + address, kLoginWindow / 20},
           {"user " + name, kLoginWindow / 50}}};
}

}  // namespace

std::chrono::seconds LoginLimit::attempt(const std::string& user,
                                         const std::string& address,
                                         Clock::time_point now) {
  std::erase_if(empty_at_, [&](const auto& bucket) { return bucket.second <= now; });
  const auto buckets = buckets_of(user, address);
  Clock::duration wait{};
  for (const auto& [key, stay] : buckets) {
    if (const auto found = empty_at_.find(key); found != empty_at_.end()) {
      wait = std::max(wait, found->second + stay - kLoginWindow - now);
    }
  }
  if (wait.count() == 0) {
    for (const auto& [key, stay] : buckets) {
      empty_at_.try_emplace(key, now).first->second += stay;
    }
  }
  return std::chrono::ceil<std::chrono::seconds>(wait);
}

void LoginLimit::forgive(const std::string& user, const std::string& address) {
  for (const auto& [key, stay] : buckets_of(user, address)) {
    if (const auto found = empty_at_.find(key); found != empty_at_.end()) {
      found->second -= stay;
    }
  }
}

}  // namespace gradmill::coordinator
