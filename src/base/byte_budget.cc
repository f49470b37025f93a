#include "base/byte_budget.h"

#include <algorithm>

#include "base/check.h"

namespace gradmill {

bool ByteBudget::take(Request request, Clock::time_point deadline) {
  if (request.bytes > bytes_max_ || request.held > bytes_max_ - request.bytes) {
    return false;
  }
  std::unique_lock lock(mutex_);
  const auto account = accounts_.try_emplace(request.caller).first;
  const auto behind = request.goes_first ? line_.begin() : line_.end();
  const auto place = line_.emplace(behind, std::move(request));
  ++account->second.waiters;
  serve_waiters();
  place->called.wait_until(lock, deadline, [&] { return closed_ || place->is_served; });
  const bool is_served = place->is_served;
  line_.erase(place);
  if (--account->second.waiters == 0 && account->second.bytes == 0) {
    accounts_.erase(account);
  }
  if (!is_served) {
    serve_waiters();
  }
  return is_served;
}

bool ByteBudget::is_beyond_threshold(const Request& request) const {
  const std::uint64_t own = accounts_.at(request.caller).bytes;
  // A request that is its caller's only one may be of any size.
  return !request.caller.empty() && own > request.held &&
         own + 2 * request.bytes > bytes_max_ - taken_;
}

void ByteBudget::serve_waiters() noexcept {
  ++passes_;
  for (Waiter& waiter : line_) {
    const Request& request = waiter.request;
    Account& account = accounts_.find(request.caller)->second;
    if (waiter.is_served || account.passed_over_in == passes_) {
      continue;
    }
    if (is_beyond_threshold(request)) {
      account.passed_over_in = passes_;
      continue;
    }
    if (closed_ || request.bytes > bytes_max_ - taken_) {
      return;
    }
    taken_ += request.bytes;
    account.bytes += request.bytes;
    waiter.is_served = true;
    waiter.called.notify_one();
  }
}

void ByteBudget::give_back(std::uint64_t bytes, const std::string& caller) noexcept {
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
  for (Waiter& waiter : line_) {
    waiter.called.notify_one();
  }
}

std::uint64_t ByteBudget::taken() const {
  const std::lock_guard lock(mutex_);
  return taken_;
}

bool ByteBudget::is_wanted(const std::string& caller) const {
  const std::lock_guard lock(mutex_);
  return std::any_of(line_.begin(), line_.end(), [&](const Waiter& waiter) {
    return !waiter.is_served &&
           (waiter.request.caller == caller || !is_beyond_threshold(waiter.request));
  });
}

bool ByteBudget::is_wanted_by_others(const std::string& caller) const {
  const std::lock_guard lock(mutex_);
  return std::any_of(line_.begin(), line_.end(), [&](const Waiter& waiter) {
    return !waiter.is_served && waiter.request.caller != caller &&
           !is_beyond_threshold(waiter.request);
  });
}

bool ByteShare::take(std::uint64_t bytes, Deadline deadline) {
  return bytes_ == 0 ? ask({.bytes = bytes}, deadline) : take_first(bytes, deadline);
}

bool ByteShare::take_first(std::uint64_t bytes, Deadline deadline) {
  const std::uint64_t held = bytes_;
  if (held > 0 && try_take(bytes)) {
    return true;
  }
  give_back();
  return ask({.bytes = held + bytes, .goes_first = true}, deadline);
}

bool ByteShare::ask(ByteBudget::Request request, Deadline deadline) {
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

void ByteShare::give_back(std::uint64_t bytes) noexcept {
  bytes = std::min(bytes, bytes_);
  if (budget_ != nullptr) {
    budget_->give_back(bytes, caller_);
  }
  bytes_ -= bytes;
}

}  // namespace gradmill
