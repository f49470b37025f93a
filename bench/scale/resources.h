// The queues and caches of a simulated cluster.
#pragma once

#include <algorithm>
#include <list>
#include <vector>

#include "base/blob.h"
#include "simulation/world.h"

namespace gradmill::bench {

using simulation::World;

[[nodiscard]] inline Duration duration_of(double seconds) {
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
}

/// Identical servers with one FIFO queue, such as cores, a disk or one direction of a link.
class Resource {
 public:
  Resource(World& world, std::size_t servers) : world_(world), free_at_(servers) {}

  /// Occupies the first free server, and then calls `done`.
  void use(double seconds, World::Event done) {
    TimePoint& free_at = *std::ranges::min_element(free_at_);
    free_at = std::max(free_at, world_.now()) + duration_of(seconds);
    busy_seconds_ += seconds;
    world_.at(free_at, std::move(done));
  }

  /// Like use(), but in time slices, so that users share the resource as TCP streams share a link.
  void share(double seconds, const World::Event& done) {
    constexpr double kSlice = 1e-3;
    if (seconds <= kSlice) {
      use(seconds, done);
    } else {
      use(kSlice, [this, seconds, done] { share(seconds - kSlice, done); });
    }
  }

  [[nodiscard]] double busy_seconds() const { return busy_seconds_; }

 private:
  World& world_;
  std::vector<TimePoint> free_at_;
  double busy_seconds_ = 0;
};

/// The keys of an LRU cache. It keeps the newest entry whatever its size.
class CacheModel {
 public:
  explicit CacheModel(std::uint64_t capacity) : capacity_(capacity) {}

  /// Makes `blob` the most recently used entry. Returns whether it was already cached.
  bool touch(const BlobRef& blob) {
    const bool was_cached = entries_.remove(blob) > 0;
    bytes_ += was_cached ? 0 : blob.bytes;
    for (; bytes_ > capacity_ && !entries_.empty(); entries_.pop_back()) {
      bytes_ -= entries_.back().bytes;
    }
    entries_.push_front(blob);
    return was_cached;
  }

 private:
  std::uint64_t capacity_;
  std::uint64_t bytes_ = 0;
  std::list<BlobRef> entries_;
};

}  // namespace gradmill::bench
