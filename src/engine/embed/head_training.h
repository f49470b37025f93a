// Builds jobs that train a head on the embeddings of a frozen backbone.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "engine/plan/training_job.h"
#include "engine/read/item_set.h"
#include "protocol/node_filter.h"

namespace gradmill::engine {

/// Returns the source of the backbone that is used for images unless the user chooses another.
[[nodiscard]] std::string default_image_backbone();
/// Returns the model name under which a source such as hf:OWNER/NAME is registered by default.
[[nodiscard]] std::string backbone_model_name(const std::string& source);

/// Returns whether a backbone that was imported from `source` at `commit` satisfies `wanted`, which
/// is hf:OWNER/NAME[@REVISION]. Only the hub can resolve a branch or a tag, so these never match.
[[nodiscard]] bool matches_hub_source(const std::string& wanted,
                                      const std::string& source,
                                      const std::string& commit);

/// Computes embeddings, in this process or on a cluster.
struct FeatureExtractor {
  BlobRef file{};  ///< The model file of the backbone.
  BackboneInfo backbone{};
  std::string runtime{};          ///< Of the machines that `embed` uses; part of the cache key.
  std::string cache_directory{};  ///< Empty disables the feature cache.
  /// Returns an embedding or an error per item. Receives only items that are not cached.
  std::function<Predictions(std::span<const Item>)> embed{};
};

/// Nodes that compute identical embeddings.
struct RuntimeGroup {
  std::string runtime{};
  NodeFilter nodes{};
};

/// Merges the entries by runtime and returns the largest group with pretrained support. Throws
/// Error(kFailed), with the install command, if there is none.
[[nodiscard]] RuntimeGroup largest_runtime_group(const std::vector<RuntimeGroup>& nodes);

/// Builds the job for labelled images, skipping unreadable ones with a warning. `validation` may be
/// empty. The job's blobs exclude the backbone. Throws like make_training_job().
[[nodiscard]] TrainingJob make_image_training_job(const ItemSet& training,
                                                  const ItemSet& validation,
                                                  TrainingOptions options,
                                                  const FeatureExtractor& extractor);

/// Likewise for a table, whose text columns are embedded and joined with its other features.
[[nodiscard]] TrainingJob make_text_training_job(DataSet data,
                                                 TrainingOptions options,
                                                 const FeatureExtractor& extractor);

}  // namespace gradmill::engine
