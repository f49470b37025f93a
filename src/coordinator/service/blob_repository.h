// The coordinator's access to shards, weights and model files.
#pragma once

#include <atomic>
#include <optional>
#include <span>
#include <vector>

#include "base/blob_cache.h"
#include "base/error.h"
#include "coordinator/ports/job_store.h"
#include "coordinator/service/keyed_mutex.h"
#include "coordinator/service/upload_leases.h"

namespace gradmill::coordinator {

/// A blob that a job needs is missing from the store or corrupt.
class InputLost final : public Error {
 public:
  InputLost() : Error(ErrorCode::kFailed, "its data is missing or corrupt in the store") {}
};

/// A read-through, write-through cache of the store's blobs. Errors of the store propagate.
/// Thread-safe. Calls may block on I/O, so never make them under the scheduler's lock.
class BlobRepository {
 public:
  /// `store` must outlive the repository.
  explicit BlobRepository(JobStore& store, const CacheOptions& options = {})
      : store_(store), cache_(options) {}

  /// Stores a blob durably and caches it. Unless something references or pins the blob, it can be
  /// garbage-collected once the result is destroyed.
  BlobPin put(const Blob& content);
  /// Returns a blob, or nullopt if it is missing or corrupt. Concurrent callers share one read. If
  /// the cache's disk is full, the blob is returned in memory and is not cached.
  [[nodiscard]] std::optional<Blob> find(const BlobRef& ref);
  /// Like find(), but throws Error(kNotFound).
  [[nodiscard]] Blob get(const BlobRef& ref);
  /// Like find(), for running jobs; see job::BlobLoader. Throws InputLost, and reports every error
  /// of the store as Error(kUnavailable), so that the job waits for the store to recover.
  [[nodiscard]] Blob load_input(const BlobRef& ref);

  /// Like put(), for running jobs. It reports errors like load_input().
  [[nodiscard]] BlobPin store_input(const Blob& content);

  [[nodiscard]] JobStore& store() const { return store_; }
  /// See JobStore::pin_blobs().
  [[nodiscard]] BlobPin pin(std::span<const BlobRef> refs) { return store_.pin_blobs(refs); }
  /// See JobStore::missing_blobs().
  [[nodiscard]] std::vector<Digest> missing(std::span<const BlobRef> refs) {
    return store_.missing_blobs(refs);
  }

  /// For data that is not in the store: partial uploads, and weight updates.
  [[nodiscard]] BlobCache& cache() noexcept { return cache_; }
  /// Tracks the blobs that clients are uploading.
  [[nodiscard]] UploadLeases& upload_leases() noexcept { return upload_leases_; }

 private:
  [[nodiscard]] std::optional<Blob> find_cached(const BlobRef& ref);
  [[nodiscard]] std::optional<Blob> read_through(const BlobRef& ref);
  /// Logs only the first of consecutive failures, because callers retry.
  void log_failure(const char* event, const Error& error);

  JobStore& store_;
  BlobCache cache_;
  KeyedMutex<Digest> reads_;
  UploadLeases upload_leases_;
  std::atomic<bool> is_failing_ = false;
};

}  // namespace gradmill::coordinator
