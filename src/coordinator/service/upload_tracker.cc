#include "coordinator/service/upload_tracker.h"

#include <algorithm>
#include <cstddef>
#include <exception>
#include <iterator>
#include <utility>

namespace gradmill::coordinator {
namespace {

constexpr std::size_t kInlinedBlobsMax = 64;
constexpr std::size_t kUploadedBlobsMax = 1024;

void add_to_history(std::deque<Digest>& history, const Digest& blob, std::size_t length_max) {
  history.push_front(blob);
  history.resize(std::min(history.size(), length_max));
}

}  // namespace

bool UploadTracker::mark_inlined(const Digest& blob) {
  const std::lock_guard lock(mutex_);
  if (std::ranges::contains(inlined_, blob)) {
    return false;
  }
  add_to_history(inlined_, blob, kInlinedBlobsMax);
  return true;
}

std::uint64_t UploadTracker::sequence() {
  const std::lock_guard lock(mutex_);
  return sequence_;
}

void UploadTracker::upload(std::vector<Digest> blobs,
                           std::uint64_t since,
                           const std::function<void(const std::vector<Digest>&)>& send) {
  std::unique_lock lock(mutex_);
  for (;;) {
    const auto earlier = uploaded_.begin() + static_cast<std::ptrdiff_t>(std::min<std::uint64_t>(
                                                 uploaded_.size(), sequence_ - since));
    std::erase_if(blobs, [&](const Digest& blob) {
      return std::find(uploaded_.begin(), earlier, blob) != earlier;
    });
    if (blobs.empty()) {
      return;
    }
    std::vector<Digest> claimed;
    std::ranges::copy_if(blobs, std::back_inserter(claimed), [&](const Digest& blob) {
      return in_progress_.insert(blob).second;
    });
    if (claimed.empty()) {
      upload_ended_.wait(lock);
      continue;
    }
    lock.unlock();
    std::exception_ptr failure;
    try {
      send(claimed);
    } catch (...) {
      failure = std::current_exception();
    }
    lock.lock();
    for (const Digest& blob : claimed) {
      in_progress_.erase(blob);
      std::erase(blobs, blob);
      if (!failure) {
        add_to_history(uploaded_, blob, kUploadedBlobsMax);
        ++sequence_;
      }
    }
    upload_ended_.notify_all();
    if (failure) {
      std::rethrow_exception(failure);
    }
  }
}

}  // namespace gradmill::coordinator
