// How often somebody may guess a password.
#pragma once

#include <array>
#include <chrono>
#include <map>
#include <string>

namespace gradmill::coordinator {

/// Allows in five minutes 5 wrong passwords for a user from one address, 20 from an address, and 50
/// for a user: so no single address can lock a user out. Each is a leaky bucket, kept as the time
/// when it is empty again. A single-threaded value; the time comes in as an argument.
class LoginLimit {
 public:
  using Clock = std::chrono::steady_clock;

  /// Counts an attempt and returns 0, or returns how long it has to wait.
  [[nodiscard]] std::chrono::seconds attempt(const std::string& user,
                                             const std::string& address,
                                             Clock::time_point now);
  /// The attempt was no wrong guess, and does not count.
  void forgive(const std::string& user, const std::string& address);

 private:
  std::map<std::string, Clock::time_point> empty_at_;
};

}  // namespace gradmill::coordinator
