// The interface to the stages that come before fitting. They are implemented in src/engine.
#pragma once

#include <map>
#include <stop_token>
#include <vector>

#include "job/durable.h"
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

/// Its methods run in computations, so they are thread-safe and can be repeated. They throw
/// Error(kInvalidInput) for bad data, and Error(kCancelled) soon after a stop request.
class Preparer {
 public:
  virtual ~Preparer() = default;

  /// Lists the items that need embeddings. Appends the new blobs that the result refers to.
  [[nodiscard]] virtual EmbeddingWork read(const StageContext& context,
                                           std::vector<Blob>& blobs) = 0;

  /// Adds embeddings to the cache, so that they outlast a job that is cancelled.
  virtual void cache(const StageContext& context,
                     const EmbeddingWork& work,
                     const EmbeddedBatches& batches) = 0;

  /// Plans the training, and encodes and stores its shards. Returns the initial commit of the
  /// planned job, with that job as its successor. `work` and `batches` are empty without a
  /// backbone.
  [[nodiscard]] virtual Commit plan(const StageContext& context,
                                    const EmbeddingWork& work,
                                    const EmbeddedBatches& batches) = 0;
};

}  // namespace gradmill::job
