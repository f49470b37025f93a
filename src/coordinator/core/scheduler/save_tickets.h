// Which records are durable, and whose those are that wait to be.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace gradmill::coordinator {

/// Numbers the records that are to be durable. They become durable in that order.
class SaveTickets {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  /// A record that its job waits for.
  struct Pending {
    std::uint64_t ticket = 0;
    std::string job;
    bool is_progress = false;  ///< Of its work; else its change of state.
    TimePoint since{};         ///< When the ticket was given.
  };

  /// The ticket of a new record.
  std::uint64_t give() { return ++last_; }
  /// settle() is to return this one, whose ticket is the last so far.
  void await(Pending record) { pending_.push_back(std::move(record)); }
  /// The records up to `ticket` are durable. Returns those that were awaited.
  std::vector<Pending> settle(std::uint64_t ticket);

  /// The last ticket given, and the last one up to which all are settled.
  [[nodiscard]] std::uint64_t last() const { return last_; }
  [[nodiscard]] std::uint64_t last_settled() const { return settled_; }
  [[nodiscard]] bool is_settled(std::uint64_t ticket) const { return ticket <= settled_; }
  /// Since when the job's oldest progress that is awaited is.
  [[nodiscard]] std::optional<TimePoint> waits_since(const std::string& job) const;

 private:
  std::vector<Pending> pending_;  // by ticket
  std::uint64_t last_ = 0;
  std::uint64_t settled_ = 0;
};

}  // namespace gradmill::coordinator
