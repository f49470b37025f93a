#include "base/byte_budget.h"

#include <algorithm>

#include "base/check.h"
#include "base/waiting.h"

namespace gradmill {

bool ByteBudget::take(Request request, Clock::time_point deadline) {
  if (request.bytes > bytes_max_ || request.held > bytes_max_ - request.bytes) {
    return false;
  }
  std::unique_lock lock(mutex_);
  const auto account = accounts_.try_emplace(request.caller).first;
  const auto position = request.goes_first ? queue_.begin() : queue_.end();
  const auto waiter = queue_.emplace(position, std::move(request));
  ++account->second.waiters;
  serve_waiters();
  wait_until(waiter->wakeup, lock, deadline, [&] { return closed_ || waiter->is_served; });
  const bool is_served = waiter->is_served;
  queue_.erase(waiter);
  if (--account->second.waiters == 0 && account->second.bytes == 0) {
    accounts_.erase(account);
  }
  if (!is_served) {
    serve_waiters();
  }
  return is_served;
}

bool ByteBudget::exceeds_threshold(const Request& request) const {
  const std::uint64_t own = accounts_.at(request.caller).bytes;
  // The threshold does not apply to a caller's only request.
  return !request.caller.empty() && own > request.held &&
         own + (alpha_ + 1) * request.bytes > alpha_ * (bytes_max_ - taken_);
}

void ByteBudget::serve_waiters() noexcept {
  ++passes_;
  for (Waiter& waiter : queue_) {
    const Request& request = waiter.request;
    Account& account = accounts_.find(request.caller)->second;
    if (waiter.is_served || account.skipped_in_pass == passes_) {
      continue;
    }
    if (exceeds_threshold(request)) {
      account.skipped_in_pass = passes_;
      continue;
    }
    if (closed_ || request.bytes > bytes_max_ - taken_) {
      return;
    }
    taken_ += request.bytes;
    account.bytes += request.bytes;
    waiter.is_served = true;
    waiter.wakeup.notify_one();
  }
}

std::shared_ptr<void> ByteBudget::try_take_one(const std::string& caller) {
  if (!take(Request{.bytes = 1, .caller = caller}, {})) {
    return nullptr;
  }
  return {this, [caller](ByteBudget* budget) { budget->release(1, caller); }};
}

void ByteBudget::release(std::uint64_t bytes, const std::string& caller) noexcept {
  if (bytes == 0) {
    return;
  }
  const std::lock_guard lock(mutex_);
  const auto account = accounts_.find(caller);
  GRADMILL_CHECK(account != accounts_.end() && bytes <= account->second.bytes);
  taken_ -= bytes;
  account->second.bytes -= bytes;
  if (account->second.waiters == 0 && account->second.bytes == 0) {
    accounts_.erase(account);
  }
  serve_waiters();
}

void ByteBudget::close() noexcept {
  const std::lock_guard lock(mutex_);
  closed_ = true;
  for (Waiter& waiter : queue_) {
    waiter.wakeup.notify_one();
  }
}

std::uint64_t ByteBudget::taken() const {
  const std::lock_guard lock(mutex_);
  return taken_;
}

bool ByteBudget::is_wanted(const std::string& caller) const {
  const std::lock_guard lock(mutex_);
  return std::any_of(queue_.begin(), queue_.end(), [&](const Waiter& waiter) {
    return !waiter.is_served &&
           (waiter.request.caller == caller || !exceeds_threshold(waiter.request));
  });
}

bool ByteBudget::is_wanted_by_others(const std::string& caller) const {
  const std::lock_guard lock(mutex_);
  return std::any_of(queue_.begin(), queue_.end(), [&](const Waiter& waiter) {
    return !waiter.is_served && waiter.request.caller != caller &&
           !exceeds_threshold(waiter.request);
  });
}

bool ByteShare::take(std::uint64_t bytes, Deadline deadline) {
  return bytes_ == 0 ? acquire({.bytes = bytes}, deadline) : take_first(bytes, deadline);
}

bool ByteShare::take_first(std::uint64_t bytes, Deadline deadline) {
  const std::uint64_t held = bytes_;
  if (held > 0 && try_take(bytes)) {
    return true;
  }
  release();
  return acquire({.bytes = held + bytes, .goes_first = true}, deadline);
}

bool ByteShare::acquire(ByteBudget::Request request, Deadline deadline) {
  if (bytes_ == 0) {
    caller_ = next_caller_;
  }
  const std::uint64_t bytes = request.bytes;
  request.held = bytes_;
  request.caller = caller_;
  if (budget_ != nullptr && !budget_->take(std::move(request), deadline)) {
    return false;
  }
  bytes_ += bytes;
  return true;
}

void ByteShare::release(std::uint64_t bytes) noexcept {
  bytes = std::min(bytes, bytes_);
  if (budget_ != nullptr) {
    budget_->release(bytes, caller_);
  }
  bytes_ -= bytes;
}

}  // namespace gradmill
