// A real training job whose tasks run once, however many simulated clusters ask for them.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "job/durable.h"
#include "job/execution/task_runner.h"

namespace gradmill::bench {

/// Calls `work` and returns its CPU time, which other processes affect less than its wall time.
double cpu_seconds(const std::function<void()>& work);

/// Returns the blobs that a node needs for a task.
[[nodiscard]] std::vector<Blob> blobs_of(const TaskInput& input);

/// The result and the costs of a task.
struct MeasuredTask {
  std::string identity;  ///< Equal for equal inputs. A task's key, in contrast, depends on timing.
  job::RunResult run{};
  double seconds = 0;
  double decoding_seconds = 0;  ///< Additional, unless the node has cached the decoded shard.
  BlobRef decoded_shard{};      ///< Its key and size in that cache.
};

/// The job of `gradmill train store:FILE`, and the blob store that all its replays share.
class MeasuredJob {
 public:
  /// `options` must select the default recipe.
  MeasuredJob(const std::string& path,
              const std::map<std::string, std::string>& options,
              std::size_t replays);

  [[nodiscard]] const job::Definition& definition() const { return definition_; }
  [[nodiscard]] Blob load(const BlobRef& ref) const;
  void store(const Blob& blob) { blobs_.emplace(blob.ref, blob); }

  /// Returns a blob with a pin instead of bytes, which load() knows while the pin exists.
  [[nodiscard]] Blob lend(const Blob& blob);

  /// Runs a task, unless its result is known.
  [[nodiscard]] MeasuredTask measure(TaskKey key, TaskInput input, bool stores_payloads);
  /// Frees a result once every replay has released it, because all results may not fit in memory.
  void release(const MeasuredTask& task, const void* replay);

 private:
  const std::size_t replays_;
  job::Definition definition_;
  job::TaskRunner runner_{1};
  std::map<BlobRef, Blob> blobs_;
  std::map<BlobRef, std::weak_ptr<SharedBytes>> lent_;
  std::map<Digest, std::pair<std::shared_ptr<const job::PreparedShard>, double>> shards_;
  std::map<std::string, MeasuredTask> tasks_;
  std::map<std::string, std::set<const void*>> released_by_;
};

}  // namespace gradmill::bench
