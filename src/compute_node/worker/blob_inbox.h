// Blobs on their way into a node.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/blob.h"
#include "base/byte_room.h"
#include "compute_node/worker/sample_cache.h"

namespace gradmill::node {

/// Whom a blob is for. Without a job: nobody has asked for it yet.
struct BlobUser {
  std::string coordinator;
  std::string job;
  bool is_weights = false;  ///< Of a round; the next ones replace them.

  friend bool operator==(const BlobUser&, const BlobUser&) = default;
};

/// Keeps weights and shards for the offers that need them: of each job the newest weights and few
/// shards, so that one with many short rounds takes nothing from the others. They, unfinished ones
/// and the prepared shards stay within one bound together: prepared shards make room first, then
/// the blobs that were not used for longest. But once a prepared shard was lost, the idle blobs of
/// other jobs that were used before it go, too. Thread-safe.
class BlobInbox final : public ByteRoom {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  /// Keeps at most `count_max` shards of a job. A blob is idle once it was not used for
  /// `idle_after`. `samples` must outlive it.
  BlobInbox(std::size_t count_max,
            std::uint64_t bytes_max,
            SampleCache& samples,
            std::chrono::milliseconds idle_after = std::chrono::seconds(2));

  /// Keeps `blob`, whatever is on its way: it had room while it came, or is small.
  void put(const BlobUser& user, const Blob& blob);
  /// The blob, which then counts as just used.
  [[nodiscard]] std::optional<Blob> find(const Digest& digest);
  void drop(const Digest& digest);
  /// Drops what is here for other jobs of the coordinator than these.
  void keep_jobs(const std::string& coordinator, const std::vector<std::string>& jobs);
  /// Drops those of which is_over(user, when it was last used) is true.
  void drop_if(const std::function<bool(const BlobUser&, TimePoint)>& is_over);
  [[nodiscard]] std::uint64_t bytes_max() const noexcept { return bytes_max_; }

  void take_room(std::uint64_t bytes) override;
  void give_room_back(std::uint64_t bytes) noexcept override;

 private:
  struct Entry {
    BlobUser user;
    Blob blob;
    TimePoint used{};
  };
  using Entries = std::list<Entry>;

  Entries::iterator erase(Entries::iterator entry);
  /// Drops the oldest ones of the user, so that one more is not too many.
  void make_room_among(const BlobUser& user);
  /// Drops the idle blobs of other jobs that a prepared shard of later use has given way to. A job
  /// that waits would else make one that runs fetch all its shards in each round.
  void drop_idle_beside(const BlobUser& user);
  /// Whether there is room for so much, now that blobs here have made what they can.
  [[nodiscard]] bool make_room(std::uint64_t bytes);
  [[nodiscard]] Entries::iterator locate(const Digest& digest);

  const std::size_t count_max_;
  const std::uint64_t bytes_max_;
  const std::chrono::milliseconds idle_after_;
  SampleCache& samples_;
  std::mutex mutex_;
  Entries entries_;               // newest first
  std::uint64_t bytes_ = 0;       // of them
  std::uint64_t unfinished_ = 0;  // bytes
};

}  // namespace gradmill::node
