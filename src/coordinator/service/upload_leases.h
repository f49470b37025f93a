// Keeps concurrent submissions, such as those of a grid search, from uploading the same data.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <set>
#include <span>
#include <vector>

#include "base/digest.h"
#include "base/time.h"

namespace gradmill::coordinator {

/// A connection's claim to upload some blobs. It expires unless it is renewed, so a stalled client
/// delays others only briefly. Thread-safe.
class UploadLease {
 public:
  static constexpr std::chrono::seconds kDuration{5};

  UploadLease(std::span<const Digest> blobs, TimePoint now)
      : blobs_(blobs.begin(), blobs.end()), expiry_(now + kDuration) {}

  void renew(TimePoint now) { expiry_ = now + kDuration; }

  [[nodiscard]] bool covers_any(std::span<const Digest> blobs, TimePoint now) const {
    return now < expiry_.load() &&
           std::ranges::any_of(blobs, [&](const Digest& blob) { return blobs_.contains(blob); });
  }

 private:
  const std::set<Digest> blobs_;
  std::atomic<TimePoint> expiry_;
};

/// Grants leases. They are advisory: an upload without one succeeds too. Thread-safe.
class UploadLeases {
 public:
  /// Returns a lease, which ends when it is destroyed, or null if any of `blobs` is already leased.
  [[nodiscard]] std::shared_ptr<UploadLease> acquire(std::span<const Digest> blobs, TimePoint now) {
    const std::lock_guard lock(mutex_);
    std::erase_if(leases_, [](const auto& lease) { return lease.expired(); });
    for (const std::weak_ptr<UploadLease>& entry : leases_) {
      if (const auto other = entry.lock(); other != nullptr && other->covers_any(blobs, now)) {
        return nullptr;
      }
    }
    auto lease = std::make_shared<UploadLease>(blobs, now);
    leases_.push_back(lease);
    return lease;
  }

 private:
  std::mutex mutex_;
  std::vector<std::weak_ptr<UploadLease>> leases_;
};

}  // namespace gradmill::coordinator
