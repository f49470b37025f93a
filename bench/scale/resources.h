// The queues and caches of a simulated cluster.
#pragma once

#include <algorithm>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <vector>

#include "base/blob.h"
#include "simulation/world.h"

namespace gradmill::bench {

using simulation::World;

[[nodiscard]] inline Duration duration_of(double seconds) {
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
}

/// Identical servers with one FIFO queue, such as cores or a disk.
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

  [[nodiscard]] double busy_seconds() const { return busy_seconds_; }

 private:
  World& world_;
  std::vector<TimePoint> free_at_;
  double busy_seconds_ = 0;
};

/// Starts something that takes simulated time, and calls its argument at the end.
using Activity = std::function<void(const World::Event& done)>;

/// Runs activities in order, up to `width` at a time, and then calls `done`.
inline void run_activities(std::vector<Activity> activities,
                           std::size_t width,
                           const World::Event& done) {
  struct Batch : std::enable_shared_from_this<Batch> {
    void start_next() {
      if (started < activities.size()) {
        activities[started++]([self = shared_from_this()] {
          ++self->ended == self->activities.size() ? self->done() : self->start_next();
        });
      }
    }

    std::vector<Activity> activities;
    World::Event done;
    std::size_t started = 0;
    std::size_t ended = 0;
  };
  if (activities.empty()) {
    return done();
  }
  const auto batch = std::make_shared<Batch>();
  batch->activities = std::move(activities);
  batch->done = done;
  for (std::size_t n = 0; n < width; ++n) {
    batch->start_next();
  }
}

/// Machines with full-duplex links to one switch. A flow gets an equal share of its sender's link
/// or of its receiver's, whichever is less. TCP would also use what that leaves over.
class Network {
 public:
  using Machine = std::size_t;

  explicit Network(World& world) : world_(world) {}

  [[nodiscard]] Machine add_machine(double seconds_per_byte) {
    links_.push_back({seconds_per_byte});
    return links_.size() - 1;
  }

  void send(Machine from, Machine to, std::uint64_t bytes, World::Event done) {
    advance();
    links_[from].bytes += bytes;
    links_[to].bytes += bytes;
    total_bytes_ += bytes;
    ++links_[from].outbound;
    ++links_[to].inbound;
    flows_.push_back({from, to, static_cast<double>(bytes), std::move(done)});
    schedule();
  }

  /// Returns what a machine has sent and received.
  [[nodiscard]] std::uint64_t bytes_of(Machine machine) const { return links_[machine].bytes; }
  [[nodiscard]] std::uint64_t total_bytes() const { return total_bytes_; }

 private:
  struct Link {
    double seconds_per_byte = 0;
    double outbound = 0;  // The number of flows.
    double inbound = 0;
    std::uint64_t bytes = 0;
  };
  struct Flow {
    Machine from = 0;
    Machine to = 0;
    double bytes_left = 0;
    World::Event done;
  };

  [[nodiscard]] double seconds_per_byte(const Flow& flow) const {
    constexpr double kFastest = 1e-15;
    const Link& from = links_[flow.from];
    const Link& to = links_[flow.to];
    return std::max(
        {kFastest, from.seconds_per_byte * from.outbound, to.seconds_per_byte * to.inbound});
  }

  void advance() {
    const double seconds = to_seconds(world_.now() - std::exchange(updated_at_, world_.now()));
    for (Flow& flow : flows_) {
      flow.bytes_left -= seconds / seconds_per_byte(flow);
    }
  }

  /// Arranges for the next flow to end, unless the rates change first.
  void schedule() {
    const auto seconds_left = [this](const Flow& flow) {
      return std::max(0.0, flow.bytes_left) * seconds_per_byte(flow);
    };
    const std::uint64_t version = ++version_;
    if (const auto first = std::ranges::min_element(flows_, {}, seconds_left);
        first != flows_.end()) {
      world_.after(duration_of(seconds_left(*first)), [this, first, version] {
        if (version == version_) {
          advance();
          --links_[first->from].outbound;
          --links_[first->to].inbound;
          const World::Event done = std::move(first->done);
          flows_.erase(first);
          schedule();
          done();
        }
      });
    }
  }

  World& world_;
  std::vector<Link> links_;
  std::list<Flow> flows_;
  TimePoint updated_at_{};
  std::uint64_t version_ = 0;
  std::uint64_t total_bytes_ = 0;
};

/// The keys of an LRU cache. It keeps the newest entry whatever its size.
class CacheModel {
 public:
  explicit CacheModel(std::uint64_t capacity) : capacity_(capacity) {}

  [[nodiscard]] bool contains(const BlobRef& blob) const { return index_.contains(blob); }

  /// Makes `blob` the most recently used entry. Returns whether it was already cached.
  bool touch(const BlobRef& blob) {
    const bool was_cached = erase(blob);
    while (bytes_ + blob.bytes > capacity_ && !entries_.empty()) {
      erase(BlobRef(entries_.back()));
    }
    bytes_ += blob.bytes;
    index_[blob] = entries_.insert(entries_.begin(), blob);
    return was_cached;
  }

  bool erase(const BlobRef& blob) {
    const auto entry = index_.extract(blob);
    if (entry) {
      entries_.erase(entry.mapped());
      bytes_ -= blob.bytes;
    }
    return !entry.empty();
  }

 private:
  std::uint64_t capacity_;
  std::uint64_t bytes_ = 0;
  std::list<BlobRef> entries_;
  std::map<BlobRef, std::list<BlobRef>::iterator> index_;
};

}  // namespace gradmill::bench
