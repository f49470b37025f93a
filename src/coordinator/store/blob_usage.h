// What the writers of blobs and the garbage collection must know about each other.
#pragma once

#include <algorithm>
#include <memory>
#include <mutex>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/store/blob_catalog.h"

namespace gradmill::coordinator::storage {

/// Tracks which blobs are pinned, and which are known to be stored intact. Thread-safe.
class BlobUsage : public std::enable_shared_from_this<BlobUsage> {
 public:
  [[nodiscard]] BlobPin pin(std::span<const Blob> blobs) {
    std::vector<BlobRef> refs(blobs.size());
    std::ranges::transform(blobs, refs.begin(), &Blob::ref);
    return pin(refs);
  }

  [[nodiscard]] BlobPin pin(std::span<const BlobRef> blobs) {
    HexDigests digests;
    for (const BlobRef& ref : blobs) {
      digests.insert(ref.digest.hex());
    }
    {
      const std::lock_guard lock(mutex_);
      pinned_.insert(digests.begin(), digests.end());
    }
    return {this, [self = shared_from_this(), digests = std::move(digests)](void*) {
              const std::lock_guard lock(self->mutex_);
              for (const std::string& digest : digests) {
                self->pinned_.erase(self->pinned_.find(digest));
              }
            }};
  }

  [[nodiscard]] bool is_pinned(const std::string& digest) {
    const std::lock_guard lock(mutex_);
    return pinned_.contains(digest);
  }

  /// Returns false if the blob is pinned. Otherwise the caller may delete it in the current write
  /// transaction: a thread that pins it later will store it again.
  [[nodiscard]] bool claim_for_deletion(const std::string& digest) {
    const std::lock_guard lock(mutex_);
    if (pinned_.contains(digest)) {
      return false;
    }
    intact_.erase(digest);
    return true;
  }

  [[nodiscard]] bool is_intact(const std::string& digest) {
    const std::lock_guard lock(mutex_);
    return intact_.contains(digest);
  }

  /// The caller must have pinned the blobs before it stored them.
  void mark_intact(std::span<const Blob> blobs) {
    const std::lock_guard lock(mutex_);
    for (const Blob& stored : blobs) {
      intact_.insert(stored.ref.digest.hex());
    }
  }

  void mark_unverified(const std::string& digest) {
    const std::lock_guard lock(mutex_);
    intact_.erase(digest);
  }

  /// Records that the object with this key is missing or corrupt.
  void mark_corrupt(const std::string& key) {
    const std::lock_guard lock(mutex_);
    corrupt_keys_.insert(key);
  }

  [[nodiscard]] bool is_corrupt(const std::string& key) {
    const std::lock_guard lock(mutex_);
    return corrupt_keys_.contains(key);
  }

 private:
  std::mutex mutex_;
  std::multiset<std::string> pinned_;
  HexDigests intact_;
  std::set<std::string> corrupt_keys_;
};

}  // namespace gradmill::coordinator::storage
