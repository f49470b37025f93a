// Embeds training items through the feature cache.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "engine/embed/feature_cache.h"
#include "engine/embed/head_training.h"

namespace gradmill::engine {

/// Each key has either an embedding or an error.
struct ExtractedFeatures {
  std::vector<Digest> keys{};  ///< The SHA-256 of each item, in order.
  Embeddings embeddings{};
  std::map<Digest, RowError> errors{};
  std::size_t cached = 0;       ///< The number of embeddings that came from the cache.
  std::string cache_failure{};  ///< Why new embeddings were not cached; normally empty.
};

/// Embeds each distinct item that is not cached, and caches the result unless it is an error.
/// Throws the errors of `extractor.embed`.
[[nodiscard]] ExtractedFeatures extract_features(std::span<const Item> items,
                                                 const FeatureExtractor& extractor);

}  // namespace gradmill::engine
