// A semaphore that counts bytes.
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

/// The `alpha` of budgets that count connections: a single caller may use 7/8 of them.
inline constexpr std::uint64_t kConnectionAlpha = 7;

/// A FIFO byte semaphore with a per-caller cap. Thread-safe.
///
/// By default, a named caller with several requests may hold at most as much as remains free. Each
/// of n callers thus gets 1 / (n + 1) of the budget, which leaves capacity for a newcomer. These
/// are the dynamic thresholds of Choudhury and Hahne, IEEE/ACM Transactions on Networking 6(2),
/// 1998. A caller that exceeds its threshold does not block the others.
class ByteBudget {
 public:
  using Clock = std::chrono::steady_clock;

  struct Request {
    std::uint64_t bytes = 0;
    std::uint64_t held = 0;  ///< The bytes that the same request already holds.
    std::string caller{};    ///< If empty, no threshold applies.
    bool goes_first = false;
  };

  /// A named caller may hold `alpha` times as much as remains free.
  explicit ByteBudget(std::uint64_t bytes_max, std::uint64_t alpha = 1)
      : bytes_max_(bytes_max), alpha_(alpha) {}

  /// For budgets that count requests: takes one unit without waiting, or returns null. The unit is
  /// released with the last copy of the result, which must not outlive the budget.
  [[nodiscard]] std::shared_ptr<void> try_take_one(const std::string& caller);

  /// Acquires bytes. Returns false at `deadline`, after close(), or at once if the request exceeds
  /// the whole budget.
  [[nodiscard]] bool take(Request request, Clock::time_point deadline);
  [[nodiscard]] bool take(std::uint64_t bytes, Clock::time_point deadline) {
    return take(Request{.bytes = bytes}, deadline);
  }
  void release(std::uint64_t bytes, const std::string& caller = "") noexcept;
  /// Makes all current and future calls to take() fail.
  void close() noexcept;
  [[nodiscard]] std::uint64_t taken() const;
  /// Returns whether releasing the bytes of `caller` would help any waiting request.
  [[nodiscard]] bool is_wanted(const std::string& caller = "") const;
  /// Returns whether another caller is waiting and is within its threshold.
  [[nodiscard]] bool is_wanted_by_others(const std::string& caller) const;

 private:
  struct Waiter {
    explicit Waiter(Request queued) : request(std::move(queued)) {}
    Request request;
    bool is_served = false;
    std::condition_variable wakeup;  // One per waiter, to avoid a thundering herd.
  };

  [[nodiscard]] bool exceeds_threshold(const Request& request) const;
  void serve_waiters() noexcept;

  const std::uint64_t bytes_max_;
  const std::uint64_t alpha_;
  mutable std::mutex mutex_;  // Guards all members below.
  std::uint64_t taken_ = 0;
  struct Account {
    std::uint64_t bytes = 0;
    int waiters = 0;
    std::uint64_t skipped_in_pass = 0;  // The last pass over the queue that skipped this caller.
  };
  std::map<std::string, Account> accounts_;  // The callers that hold bytes or are waiting.
  std::uint64_t passes_ = 0;
  std::list<Waiter> queue_;
  bool closed_ = false;
};

/// The bytes that one request holds, released on destruction. A null budget is unlimited. Not
/// thread-safe.
class ByteShare {
 public:
  using Deadline = ByteBudget::Clock::time_point;

  explicit ByteShare(std::shared_ptr<ByteBudget> budget) : budget_(std::move(budget)) {}
  ByteShare(const ByteShare&) = delete;
  ByteShare& operator=(const ByteShare&) = delete;
  ~ByteShare() { release(); }

  /// Sets the caller whose threshold applies. Takes effect once the share is empty.
  void set_caller(std::string caller) { next_caller_ = std::move(caller); }

  /// Acquires more bytes. If `deadline` passes first, returns false and holds nothing.
  ///
  /// Waiting while holding bytes could deadlock, so a share that must wait releases its bytes and
  /// requests the total at the front of the queue.
  [[nodiscard]] bool take(std::uint64_t bytes, Deadline deadline);
  /// Like take(), but goes to the front of the queue even if the share is empty.
  [[nodiscard]] bool take_first(std::uint64_t bytes, Deadline deadline);
  /// Acquires more bytes without waiting. On failure the share is unchanged.
  [[nodiscard]] bool try_take(std::uint64_t bytes) {
    return acquire({.bytes = bytes, .goes_first = bytes_ > 0}, {});
  }
  /// Releases up to `bytes` bytes.
  void release(std::uint64_t bytes = UINT64_MAX) noexcept;
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  /// Returns whether releasing this share would help any waiting request.
  [[nodiscard]] bool is_wanted() const {
    return bytes_ > 0 && budget_ && budget_->is_wanted(caller_);
  }
  [[nodiscard]] bool is_wanted_by_others() const {
    return bytes_ > 0 && budget_ && budget_->is_wanted_by_others(caller_);
  }

 private:
  [[nodiscard]] bool acquire(ByteBudget::Request request, Deadline deadline);

  std::shared_ptr<ByteBudget> budget_;
  std::uint64_t bytes_ = 0;
  std::string caller_;  // The caller to which `bytes_` is charged.
  std::string next_caller_;
};

}  // namespace gradmill
