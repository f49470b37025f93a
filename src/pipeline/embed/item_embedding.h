// The embed stage: computes the embeddings of images or texts that are not in the cache.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "pipeline/embed/embedding_cache.h"
#include "pipeline/split/stage_runner.h"

namespace gradmill::pipeline {

/// Each key has either an embedding or an error.
struct ItemEmbeddings {
  std::optional<BlobRef> backbone{};
  std::uint32_t width = 0;     ///< The number of floats in an embedding.
  std::vector<Digest> keys{};  ///< The SHA-256 of each item, in order.
  Embeddings computed{};
  Embeddings cached{};
  std::map<Digest, RowError> errors{};
  std::string cache_failure{};  ///< Why new embeddings were not cached; normally empty.
};

/// Embeds the items that `list_items` returns, in tasks of a job whose `plan` has a backbone.
/// Finished batches are cached as they arrive, so that they outlast a job that is cancelled.
[[nodiscard]] ItemEmbeddings embed_items(
    const SourcePlan& plan,
    const std::function<std::vector<FileContent>()>& list_items,
    const EmbeddingCacheOptions& cache,
    JobStageRunner& runner);

}  // namespace gradmill::pipeline
