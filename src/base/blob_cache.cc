#include "base/blob_cache.h"

#include <algorithm>
#include <utility>

#include "base/checksum.h"
#include "base/disk_space.h"

namespace gradmill {
namespace {

// Each file is one mapping, and Linux allows a process 65,530 of them by default.
constexpr std::uint64_t kBlobsPerTier = 32'768;
constexpr std::uint64_t kCacheFilesMax = 55'000;  // Including pinned blobs.
// The cache shrinks to leave this much free, because the store may be on the same disk.
constexpr std::uint64_t kDiskHeadroomBytes = std::uint64_t{1} << 30U;
// A blob that was just verified is served from the page cache rather than from the disk.
constexpr std::chrono::seconds kVerificationLifetime{5};

/// Returns how many bytes of a disk a cache may use, if it uses `cached` bytes now.
std::uint64_t cache_share(const DiskSpace& space, std::uint64_t cached) {
  const std::uint64_t usable = cached + space.available;
  const std::uint64_t headroom = std::clamp(usable / 2, 2 * space.reserve(), kDiskHeadroomBytes);
  return usable - std::min(usable, headroom);
}

}  // namespace

/// The deleter of held bytes. Their use count is separate from that of `content`, so it counts the
/// pins.
struct BlobCache::Holder {
  SharedBytes content;
  Reservation reservation;
  std::optional<std::uint64_t> file_checksum{};

  void operator()(const std::string_view* /*unused*/) noexcept { *this = {}; }
};

BlobCache::Reservation BlobCache::Tier::reserve(std::uint64_t bytes) const {
  usage->bytes += bytes;
  ++usage->blobs;
  return {usage.get(), [owner = usage, bytes](Usage* /*unused*/) {
            owner->bytes -= bytes;
            --owner->blobs;
          }};
}

BlobBuffer BlobCache::allocate(std::uint64_t bytes) {
  const Reservation in_memory = reserve_memory(bytes);
  Reservation reservation = in_memory ? in_memory : reserve_disk(bytes);
  BlobBuffer buffer = in_memory ? BlobBuffer() : BlobBuffer(options_.directory);
  buffer.attach(std::move(reservation));
  buffer.reserve(bytes);
  return buffer;
}

SharedBytes BlobCache::hold(const SharedBytes& bytes) {
  if (tier_of(bytes) != nullptr) {
    return bytes;
  }
  if (Reservation reservation = is_file_backed(bytes) ? nullptr : reserve_memory(bytes->size())) {
    return {bytes.get(), Holder{bytes, std::move(reservation)}};
  }
  return hold_on_disk(bytes);
}

SharedBytes BlobCache::hold_on_disk(SharedBytes bytes) {
  Reservation reservation = reserve_disk(bytes->size());
  const std::uint64_t expected = checksum(*bytes);
  if (!is_file_backed(bytes)) {
    BlobBuffer file(options_.directory);
    file.append(*bytes);
    bytes = file.finish();
  }
  return {bytes.get(), Holder{bytes, std::move(reservation), expected}};
}

Blob BlobCache::put(const Blob& blob) {
  const std::optional<Blob> cached = find(blob.ref.digest);
  return cached ? *cached : insert({blob.ref, hold(blob.bytes)});
}

Blob BlobCache::insert(const Blob& blob) {
  Entries added = {Entry{blob}};
  const std::lock_guard lock(mutex_);
  const auto [position, is_new] = index_.try_emplace(blob.ref.digest, added.begin());
  if (is_new) {
    Entries& entries = tier_of(blob.bytes)->entries;
    entries.splice(entries.end(), added);
  }
  return position->second->blob;
}

std::optional<Blob> BlobCache::find(const Digest& digest) {
  const std::lock_guard lock(mutex_);
  const auto found = index_.find(digest);
  if (found == index_.end()) {
    return std::nullopt;
  }
  Entries& entries = tier_of(found->second->blob.bytes)->entries;
  entries.splice(entries.end(), entries, found->second);
  return found->second->blob;
}

void BlobCache::erase(const Digest& digest) {
  Entries erased;  // Freed after the lock is released.
  const std::lock_guard lock(mutex_);
  if (const auto found = index_.find(digest); found != index_.end()) {
    erased.splice(erased.end(), tier_of(found->second->blob.bytes)->entries, found->second);
    index_.erase(found);
  }
}

void BlobCache::trim() {
  const auto space = disk_bytes() == 0 ? std::nullopt : disk_space(options_.directory);
  if (space) {
    Entries evicted;
    const std::lock_guard lock(mutex_);
    static_cast<void>(evict(disk_, 0, cache_share(*space, disk_bytes()), evicted));
  }
}

bool BlobCache::verify(const Blob& blob) {
  const auto entry = [&]() -> Entry* {
    const auto found = index_.find(blob.ref.digest);
    return found != index_.end() && found->second->blob.bytes == blob.bytes ? &*found->second
                                                                            : nullptr;
  };
  std::unique_lock lock(mutex_);
  if (const Entry* const known = entry();
      known != nullptr && std::chrono::steady_clock::now() < known->trusted_until) {
    return true;
  }
  lock.unlock();
  if (!is_intact(blob.bytes)) {
    erase(blob.ref.digest);
    return false;
  }
  lock.lock();
  if (Entry* const known = entry()) {
    known->trusted_until = std::chrono::steady_clock::now() + kVerificationLifetime;
  }
  return true;
}

bool BlobCache::is_intact(const SharedBytes& bytes) {
  const auto* const holder = std::get_deleter<Holder>(bytes);
  return holder == nullptr || !holder->file_checksum || holder->file_checksum == checksum(*bytes);
}

SharedBytes BlobCache::content_of(const SharedBytes& bytes) {
  const auto* const holder = std::get_deleter<Holder>(bytes);
  return holder == nullptr ? bytes : holder->content;
}

BlobCache::Reservation BlobCache::reserve_memory(std::uint64_t bytes) {
  if (bytes > options_.memory_bytes / 4) {
    return nullptr;
  }
  Entries evicted;
  std::unique_lock lock(mutex_);
  Reservation reservation =
      evict(memory_, bytes, options_.memory_bytes, evicted) ? memory_.reserve(bytes) : nullptr;
  lock.unlock();
  try {
    for (const Entry& entry : evicted) {
      insert({entry.blob.ref, hold_on_disk(entry.blob.bytes)});
    }
  } catch (const CacheError&) {  // The evicted blobs can be fetched again.
  }
  return reservation;
}

BlobCache::Reservation BlobCache::reserve_disk(std::uint64_t bytes) {
  const std::optional<DiskSpace> space = disk_space(options_.directory);
  const std::uint64_t capacity =
      std::min(options_.disk_bytes, space ? cache_share(*space, disk_bytes()) : UINT64_MAX);
  Entries evicted;
  const std::lock_guard lock(mutex_);
  if (!evict(disk_, bytes, capacity, evicted) && disk_.usage->blobs >= kCacheFilesMax) {
    throw CacheError("too many blobs are in use");
  }
  return disk_.reserve(bytes);
}

bool BlobCache::evict(Tier& tier, std::uint64_t bytes, std::uint64_t capacity, Entries& evicted) {
  std::uint64_t needed = tier.usage->bytes + bytes;
  const auto fits = [&] {
    return needed <= capacity && tier.usage->blobs - evicted.size() < kBlobsPerTier;
  };
  for (auto next = tier.entries.begin(); next != tier.entries.end() && !fits();) {
    const auto entry = next++;
    // Only the index can add a pin to an unpinned blob, so the lock keeps this count at 1.
    if (entry->blob.bytes.use_count() == 1) {
      needed -= entry->blob.bytes->size();
      index_.erase(entry->blob.ref.digest);
      evicted.splice(evicted.end(), tier.entries, entry);
    }
  }
  return fits();
}

BlobCache::Tier* BlobCache::tier_of(const SharedBytes& bytes) {
  const auto* const holder = std::get_deleter<Holder>(bytes);
  for (Tier* const tier : {&memory_, &disk_}) {
    if (holder != nullptr && holder->reservation == tier->usage) {
      return tier;
    }
  }
  return nullptr;
}

}  // namespace gradmill
