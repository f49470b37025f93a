#include "base/caller_room.h"

#include <algorithm>

namespace gradmill {

std::shared_ptr<ByteBudget> CallerShares::of(const std::string& caller, std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  std::erase_if(shares_, [](const auto& one) { return one.second.expired(); });
  std::shared_ptr<ByteBudget> share = shares_[caller].lock();
  if (share == nullptr) {
    shares_[caller] = share = std::make_shared<ByteBudget>(bytes);
  }
  return share;
}

bool CallerRoom::take(std::uint64_t bytes, ByteBudget::Clock::time_point deadline) {
  const std::uint64_t held = common_.bytes();
  if (take_by(&ByteShare::take, bytes, held == 0 ? deadline : ByteBudget::Clock::time_point())) {
    return true;
  }
  return held > 0 && take_by(&ByteShare::take_first, held + bytes, deadline);
}

bool CallerRoom::take_by(Take way, std::uint64_t bytes, ByteBudget::Clock::time_point deadline) {
  if (!own_ && share_bytes_ > 0) {
    own_.emplace(shares_->of(caller_, share_bytes_));
  }
  // What is larger than a share takes all of it.
  const std::uint64_t of_share = own_ ? std::min(bytes, share_bytes_ - own_->bytes()) : 0;
  if ((of_share == 0 || ((*own_).*way)(of_share, deadline)) && (common_.*way)(bytes, deadline)) {
    return true;
  }
  give_back();
  return false;
}

void CallerRoom::give_back(std::uint64_t bytes) noexcept {
  common_.give_back(bytes);
  if (common_.bytes() == 0) {
    own_.reset();
  } else if (own_ && own_->bytes() > common_.bytes()) {
    own_->give_back(own_->bytes() - common_.bytes());
  }
}

}  // namespace gradmill
