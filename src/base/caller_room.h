// A bound on bytes that many callers share, of which none may have all.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "base/byte_budget.h"

namespace gradmill {

/// The part of a budget that each caller may hold. Thread-safe.
class CallerShares {
 public:
  /// The same one for as long as somebody has it; a new one has `bytes`.
  [[nodiscard]] std::shared_ptr<ByteBudget> of(const std::string& caller, std::uint64_t bytes);

 private:
  std::mutex mutex_;
  std::map<std::string, std::weak_ptr<ByteBudget>> shares_;  // guarded by mutex_
};

/// What one request holds of a budget. Its caller may have half of that, and waits for more in a
/// line of his own: however long his requests take, those of another one have room. For one thread.
class CallerRoom {
 public:
  /// Without `budget` there is no bound, and without `shares` none for a caller.
  CallerRoom(std::shared_ptr<ByteBudget> budget, std::shared_ptr<CallerShares> shares)
      : share_bytes_(budget && shares ? budget->bytes_max() / 2 : 0),
        common_(std::move(budget)),
        shares_(std::move(shares)) {}

  /// Whose share counts, from the next request that holds nothing yet.
  void set_caller(std::string caller) { caller_ = std::move(caller); }

  /// So many bytes more; false, and then it holds none, if they do not come before `deadline`.
  /// Those who hold some and want more would wait for each other for ever. So such a one gives all
  /// back, and waits for the sum ahead of those who have not begun.
  [[nodiscard]] bool take(std::uint64_t bytes, ByteBudget::Clock::time_point deadline);
  /// As take(), but ahead of those who have not begun even if it holds nothing here yet.
  [[nodiscard]] bool take_first(std::uint64_t bytes, ByteBudget::Clock::time_point deadline) {
    return common_.bytes() > 0 ? take(bytes, deadline)
                               : take_by(&ByteShare::take_first, bytes, deadline);
  }
  [[nodiscard]] std::uint64_t bytes() const { return common_.bytes(); }
  /// So many, or all that it holds.
  void give_back(std::uint64_t bytes = UINT64_MAX) noexcept;
  /// Whether somebody waits for what this one, among others, holds.
  [[nodiscard]] bool is_wanted() const {
    return common_.is_wanted() || (own_ && own_->is_wanted());
  }

 private:
  using Take = bool (ByteShare::*)(std::uint64_t, ByteBudget::Clock::time_point);
  /// From the caller's share, and then from the budget.
  [[nodiscard]] bool take_by(Take way, std::uint64_t bytes, ByteBudget::Clock::time_point deadline);

  std::uint64_t share_bytes_;  // 0: no bound
  ByteShare common_;
  std::shared_ptr<CallerShares> shares_;
  std::string caller_;
  std::optional<ByteShare> own_;
};

}  // namespace gradmill
