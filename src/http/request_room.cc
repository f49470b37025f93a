#include "http/request_room.h"

#include <algorithm>

#include "rpc/limits.h"

namespace gradmill::http {

bool RequestRoom::take(std::uint64_t bytes, std::chrono::milliseconds patience) {
  constexpr std::uint64_t kModest = 8U << 20U;
  // A connection's own buffer is free, and what is larger than a caller's share gets most of it.
  const auto counted = [&] {
    return std::clamp<std::uint64_t>(
        wanted_, rpc::kKeptBufferBytesMax, rpc::kMessageBytesMax / 16 * 7);
  };
  const std::uint64_t before = counted();
  wanted_ += bytes;
  const std::uint64_t more = counted() - before;
  return more == 0 || (wanted_ <= kModest && modest_.take(more, {})) ||
         large_.take(more, ByteBudget::Clock::now() + patience);
}

void RequestRoom::give_back() noexcept {
  large_.give_back();
  modest_.give_back();
  wanted_ = 0;
}

}  // namespace gradmill::http
