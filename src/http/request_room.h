// The memory of the request that a connection works on.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "base/byte_budget.h"

namespace gradmill::http {

/// A request learns bit by bit how much it needs: for its body, then for its answer. For one
/// thread.
class RequestRoom {
 public:
  /// What all connections share beside the server's budget.
  struct Reserves {
    /// So that modest requests do not stand in line behind large ones.
    std::shared_ptr<ByteBudget> modest = std::make_shared<ByteBudget>(64U << 20U);
    /// For bodies and answers that wait on the disk, which is often that of the state folder.
    std::shared_ptr<ByteBudget> disk = std::make_shared<ByteBudget>(std::uint64_t{2} << 30U);
  };

  RequestRoom(std::shared_ptr<ByteBudget> budget, const Reserves& reserves)
      : large_(std::move(budget)), modest_(reserves.modest), disk_(reserves.disk) {}

  /// Whose threshold the request counts against.
  void set_caller(std::string caller) {
    disk_.set_caller(caller);
    large_.set_caller(std::move(caller));
  }

  /// So many bytes more; false if they do not come within `patience`, and then it may have none.
  [[nodiscard]] bool take(std::uint64_t bytes, std::chrono::milliseconds patience);
  /// Takes what it lacks of so many bytes, if that is free now; whether it has them.
  [[nodiscard]] bool cover(std::uint64_t bytes) {
    return bytes <= wanted_ || take(bytes - wanted_, {});
  }
  /// Gives back what it has beyond so many bytes, and returns how many it lacks of them.
  [[nodiscard]] std::uint64_t shrink_to(std::uint64_t bytes) noexcept;
  void give_back() noexcept;
  /// For its body, then for its answer; give_back() leaves it alone.
  [[nodiscard]] ByteShare& disk() { return disk_; }
  /// Whether other requests wait for the memory that this holds.
  [[nodiscard]] bool is_wanted() const { return large_.is_wanted(); }
  [[nodiscard]] bool is_wanted_by_other_callers() const { return large_.is_wanted_by_others(); }

 private:
  ByteShare large_;
  ByteShare modest_;
  ByteShare disk_;
  std::uint64_t wanted_ = 0;
};

}  // namespace gradmill::http
