#include "http/request_room.h"

#include <algorithm>

#include "rpc/limits.h"

namespace gradmill::http {
namespace {

/// A connection's own buffer is free, and no request counts as more than a third of all.
std::uint64_t counted(std::uint64_t bytes) {
  return std::clamp<std::uint64_t>(bytes, rpc::kKeptBufferBytesMax, 112U << 20U);
}

}  // namespace

bool RequestRoom::take(std::uint64_t bytes, std::chrono::milliseconds patience) {
  constexpr std::uint64_t kModest = 8U << 20U;
  const std::uint64_t more = counted(wanted_ + bytes) - counted(wanted_);
  const bool has_begun = wanted_ > 0;
  wanted_ += bytes;
  if (more == 0 || (wanted_ <= kModest && modest_.try_take(more))) {
    return true;
  }
  const auto deadline = ByteBudget::Clock::now() + patience;
  return has_begun ? large_.take_first(more, deadline) : large_.take(more, deadline);
}

std::uint64_t RequestRoom::shrink_to(std::uint64_t bytes) noexcept {
  if (bytes >= wanted_) {
    return bytes - wanted_;
  }
  const std::uint64_t less = counted(wanted_) - counted(bytes);
  modest_.give_back(less - std::min(less, large_.bytes()));
  large_.give_back(less);
  wanted_ = bytes;
  return 0;
}

void RequestRoom::give_back() noexcept {
  large_.give_back();
  modest_.give_back();
  wanted_ = 0;
}

}  // namespace gradmill::http
