#include "coordinator/store/loose_objects.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <iterator>
#include <utility>

#include "base/concurrently.h"

namespace gradmill::coordinator::storage {

LooseObjectPtr LooseObjects::create(std::string key, const BlobRef& ref, BlobPin pin) {
  const auto release = [state = state_](LooseObject* released) {
    const std::unique_ptr<LooseObject> object(released);
    const std::lock_guard lock(state->mutex);
    if (const auto found = state->by_digest.find(object->ref.digest.hex());
        found != state->by_digest.end() && found->second.expired()) {
      state->by_digest.erase(found);
    }
    if (!object->may_have_row) {
      state->unused_keys.push_back(object->key);
      state->has_unused.notify_one();
    }
  };
  if (const std::lock_guard lock(state_->mutex); !deleter_.joinable()) {
    deleter_ = std::jthread(std::bind_front(&LooseObjects::delete_unused, this));
  }
  return {new LooseObject{std::move(key), ref, std::move(pin)}, release};
}

LooseObjectPtr LooseObjects::publish(const LooseObjectPtr& object) {
  const std::lock_guard lock(state_->mutex);
  std::weak_ptr<LooseObject>& known = state_->by_digest[object->ref.digest.hex()];
  if (LooseObjectPtr earlier = known.lock()) {
    return earlier;
  }
  known = object;
  return object;
}

void LooseObjects::withdraw(const LooseObjectPtr& object) {
  const std::lock_guard lock(state_->mutex);
  if (const auto found = state_->by_digest.find(object->ref.digest.hex());
      found != state_->by_digest.end() && !found->second.owner_before(object) &&
      !object.owner_before(found->second)) {
    state_->by_digest.erase(found);
  }
}

LooseObjectPtr LooseObjects::find(const std::string& digest) {
  const std::lock_guard lock(state_->mutex);
  const auto found = state_->by_digest.find(digest);
  return found == state_->by_digest.end() ? nullptr : found->second.lock();
}

void LooseObjects::keep_with(LooseObjectPtr object, const SharedBytes& bytes) {
  const std::lock_guard lock(state_->mutex);
  loans_.emplace_back(std::move(object), bytes);
}

void LooseObjects::delete_unused(const std::stop_token& stop) {
  constexpr std::chrono::seconds kLoanCheckInterval{1};
  constexpr std::size_t kConcurrentDeletions = 8;
  while (!stop.stop_requested()) {
    std::vector<std::string> keys;
    std::vector<Loan> ended;  // Released without the lock, which their deleters take.
    {
      std::unique_lock lock(state_->mutex);
      state_->has_unused.wait_for(
          lock, stop, kLoanCheckInterval, [&] { return !state_->unused_keys.empty(); });
      keys.swap(state_->unused_keys);
      const auto expired = std::partition(
          loans_.begin(), loans_.end(), [](const Loan& loan) { return !loan.second.expired(); });
      std::move(expired, loans_.end(), std::back_inserter(ended));
      loans_.erase(expired, loans_.end());
    }
    try {
      call_concurrently(keys.size(), kConcurrentDeletions, [&](std::size_t n) {
        if (!stop.stop_requested()) {
          objects_.remove(keys[n]);
        }
      });
    } catch (const std::exception&) {  // The garbage collection finds the rest.
    }
  }
}

}  // namespace gradmill::coordinator::storage
