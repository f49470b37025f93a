// The disk-backed blob cache of a coordinator or compute node.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>

#include "base/blob.h"
#include "base/blob_buffer.h"
#include "base/spill_file.h"

namespace gradmill {

struct CacheOptions {
  std::string directory = temporary_directory();
  std::uint64_t disk_bytes = std::uint64_t{8} << 30U;
  /// The capacity of the memory tier, which takes blobs of up to a quarter of this size.
  std::uint64_t memory_bytes = std::uint64_t{32} << 20U;
};

/// A least-recently-used cache with two tiers. Small blobs start in memory and move to disk when
/// they are evicted from there. Blobs on disk are read-only mappings of unnamed files.
///
/// Holding a blob that the cache returned pins it. Pinned blobs count towards the capacity and are
/// never evicted. They alone may exceed the disk capacity, so no caller ever waits for space.
///
/// Thread-safe. Returned blobs and buffers may outlive the cache. allocate(), hold() and put() may
/// write to disk, and throw CacheError.
class BlobCache {
 public:
  explicit BlobCache(CacheOptions options = {}) : options_(std::move(options)) {}

  /// Reserves space for an incoming blob of `bytes` bytes, and returns a buffer in the right tier.
  [[nodiscard]] BlobBuffer allocate(std::uint64_t bytes);
  /// Moves bytes into the cache's storage without indexing them; they are freed with the last copy
  /// of the result. Returns bytes that this cache already holds unchanged, without I/O.
  [[nodiscard]] SharedBytes hold(const SharedBytes& bytes);
  /// Holds and indexes a blob. Returns the cached copy.
  Blob put(const Blob& blob);
  /// Returns a blob and marks it as recently used. Does no I/O.
  [[nodiscard]] std::optional<Blob> find(const Digest& digest);
  /// Removes a blob from the index. Its holders can still read it.
  void erase(const Digest& digest);
  /// Evicts unpinned blobs if their disk is nearly full. Call it periodically, so that an idle
  /// cache does not keep space from a store on the same disk.
  void trim();

  /// Like is_intact(), but erases a corrupt blob, and trusts a check of the last few seconds.
  [[nodiscard]] bool verify(const Blob& blob);
  /// Returns false if a cache has put `bytes` on disk and their checksum has changed since.
  [[nodiscard]] static bool is_intact(const SharedBytes& bytes);
  /// Returns the string or mapping behind bytes that a cache holds, and other bytes unchanged.
  [[nodiscard]] static SharedBytes content_of(const SharedBytes& bytes);

  [[nodiscard]] std::uint64_t disk_capacity() const noexcept { return options_.disk_bytes; }
  /// The bytes in use per tier, including reservations.
  [[nodiscard]] std::uint64_t disk_bytes() const noexcept { return disk_.usage->bytes; }
  [[nodiscard]] std::uint64_t memory_bytes() const noexcept { return memory_.usage->bytes; }

 private:
  struct Usage {
    std::atomic<std::uint64_t> bytes = 0;
    std::atomic<std::uint64_t> blobs = 0;
  };
  /// Counts one blob in a tier's usage until its last copy is destroyed.
  using Reservation = std::shared_ptr<Usage>;
  struct Holder;
  struct Entry {
    Blob blob;
    std::chrono::steady_clock::time_point trusted_until{};
  };
  using Entries = std::list<Entry>;
  struct Tier {
    std::shared_ptr<Usage> usage = std::make_shared<Usage>();
    Entries entries;  // Least recently used first.

    [[nodiscard]] Reservation reserve(std::uint64_t bytes) const;
  };

  /// Returns null if the blob belongs on disk.
  [[nodiscard]] Reservation reserve_memory(std::uint64_t bytes);
  [[nodiscard]] Reservation reserve_disk(std::uint64_t bytes);
  [[nodiscard]] SharedBytes hold_on_disk(SharedBytes bytes);
  /// Indexes a blob whose bytes this cache holds.
  Blob insert(const Blob& blob);
  /// Moves unpinned entries to `evicted` until one more blob of `bytes` fits into `capacity`, and
  /// returns whether it does. Requires the lock; destroy `evicted` after releasing it.
  bool evict(Tier& tier, std::uint64_t bytes, std::uint64_t capacity, Entries& evicted);
  /// Returns null unless this cache holds the bytes.
  [[nodiscard]] Tier* tier_of(const SharedBytes& bytes);

  const CacheOptions options_;
  std::mutex mutex_;  // Guards the entries and the index.
  Tier memory_;
  Tier disk_;
  std::unordered_map<Digest, Entries::iterator> index_;
};

}  // namespace gradmill
