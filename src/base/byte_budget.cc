#include "base/byte_budget.h"

#include <algorithm>

#include "base/check.h"

namespace gradmill {

bool ByteBudget::take(std::uint64_t bytes, Clock::time_point deadline, std::uint64_t held) {
  if (bytes > bytes_max_ || held > bytes_max_ - bytes) {
    return false;
  }
  std::unique_lock lock(mutex_);
  return wait_at(line_.insert(held > 0 ? line_.begin() : line_.end(), bytes), deadline, lock);
}

bool ByteBudget::take_first(std::uint64_t bytes, Clock::time_point deadline) {
  std::unique_lock lock(mutex_);
  return bytes <= bytes_max_ && wait_at(line_.insert(line_.begin(), bytes), deadline, lock);
}

bool ByteBudget::wait_at(Line::iterator place,
                         Clock::time_point deadline,
                         std::unique_lock<std::mutex>& lock) {
  const std::uint64_t bytes = *place;
  const auto is_due = [&] { return place == line_.begin() && taken_ <= bytes_max_ - bytes; };
  changed_.wait_until(lock, deadline, [&] { return closed_ || is_due(); });
  const bool takes = !closed_ && is_due();
  taken_ += takes ? bytes : 0;
  line_.erase(place);
  changed_.notify_all();
  return takes;
}

void ByteBudget::give_back(std::uint64_t bytes) noexcept {
  const std::lock_guard lock(mutex_);
  GRADMILL_CHECK(bytes <= taken_);
  taken_ -= bytes;
  changed_.notify_all();
}

void ByteBudget::close() noexcept {
  const std::lock_guard lock(mutex_);
  closed_ = true;
  changed_.notify_all();
}

std::uint64_t ByteBudget::taken() const {
  const std::lock_guard lock(mutex_);
  return taken_;
}

bool ByteBudget::is_wanted() const {
  const std::lock_guard lock(mutex_);
  return !line_.empty();
}

bool ByteShare::take(std::uint64_t bytes, ByteBudget::Clock::time_point deadline) {
  if (budget_ != nullptr && !budget_->take(bytes, deadline, bytes_)) {
    return false;
  }
  bytes_ += bytes;
  return true;
}

bool ByteShare::take_first(std::uint64_t bytes, ByteBudget::Clock::time_point deadline) {
  if (budget_ != nullptr && !budget_->take_first(bytes, deadline)) {
    return false;
  }
  bytes_ += bytes;
  return true;
}

void ByteShare::give_back(std::uint64_t bytes) noexcept {
  bytes = std::min(bytes, bytes_);
  if (budget_ != nullptr && bytes > 0) {
    budget_->give_back(bytes);
  }
  bytes_ -= bytes;
}

}  // namespace gradmill
