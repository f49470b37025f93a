// Plans jobs that train a head on the embeddings of a frozen backbone.
#pragma once

#include <vector>

#include "pipeline/embed/item_embedding.h"
#include "pipeline/encode/join.h"
#include "pipeline/read/image_set.h"
#include "pipeline/split/manifest.h"

namespace gradmill::pipeline {

// These checks come before the embeddings, which take long. They throw Error(kInvalidInput).
void check_backbone_input(const BackboneInfo& backbone, InputKind data);
void check_image_set(const ImageSet& images, const TrainingOptions& options);

/// Encodes the images of a manifest as the rows of a table, skipping unreadable ones with a
/// warning. The value of an image is the hexadecimal form of its key. Of `embeddings`, the values
/// are not used. Throws like encode_table().
[[nodiscard]] EncodedTable encode_image_table(const Manifest& manifest,
                                              TrainingOptions options,
                                              const ItemEmbeddings& embeddings);

/// Plans and encodes the images of a manifest. The job's blobs exclude the backbone.
[[nodiscard]] TrainingJob make_image_training_job(const Manifest& manifest,
                                                  const TrainingOptions& options,
                                                  const ItemEmbeddings& embeddings);

/// Returns the texts of a table as ranges of its encoded partitions, and then the empty text, which
/// stands in for the texts that fail.
[[nodiscard]] std::vector<FileContent> table_texts(const EncodedTable& encoded);

/// Joins an encoded table with the embeddings of its table_texts(). `load` provides its stripes.
[[nodiscard]] TrainingJob make_text_training_job(EncodedTable encoded,
                                                 const TrainingOptions& options,
                                                 ItemEmbeddings embeddings,
                                                 const BlobLoader& load);

}  // namespace gradmill::pipeline
