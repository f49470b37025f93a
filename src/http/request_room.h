// The memory of the request that a connection works on.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "base/byte_budget.h"

namespace gradmill::http {

/// The part of the server's budget that each caller may ask for at a time. With more he waits in a
/// line of his own, so that others stand behind a few of his requests, and not behind all.
/// Thread-safe.
class CallerShares {
 public:
  static constexpr std::uint64_t kBytes = 96U << 20U;

  /// The same one for as long as somebody has it.
  [[nodiscard]] std::shared_ptr<ByteBudget> of(const std::string& caller);

 private:
  std::mutex mutex_;
  std::map<std::string, std::weak_ptr<ByteBudget>> shares_;  // guarded by mutex_
};

/// A request learns bit by bit how much it needs: for its body, then for its answer. Those who hold
/// some and want more would wait for each other for ever, so one of them at a time may go beyond
/// the budget. For one thread.
class RequestRoom {
 public:
  /// What all connections share beside the server's budget.
  struct Reserves {
    /// So that modest requests do not stand in line behind large ones.
    std::shared_ptr<ByteBudget> modest = std::make_shared<ByteBudget>(64U << 20U);
    std::shared_ptr<ByteBudget> overdraft = std::make_shared<ByteBudget>(1);
    /// For answers that wait on the disk, which is often that of the state folder.
    std::shared_ptr<ByteBudget> disk = std::make_shared<ByteBudget>(std::uint64_t{2} << 30U);
    std::shared_ptr<CallerShares> callers = std::make_shared<CallerShares>();
  };

  RequestRoom(std::shared_ptr<ByteBudget> budget, const Reserves& reserves)
      : large_(std::move(budget)),
        modest_(reserves.modest),
        overdraft_(reserves.overdraft),
        disk_(reserves.disk),
        callers_(reserves.callers) {}

  /// Whose share the request counts against.
  void set_caller(std::string caller) { caller_ = std::move(caller); }

  /// So many bytes more; false if they do not come within `patience`.
  [[nodiscard]] bool take(std::uint64_t bytes, std::chrono::milliseconds patience);
  /// Takes what it lacks of so many bytes, if that is free now; whether it has them.
  [[nodiscard]] bool cover(std::uint64_t bytes) {
    return bytes <= wanted_ || take(bytes - wanted_, {});
  }
  void give_back() noexcept;
  [[nodiscard]] const std::shared_ptr<ByteBudget>& disk() const { return disk_; }
  /// Whether others wait for what this holds.
  [[nodiscard]] bool is_wanted() const {
    return large_.is_wanted() || overdraft_.is_wanted() || (own_ && own_->is_wanted());
  }

 private:
  /// Once in a request, before it gets anything that others wait for: so nobody waits in a circle.
  [[nodiscard]] bool enter_share(std::uint64_t bytes, ByteBudget::Clock::time_point deadline);

  ByteShare large_;
  ByteShare modest_;
  ByteShare overdraft_;
  std::shared_ptr<ByteBudget> disk_;
  std::shared_ptr<CallerShares> callers_;
  std::string caller_;
  std::optional<ByteShare> own_;  // of the caller's share
  std::uint64_t wanted_ = 0;
  bool holds_large_ = false;
  bool is_overdrawn_ = false;
};

}  // namespace gradmill::http
