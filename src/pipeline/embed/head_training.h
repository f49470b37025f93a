// Plans jobs that train a head on the embeddings of a frozen backbone.
#pragma once

#include <map>
#include <vector>

#include "pipeline/embed/embedding_cache.h"
#include "pipeline/plan/table_plan.h"
#include "pipeline/read/image_set.h"
#include "pipeline/split/manifest.h"

namespace gradmill::pipeline {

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

/// Plans the images of a manifest as the rows of a table, skipping unreadable ones with a warning.
/// `embeddings` must outlive the result, and needs its values only for encoding. Throws like
/// plan_and_encode().
[[nodiscard]] TablePlan plan_image_table(const Manifest& manifest,
                                         TrainingOptions options,
                                         const ItemEmbeddings& embeddings);

/// Plans and encodes the images of a manifest. The job's blobs exclude the backbone.
[[nodiscard]] TrainingJob make_image_training_job(const Manifest& manifest,
                                                  const TrainingOptions& options,
                                                  const ItemEmbeddings& embeddings);

/// Likewise for a table, with the embeddings of JobPreview::texts and of the empty text, which
/// stands in for the texts that have failed.
[[nodiscard]] TrainingJob make_text_training_job(DataSet data,
                                                 TrainingOptions options,
                                                 ItemEmbeddings embeddings);

}  // namespace gradmill::pipeline
