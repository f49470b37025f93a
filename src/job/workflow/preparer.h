// The interface to the stages that come before fitting. They are implemented in src/pipeline.
#pragma once

#include <map>
#include <stop_token>
#include <vector>

#include "job/durable.h"
#include "job/kind.h"
#include "protocol/file_content.h"

namespace gradmill::job {

/// An image or a text without a cached embedding.
struct PendingItem {
  Digest key;  ///< The SHA-256 of its content.
  FileContent content;
};

/// The result of reading the data of a job with a backbone.
struct EmbeddingWork {
  std::vector<std::vector<PendingItem>> batches{};  ///< Each fits in one call. Keys are distinct.
  std::vector<Digest> keys{};                       ///< Of all items, in the order of the data.
  std::vector<BlobRef> cached{};  ///< The embeddings that were found in the cache.
};

auto as_tuple(MaybeConst<PendingItem> auto& item) { return std::tie(item.key, item.content); }
auto as_tuple(MaybeConst<EmbeddingWork> auto& work) {
  return std::tie(work.batches, work.keys, work.cached);
}

/// The packed() outputs of embedding tasks, by the index of their batch.
using EmbeddedBatches = std::map<std::uint32_t, BlobRef>;

/// The arguments that all stages have.
struct StageContext {
  const SourcePlan& plan;
  const BlobLoader& load;
  const std::stop_token& stop;
};

/// Returns the key of the output that holds the result of a WorkflowStep's task.
[[nodiscard]] constexpr std::uint64_t output_key(TaskKey task) {
  return std::uint64_t{task.round} << 32U | task.shard;
}

/// What a job that reads tables does next.
struct WorkflowStep {
  /// Becomes durable first. A successor ends the workflow. Its outputs need no digests.
  Commit commit;
  std::vector<Task> tasks{};  ///< The next step follows when the results of all are durable.
  bool counts_rows = false;   ///< Whether a task adds its rows to Summary::rows_done.
  std::optional<Outcome> outcome{};
};

/// Its methods run in computations, so they are thread-safe and can be repeated. They throw
/// Error(kInvalidInput) for bad data, and Error(kCancelled) soon after a stop request.
class Preparer {
 public:
  virtual ~Preparer() = default;

  /// Derives the next step of a job without embeddings from its outputs so far. The job has a
  /// SourcePlan or a PredictionPlan::source.
  [[nodiscard]] virtual WorkflowStep advance(const JobSpecification& specification,
                                             const DurableState& state,
                                             const BlobLoader& load,
                                             const std::stop_token& stop) = 0;

  /// Stores a blob ahead of its commit, and returns a pin that protects it until then.
  [[nodiscard]] virtual std::shared_ptr<void> store(const Blob& blob) = 0;

  /// Lists the items that need embeddings. Appends the new blobs that the result refers to.
  [[nodiscard]] virtual EmbeddingWork read(const StageContext& context,
                                           std::vector<Blob>& blobs) = 0;

  /// Adds embeddings to the cache, so that they outlast a job that is cancelled.
  virtual void cache(const StageContext& context,
                     const EmbeddingWork& work,
                     const EmbeddedBatches& batches) = 0;

  /// Plans the training, and encodes and stores its shards. Returns the initial commit of the
  /// planned job, with that job as its successor.
  [[nodiscard]] virtual Commit plan(const StageContext& context,
                                    const EmbeddingWork& work,
                                    const EmbeddedBatches& batches) = 0;
};

}  // namespace gradmill::job
