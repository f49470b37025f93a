// Memory and disk accounting for a single HTTP request.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "base/byte_budget.h"

namespace gradmill::http {

/// The memory and spill space reserved by one request. The reservation grows incrementally, first
/// for the request body and then for the response. Not thread-safe.
class RequestReservation {
 public:
  /// The small-request memory budget and the disk budget, which all HTTP connections share in
  /// addition to the server's main memory budget.
  struct SharedBudgets {
    /// Memory set aside for small requests, so that they do not queue behind large ones.
    std::shared_ptr<ByteBudget> small = std::make_shared<ByteBudget>(64U << 20U);
    /// Disk space for HTTP bodies spilled to temporary files. It is limited because the state
    /// directory often shares the same file system.
    std::shared_ptr<ByteBudget> disk = std::make_shared<ByteBudget>(std::uint64_t{2} << 30U);
  };

  RequestReservation(std::shared_ptr<ByteBudget> budget, const SharedBudgets& budgets)
      : large_(std::move(budget)), small_(budgets.small), disk_(budgets.disk) {}

  /// Sets the user or client whose memory and disk quotas this HTTP request counts against.
  void set_caller(std::string caller) {
    disk_.set_caller(caller);
    large_.set_caller(std::move(caller));
  }

  /// Reserves an additional `bytes` of memory. Returns false if they are not available within
  /// `timeout`, in which case the memory reserved earlier may have been released too.
  [[nodiscard]] bool reserve(std::uint64_t bytes, std::chrono::milliseconds timeout);
  /// Grows the request's memory reservation to at least `bytes` without blocking. Returns whether
  /// that succeeded.
  [[nodiscard]] bool try_grow_to(std::uint64_t bytes) {
    return bytes <= requested_ || reserve(bytes - requested_, {});
  }
  /// Shrinks the request's memory reservation to at most `bytes`. Returns the shortfall if less
  /// than `bytes` is reserved.
  [[nodiscard]] std::uint64_t shrink_to(std::uint64_t bytes) noexcept;
  /// Releases all memory reserved for the HTTP request.
  void release() noexcept;
  /// Returns the disk space reserved for HTTP bodies spilled to temporary files. Releasing the
  /// request's memory does not release this space.
  [[nodiscard]] ByteShare& disk() { return disk_; }
  /// Returns whether any other request is waiting for the memory reserved by this request.
  [[nodiscard]] bool has_waiters() const { return large_.is_wanted(); }
  /// Returns whether another client's request is waiting for the memory reserved by this request.
  [[nodiscard]] bool has_waiters_from_other_callers() const { return large_.is_wanted_by_others(); }

 private:
  ByteShare large_;
  ByteShare small_;
  ByteShare disk_;
  std::uint64_t requested_ = 0;
};

}  // namespace gradmill::http
