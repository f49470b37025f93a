// A bound on bytes that many share.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <utility>

namespace gradmill {

/// Counts bytes that are in use together. Thread-safe.
class ByteBudget {
 public:
  using Clock = std::chrono::steady_clock;
  explicit ByteBudget(std::uint64_t bytes_max) : bytes_max_(bytes_max) {}

  /// Takes `bytes` as soon as there are so many and whoever asked before has his; false if that is
  /// not before `deadline`, at once if it can never be, or after close(). Who has `held` already
  /// goes first, since the others wait for him.
  [[nodiscard]] bool take(std::uint64_t bytes, Clock::time_point deadline, std::uint64_t held = 0);
  /// As take(), but ahead of all who wait.
  [[nodiscard]] bool take_first(std::uint64_t bytes, Clock::time_point deadline);
  void give_back(std::uint64_t bytes) noexcept;
  /// Ends all waits, also those to come.
  void close() noexcept;
  [[nodiscard]] std::uint64_t bytes_max() const { return bytes_max_; }
  [[nodiscard]] std::uint64_t taken() const;
  /// Whether somebody waits.
  [[nodiscard]] bool is_wanted() const;

 private:
  using Line = std::list<std::uint64_t>;  // What each of those who wait wants, the next one first.

  [[nodiscard]] bool wait_at(Line::iterator place,
                             Clock::time_point deadline,
                             std::unique_lock<std::mutex>& lock);

  const std::uint64_t bytes_max_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::uint64_t taken_ = 0;
  Line line_;
  bool closed_ = false;
};

/// What one user holds of a budget; goes back with it. Without a budget there is no bound. For one
/// thread.
class ByteShare {
 public:
  explicit ByteShare(std::shared_ptr<ByteBudget> budget) : budget_(std::move(budget)) {}
  ByteShare(const ByteShare&) = delete;
  ByteShare& operator=(const ByteShare&) = delete;
  ~ByteShare() { give_back(); }

  /// Takes more, see ByteBudget::take.
  [[nodiscard]] bool take(std::uint64_t bytes, ByteBudget::Clock::time_point deadline);
  /// Takes more, see ByteBudget::take_first.
  [[nodiscard]] bool take_first(std::uint64_t bytes, ByteBudget::Clock::time_point deadline);
  /// So many, or all that it holds.
  void give_back(std::uint64_t bytes = UINT64_MAX) noexcept;
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  /// Whether somebody waits for what this one, among others, holds.
  [[nodiscard]] bool is_wanted() const { return bytes_ > 0 && budget_ && budget_->is_wanted(); }

 private:
  std::shared_ptr<ByteBudget> budget_;
  std::uint64_t bytes_ = 0;
};

}  // namespace gradmill
