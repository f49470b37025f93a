#include "coordinator/service/upload_tracker.h"

#include <algorithm>
#include <cstddef>
#include <exception>
#include <utility>

namespace gradmill::coordinator {
namespace {

void add_to_history(std::deque<Digest>& history, const Digest& blob) {
  constexpr std::size_t kLengthMax = 64;
  history.push_front(blob);
  history.resize(std::min(history.size(), kLengthMax));
}

}  // namespace

bool UploadTracker::mark_inlined(const Digest& blob) {
  const std::lock_guard lock(mutex_);
  if (std::ranges::find(inlined_, blob) != inlined_.end()) {
    return false;
  }
  add_to_history(inlined_, blob);
  return true;
}

std::uint64_t UploadTracker::sequence() {
  const std::lock_guard lock(mutex_);
  return sequence_;
}

void UploadTracker::upload(const Digest& blob,
                           std::uint64_t since,
                           const std::function<void()>& send) {
  std::unique_lock lock(mutex_);
  upload_ended_.wait(lock, [&] { return !in_progress_.contains(blob); });
  const auto found = std::ranges::find(uploaded_, blob);
  if (found != uploaded_.end() && std::cmp_less(found - uploaded_.begin(), sequence_ - since)) {
    return;
  }
  in_progress_.insert(blob);
  lock.unlock();
  std::exception_ptr failure;
  try {
    send();
  } catch (...) {
    failure = std::current_exception();
  }
  lock.lock();
  in_progress_.erase(blob);
  upload_ended_.notify_all();
  if (failure) {
    std::rethrow_exception(failure);
  }
  add_to_history(uploaded_, blob);
  ++sequence_;
}

}  // namespace gradmill::coordinator
