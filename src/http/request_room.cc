#include "http/request_room.h"

#include <algorithm>

#include "rpc/limits.h"

namespace gradmill::http {

std::shared_ptr<ByteBudget> CallerShares::of(const std::string& caller) {
  const std::lock_guard lock(mutex_);
  std::erase_if(shares_, [](const auto& one) { return one.second.expired(); });
  std::shared_ptr<ByteBudget> share = shares_[caller].lock();
  if (share == nullptr) {
    shares_[caller] = share = std::make_shared<ByteBudget>(kBytes);
  }
  return share;
}

bool RequestRoom::enter_share(std::uint64_t bytes, ByteBudget::Clock::time_point deadline) {
  // Eight at most, since each may want much more later; two at least, however large.
  const std::uint64_t counted =
      std::clamp(bytes, CallerShares::kBytes / 8, CallerShares::kBytes / 2);
  if (!own_ && !own_.emplace(callers_->of(caller_)).take(counted, deadline)) {
    own_.reset();
  }
  return own_.has_value();
}

bool RequestRoom::take(std::uint64_t bytes, std::chrono::milliseconds patience) {
  constexpr std::uint64_t kModest = 8U << 20U;
  // A connection's own buffer is free, and what is larger than the budget gets most of it.
  const auto counted = [&] {
    return std::clamp<std::uint64_t>(
        wanted_, rpc::kKeptBufferBytesMax, rpc::kMessageBytesMax / 4 * 3);
  };
  const std::uint64_t before = counted();
  wanted_ += bytes;
  const std::uint64_t more = counted() - before;
  if (more == 0 || is_overdrawn_) {
    return true;
  }
  const auto now = ByteBudget::Clock::now();
  if (wanted_ <= kModest && modest_.take(more, now)) {
    return true;
  }
  if (!enter_share(more, now + patience)) {
    return false;
  }
  if (large_.take(more, now)) {
    holds_large_ = true;
    return true;
  }
  is_overdrawn_ = overdraft_.take(1, holds_large_ ? now + patience : now);
  if (!is_overdrawn_ && !holds_large_) {
    holds_large_ = large_.take(more, now + patience);
    return holds_large_;
  }
  return is_overdrawn_;
}

void RequestRoom::give_back() noexcept {
  large_.give_back();
  modest_.give_back();
  overdraft_.give_back();
  own_.reset();
  wanted_ = 0;
  holds_large_ = is_overdrawn_ = false;
}

}  // namespace gradmill::http
