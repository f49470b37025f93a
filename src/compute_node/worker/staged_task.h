// Connects a task to the caches of its node.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/blob_cache.h"
#include "base/lru_cache.h"
#include "compute_node/worker/model_cache.h"
#include "job/execution/task_runner.h"
#include "protocol/task.h"

namespace gradmill::node {

using PreparedShardPtr = std::shared_ptr<const job::PreparedShard>;
/// A shard's digest and its memory layout; see ml::samples_key().
using SampleKey = std::pair<Digest, std::string>;

/// What a node keeps between tasks. Thread-safe.
struct NodeCaches {
  BlobCache blobs;
  LruCache<SampleKey, job::PreparedShard> samples;
  ModelCache models;
};

/// A task with the inputs that have arrived so far. It pins them, so a task can run even if its
/// inputs exceed the caches. Not thread-safe.
class StagedTask {
 public:
  /// `caches` must outlive the task.
  StagedTask(const TaskRequest& request, NodeCaches& caches);

  /// Pins the inputs that are cached and returns the digests of the others. Does no I/O.
  [[nodiscard]] std::vector<Digest> gather();
  /// Runs the task, once no input is missing. Payloads, and an output above kInlineBytesMax, get
  /// their digests. Throws like TaskRunner::run() and ModelCache::put(), or Error(kFailed) for a
  /// corrupt input.
  [[nodiscard]] job::RunResult run(job::TaskRunner& runner, const job::TaskControl& control);

 private:
  /// Returns the blobs that the task reads, except those that it has in decoded form.
  [[nodiscard]] std::vector<Blob*> needed_blobs();
  /// Looks an input up in the cache, on its own or as a slice.
  [[nodiscard]] SharedBytes find_cached(const Blob& blob);
  [[nodiscard]] PreparedShardPtr decoded_shard();
  /// Returns what the decoded shard counts for in the sample cache.
  [[nodiscard]] std::uint64_t cache_cost() const;
  /// Drops a fit's previous checkpoint and, if it has yielded, caches what it needs to resume.
  void update_fit_caches(job::RunResult& outcome);

  /// Gives the payloads their digests, and caches those that a later task here may read.
  void finish_payloads(std::vector<Payload>& payloads);

  const TaskKey key_;
  const bool stores_payloads_;
  TaskInput input_;
  NodeCaches& caches_;
  SampleKey sample_key_;
  Blob shard_;
  std::vector<Blob> wholes_;  // Of the inputs that are slices of cached blobs.
  PreparedShardPtr samples_;
  ModelPtr model_;
};

}  // namespace gradmill::node
