// Validates the rounds of a job with a RoundsPlan.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "base/blob.h"
#include "base/blob_loader.h"
#include "ml/training/samples.h"
#include "model/evaluation/measurement.h"
#include "protocol/job_specification.h"
#include "protocol/validation_result.h"

namespace gradmill::evaluation {

/// A memory budget, shared by all jobs, for caching preprocessed validation data. Thread-safe.
class ValidationCacheBudget {
 public:
  explicit ValidationCacheBudget(std::uint64_t bytes_max) : bytes_max_(bytes_max) {}
  /// Tries to reserve `more` bytes of the validation data cache for a job that already holds `held`
  /// bytes. A job may hold at most half of what other jobs leave free, so that a large job cannot
  /// starve later ones.
  [[nodiscard]] bool try_reserve(std::uint64_t held, std::uint64_t more) {
    const std::lock_guard lock(mutex_);
    const std::uint64_t others = taken_ - held;
    if (others >= bytes_max_ || held + more > (bytes_max_ - others) / 2) {
      return false;
    }
    taken_ += more;
    return true;
  }
  void release(std::uint64_t bytes) {
    const std::lock_guard lock(mutex_);
    taken_ -= bytes;
  }

 private:
  const std::uint64_t bytes_max_;
  std::mutex mutex_;
  std::uint64_t taken_ = 0;  // guarded by mutex_
};

/// A job's validation rows, preprocessed for inference lazily, in chunks. Chunks are cached while
/// the memory budget allows and are otherwise rebuilt on each use. Not thread-safe.
class ValidationRows {
 public:
  /// `load` provides the job's shards when their rows are requested.
  ValidationRows(std::shared_ptr<const JobSpecification> specification,
                 BlobLoader load,
                 ValidationCacheBudget& budget)
      : specification_(std::move(specification)), load_(std::move(load)), budget_(budget) {}
  ValidationRows(const ValidationRows&) = delete;
  ValidationRows& operator=(const ValidationRows&) = delete;
  ~ValidationRows() { budget_.release(cached_bytes_); }

  /// Validates a round's weights. Throws like measure().
  [[nodiscard]] ValidationResult validate(const Blob& weights, const std::stop_token& stop);
  /// Returns the chunk of preprocessed validation rows with index `number`, or null past the end.
  /// Evaluating a chunk takes about a millisecond. Errors of the loader propagate.
  [[nodiscard]] std::shared_ptr<const ml::Samples> chunk(std::size_t number);

 private:
  struct Chunk {
    BlobRef shard;
    std::uint32_t first = 0;
    std::uint32_t count = 0;
    std::shared_ptr<const ml::Samples> cached;
  };
  void split_into_chunks();

  const std::shared_ptr<const JobSpecification> specification_;
  const BlobLoader load_;
  Blob shard_;  // The shard of the chunk that was built last.
  ValidationCacheBudget& budget_;
  std::vector<Chunk> chunks_;
  std::uint64_t cached_bytes_ = 0;
};

}  // namespace gradmill::evaluation
