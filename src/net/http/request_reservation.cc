#include "net/http/request_reservation.h"

#include <algorithm>

#include "net/rpc/limits.h"

namespace gradmill::http {
namespace {

/// Clamps a request's memory use for accounting. The connection's own buffer is free of charge, and
/// no request is charged more than a third of the server's budget.
std::uint64_t charged_bytes(std::uint64_t bytes) {
  return std::clamp<std::uint64_t>(bytes, rpc::kRetainedBufferBytesMax, 112U << 20U);
}

}  // namespace

bool RequestReservation::reserve(std::uint64_t bytes, std::chrono::milliseconds timeout) {
  constexpr std::uint64_t kSmallRequestBytesMax = 8U << 20U;
  const std::uint64_t more = charged_bytes(requested_ + bytes) - charged_bytes(requested_);
  const bool has_begun = requested_ > 0;
  requested_ += bytes;
  if (more == 0 || (requested_ <= kSmallRequestBytesMax && small_.try_take(more))) {
    return true;
  }
  const auto deadline = ByteBudget::Clock::now() + timeout;
  return has_begun ? large_.take_first(more, deadline) : large_.take(more, deadline);
}

std::uint64_t RequestReservation::shrink_to(std::uint64_t bytes) noexcept {
  if (bytes >= requested_) {
    return bytes - requested_;
  }
  const std::uint64_t less = charged_bytes(requested_) - charged_bytes(bytes);
  small_.release(less - std::min(less, large_.bytes()));
  large_.release(less);
  requested_ = bytes;
  return 0;
}

void RequestReservation::release() noexcept {
  large_.release();
  small_.release();
  requested_ = 0;
}

}  // namespace gradmill::http
