// Rate limiting for failed sign-ins.
#pragma once

#include <array>
#include <chrono>
#include <map>
#include <string>

namespace gradmill::coordinator {

/// Allows, per five minutes, 5 failures per user and address, 20 per address and 50 per user, so a
/// single address cannot lock a user out. Each limit is a leaky bucket, stored as the time at which
/// it will be empty. Not thread-safe.
class LoginLimit {
 public:
  using Clock = std::chrono::steady_clock;

  /// Counts an attempt and returns 0, or returns the time until an attempt is allowed.
  [[nodiscard]] std::chrono::seconds attempt(const std::string& user,
                                             const std::string& address,
                                             Clock::time_point now);
  /// Refunds an attempt that did not have a wrong password.
  void forgive(const std::string& user, const std::string& address);

 private:
  std::map<std::string, Clock::time_point> empty_at_;
};

}  // namespace gradmill::coordinator
