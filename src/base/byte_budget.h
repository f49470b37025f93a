// A bound on bytes that many share.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace gradmill {

/// Counts bytes that are in use together, and serves those who wait in their order. Thread-safe.
///
/// A caller with a name and several requests may hold no more than he leaves free: alone half of
/// all, and each of n a part in n + 1, so that something is left for whoever comes next. These are
/// the dynamic thresholds of Choudhury and Hahne, IEEE/ACM Transactions on Networking 6(2), 1998.
/// Who is beyond his threshold holds up nobody but himself.
class ByteBudget {
 public:
  using Clock = std::chrono::steady_clock;

  struct Request {
    std::uint64_t bytes = 0;
    std::uint64_t held = 0;  ///< By the same request already.
    std::string caller{};    ///< Empty: he has no threshold.
    bool goes_first = false;
  };

  explicit ByteBudget(std::uint64_t bytes_max) : bytes_max_(bytes_max) {}

  /// False if the bytes do not come before `deadline`, at once if they never can, or after close().
  [[nodiscard]] bool take(Request request, Clock::time_point deadline);
  [[nodiscard]] bool take(std::uint64_t bytes, Clock::time_point deadline) {
    return take(Request{.bytes = bytes}, deadline);
  }
  void give_back(std::uint64_t bytes, const std::string& caller = "") noexcept;
  /// Ends all waits, also those to come.
  void close() noexcept;
  [[nodiscard]] std::uint64_t taken() const;
  /// Whether somebody waits for what `caller` holds: he himself, or others.
  [[nodiscard]] bool is_wanted(const std::string& caller = "") const;
  /// Whether another one than `caller` waits, who is within his threshold.
  [[nodiscard]] bool is_wanted_by_others(const std::string& caller) const;

 private:
  struct Waiter {
    explicit Waiter(Request asked) : request(std::move(asked)) {}
    Request request;
    bool is_served = false;
    std::condition_variable called;  // His own, so that a change does not wake a crowd.
  };

  [[nodiscard]] bool is_beyond_threshold(const Request& request) const;
  void serve_waiters() noexcept;

  const std::uint64_t bytes_max_;
  mutable std::mutex mutex_;  // guards all below
  std::uint64_t taken_ = 0;
  struct Account {
    std::uint64_t bytes = 0;
    int waiters = 0;
    std::uint64_t passed_over_in = 0;  // The last pass over the line in which he had to wait.
  };
  std::map<std::string, Account> accounts_;  // Of all who hold or wait.
  std::uint64_t passes_ = 0;
  std::list<Waiter> line_;  // The next one first.
  bool closed_ = false;
};

/// What one request holds of a budget; goes back with it. Without a budget there is no bound. For
/// one thread.
class ByteShare {
 public:
  using Deadline = ByteBudget::Clock::time_point;

  explicit ByteShare(std::shared_ptr<ByteBudget> budget) : budget_(std::move(budget)) {}
  ByteShare(const ByteShare&) = delete;
  ByteShare& operator=(const ByteShare&) = delete;
  ~ByteShare() { give_back(); }

  /// Whose threshold counts, from the next time that it holds nothing.
  void set_caller(std::string caller) { next_caller_ = std::move(caller); }

  /// So many bytes more; false, and then it holds none, if they do not come before `deadline`.
  /// Those who hold some and want more would wait for each other for ever. So such a one gives all
  /// back, and waits for the sum ahead of those who have not begun.
  [[nodiscard]] bool take(std::uint64_t bytes, Deadline deadline);
  /// As take(), but ahead of those who have not begun even if it holds nothing here yet.
  [[nodiscard]] bool take_first(std::uint64_t bytes, Deadline deadline);
  /// So many bytes more if they are free now; else it keeps what it has.
  [[nodiscard]] bool try_take(std::uint64_t bytes) {
    return ask({.bytes = bytes, .goes_first = bytes_ > 0}, {});
  }
  /// So many, or all that it holds.
  void give_back(std::uint64_t bytes = UINT64_MAX) noexcept;
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  /// Whether somebody waits for what this one, among others, holds.
  [[nodiscard]] bool is_wanted() const {
    return bytes_ > 0 && budget_ && budget_->is_wanted(caller_);
  }
  [[nodiscard]] bool is_wanted_by_others() const {
    return bytes_ > 0 && budget_ && budget_->is_wanted_by_others(caller_);
  }

 private:
  [[nodiscard]] bool ask(ByteBudget::Request request, Deadline deadline);

  std::shared_ptr<ByteBudget> budget_;
  std::uint64_t bytes_ = 0;
  std::string caller_;  // of those bytes
  std::string next_caller_;
};

}  // namespace gradmill
