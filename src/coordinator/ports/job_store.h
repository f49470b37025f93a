// Durable storage for jobs, their results, models and cluster membership.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob.h"
#include "base/blob_cache.h"
#include "base/disk_space.h"
#include "coordinator/ports/direct_store.h"
#include "coordinator/scheduler/job_event.h"
#include "coordinator/scheduler/record.h"

namespace gradmill::coordinator {

/// How long idempotency keys are stored, and so how long a client may retry a request.
inline constexpr std::chrono::hours kCallsKept{24};

/// The durable state that a coordinator loads when it becomes the leader.
struct StoredState {
  std::string coordinator;        ///< The cluster's random id, shared by all its coordinators.
  std::uint64_t epoch = 0;        ///< Increases whenever a coordinator becomes the leader.
  std::vector<StoredJob> jobs;    ///< In order of submission, including finished jobs.
  std::vector<StoredNode> nodes;  ///< Nodes that joined or were added or removed at run time.
  SchedulingMode scheduling = SchedulingMode::kGlobal;
  std::uint32_t keep_jobs = 0;  ///< The largest --keep-jobs of any start; at least 1.
  std::vector<ModelVersion> models;
  std::vector<ModelAliases> aliases;  ///< One entry per model, including deleted models.
  std::vector<CallMade> calls;        ///< Idempotency keys of the last kCallsKept, oldest first.
};

/// Blobs that nothing references.
struct Garbage {
  std::vector<std::string> files;  ///< The blobs' names, for display.
  std::uint64_t bytes = 0;         ///< Their total size.
};

/// What monitoring needs to know about the store.
struct StoreHealth {
  std::map<std::string, DiskSpace> disks;  ///< The local disks, by what they hold.
  std::uint64_t failed_writes = 0;  ///< Of jobs, models and files, including refusals and retries.
};

/// What a dry run of garbage collection would delete.
struct Deletions {
  std::vector<std::string> jobs{};
  bool checkpoints = false;  ///< Those of all failed jobs, which then cannot be resumed.
  std::vector<ModelRemoved> models{};
  std::vector<FileRef> files{};
};

/// Bytes by kind; see CoordinatorStatus::space in the IDL.
using SpaceUsage = std::map<std::string, std::int64_t>;

/// Stores records so that they survive a crash or a failover.
///
/// Only one thread at a time may call commit(); the other methods are thread-safe. All throw
/// Error(kUnavailable) while the database or blob store is unreachable or another coordinator has
/// become the leader, and Error(kFailed) for a full disk or corrupt data. The methods that return a
/// blob verify its digest, and return nullopt (and log an error) if it is missing or corrupt.
class JobStore {
 public:
  virtual ~JobStore() = default;

  /// Reads the durable state. Call it once, before any other method. Throws Error(kInvalidInput) if
  /// the store is unusable. A corrupt entry is dropped if it is recomputable, and else fails its
  /// job.
  [[nodiscard]] virtual StoredState load() = 0;
  /// Stores the records' blobs, then applies the records in one transaction. After an exception the
  /// outcome is unknown; committing the same records again, with or without more, is safe.
  /// Throws OutOfDiskSpace rather than use the disk's reserve for blobs or the progress of jobs,
  /// unless the records also cancel a job.
  virtual void commit(std::span<const Record> records) = 0;
  /// Throws OutOfDiskSpace if only the reserve is left.
  virtual void check_space() = 0;
  /// Does not query the database, so it also works during an outage.
  [[nodiscard]] virtual StoreHealth health() = 0;
  /// Stores blobs ahead of the commit that references them, which keeps that commit short.
  [[nodiscard]] virtual BlobPin put_blobs(std::span<const Blob> blobs) = 0;
  /// Protects blobs from garbage collection, including those that are stored later. Does no I/O.
  [[nodiscard]] virtual BlobPin pin_blobs(std::span<const BlobRef> refs) = 0;
  /// Returns the blobs that are not stored, without reading the others. Pin the blobs first.
  [[nodiscard]] virtual std::vector<Digest> missing_blobs(std::span<const BlobRef> refs) = 0;

  /// Reads any stored blob: a shard, a job's output or a model file. If `cache` is not null, a
  /// large blob is streamed into one of its buffers, which may throw CacheError.
  [[nodiscard]] virtual std::optional<Blob> read_blob(const BlobRef& ref, BlobCache* cache) = 0;
  /// Reads a stored blob into memory.
  [[nodiscard]] std::optional<Blob> blob(const BlobRef& ref) { return read_blob(ref, nullptr); }
  /// Returns null unless nodes can reach the blobs, which requires S3.
  [[nodiscard]] virtual DirectStore* direct() { return nullptr; }

  /// Reads what a failed job needs to resume. Returns nullopt if an entry is corrupt and not
  /// recomputable.
  [[nodiscard]] virtual std::optional<SavedWork> saved_work(const std::string& job) = 0;
  /// Returns the version that a job's StateChanged::file has added, even if it was deleted since.
  [[nodiscard]] virtual std::optional<FileRef> output_file(const std::string& job) = 0;
  /// Returns up to `limit` finished rounds after round `after`, optionally with per-task timings.
  [[nodiscard]] virtual std::vector<RoundReport> rounds(const std::string& job,
                                                        std::uint32_t after,
                                                        std::uint32_t limit,
                                                        bool with_tasks) = 0;
  /// Returns up to `limit` of the job's events whose sequence number exceeds `after`.
  [[nodiscard]] virtual std::vector<JobEvent> events(const std::string& job,
                                                     std::uint64_t after,
                                                     std::uint32_t limit) = 0;
  /// Returns the sequence number that precedes the job's last `count` events, or 0 if there is
  /// none.
  [[nodiscard]] virtual std::uint64_t before_last_events(const std::string& job,
                                                         std::uint32_t count) = 0;

  /// Deletes the blobs that are neither referenced nor pinned. May run concurrently with commits.
  virtual Garbage collect_garbage() = 0;
  /// Returns the blobs that would be unreferenced after `pending` and release_job_data(). Changes
  /// nothing.
  [[nodiscard]] virtual Garbage list_garbage(const Deletions& pending) = 0;
  /// Makes finished jobs release the blobs that they no longer need, including their copies of
  /// deleted files and model versions.
  virtual void release_job_data() = 0;
  /// Returns the finished prediction jobs whose output would repeat parts of a deleted file after
  /// `pending`. Only deleting such a job removes that content.
  [[nodiscard]] virtual std::vector<std::string> jobs_with_deleted_content(
      const Deletions& pending) = 0;
  /// Returns the space in use by kind.
  [[nodiscard]] virtual SpaceUsage space() = 0;
  /// Returns the total size of the stored blobs in bytes.
  [[nodiscard]] virtual std::uint64_t bytes() = 0;
};

}  // namespace gradmill::coordinator
