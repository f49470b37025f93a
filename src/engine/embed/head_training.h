// Plans jobs that train a head on the embeddings of a frozen backbone.
#pragma once

#include <map>
#include <vector>

#include "engine/embed/embedding_cache.h"
#include "engine/plan/training_job.h"
#include "engine/read/image_set.h"
#include "engine/read/manifest.h"

namespace gradmill::engine {

/// The result of the embed stage. Each key has either an embedding or an error.
struct ItemEmbeddings {
  BlobRef backbone{};
  std::uint32_t width = 0;     ///< The number of floats in an embedding.
  std::vector<Digest> keys{};  ///< The SHA-256 of each item, in order.
  Embeddings computed{};
  Embeddings cached{};
  std::map<Digest, RowError> errors{};
  std::string cache_failure{};  ///< Why new embeddings were not cached; normally empty.
};

// These checks come before the embeddings, which take long. They throw Error(kInvalidInput).
void check_backbone_input(const BackboneInfo& backbone, InputKind data);
void check_image_set(const ImageSet& images, const TrainingOptions& options);

/// Plans the job for the images of a manifest, skipping unreadable ones with a warning. The job's
/// blobs exclude the backbone. Throws like plan_and_encode().
[[nodiscard]] TrainingJob make_image_training_job(const Manifest& manifest,
                                                  TrainingOptions options,
                                                  ItemEmbeddings embeddings);

/// Likewise for a table, with the embeddings of JobPreview::texts and of the empty text, which
/// stands in for the texts that have failed.
[[nodiscard]] TrainingJob make_text_training_job(DataSet data,
                                                 TrainingOptions options,
                                                 ItemEmbeddings embeddings);

}  // namespace gradmill::engine
