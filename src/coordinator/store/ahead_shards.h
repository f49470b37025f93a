// The data of jobs, written before the commits that add them.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "base/blob.h"
#include "coordinator/store/files/file_system.h"
#include "coordinator/store/job_files.h"

namespace gradmill::coordinator {

/// Writes blobs among the shards, a few at a time, while others commit. Thread-safe: a caller waits
/// for another one only while that writes one of the same blobs.
class AheadShards {
 public:
  using Note = std::function<void(std::span<const Blob> there, std::span<const BlobRef> fresh)>;

  /// Files get their names under `writing`, which whoever commits or removes garbage holds; `note`
  /// is told of blobs that are there, and which of them are new, before it is let go. All but
  /// `note` must outlive this.
  AheadShards(const StatePaths& paths, FileSystem& files, std::mutex& writing, Note note)
      : paths_(paths), files_(files), writing_(writing), note_(std::move(note)) {}

  /// Books the blobs for a commit to write, until the caller lets the result go. Null if all booked
  /// ones would then be more than a few files, or reach `bytes_max`: these are for write().
  [[nodiscard]] std::shared_ptr<void> leave_to_commit(std::span<const Blob> blobs,
                                                      std::uint64_t bytes_max);
  /// They are awaited() for as long as the caller keeps the result. Throws
  /// std::system_error if there is no room. What cannot be written for another reason is
  /// left to the commit, which writes it or says what is wrong.
  [[nodiscard]] std::shared_ptr<void> write(std::span<const Blob> blobs);
  /// The blobs that commits to come will need, written or not.
  [[nodiscard]] std::set<Digest> awaited() const;
  /// Whether a result of write() has gone since this was last asked. Only then has awaited()
  /// shrunk, which takes long to tell for a job of many shards.
  [[nodiscard]] bool has_let_go();

 private:
  struct Load {
    std::size_t files = 0;
    std::uint64_t bytes = 0;
  };

  /// Waits until nobody writes any of them. They are the caller's until the result goes.
  [[nodiscard]] std::shared_ptr<void> claim(std::span<const Blob> blobs);
  /// Writes those that are not there as they should be. False if others have gone since they were
  /// found, with the last job that had them.
  [[nodiscard]] bool write_missing(std::span<const Blob> blobs);

  const StatePaths& paths_;
  FileSystem& files_;
  std::mutex& writing_;
  const Note note_;

  mutable std::mutex mutex_;
  std::condition_variable released_;
  std::set<Digest> claimed_;  // guarded by mutex_, as the next two
  std::vector<std::weak_ptr<const std::vector<Digest>>> awaited_;
  std::vector<std::weak_ptr<const Load>> left_to_commits_;
};

}  // namespace gradmill::coordinator
