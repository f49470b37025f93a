#include "engine/embed/feature_extraction.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/error.h"
#include "ml/parameter_bytes.h"

namespace gradmill::engine {
namespace {

/// Bounds the size of a cache segment, and the work that an interruption loses.
constexpr std::size_t kItemsPerSegment = 16'384;

/// Makes an item unreadable if it changes after it was hashed, since it would poison the cache.
Item pinned_to_digest(const Item& item, const Digest& key) {
  return {.name = item.name, .read = [read = item.read, key] {
            std::string content = read();
            return sha256(content) == key ? std::move(content) : std::string();
          }};
}

/// Embeds the items with the given `indices`, and records their errors in `features`.
Embeddings embed_segment(std::span<const Item> items,
                         std::span<const std::size_t> indices,
                         const FeatureExtractor& extractor,
                         ExtractedFeatures& features) {
  ItemSet chosen;
  for (const std::size_t index : indices) {
    chosen.push_back(pinned_to_digest(items[index], features.keys[index]));
  }
  const PredictionLayout layout = {.embedding = extractor.backbone.embedding};
  const Predictions predictions = extractor.embed(chosen);
  if (predictions.values.size() != chosen.size() * layout.value_bytes()) {
    throw Error(ErrorCode::kFailed, "the feature extraction did not return a result per item");
  }
  const PredictionsView rows = predictions.view(layout);
  Embeddings embeddings;
  for (std::size_t n = 0; n < indices.size(); ++n) {
    const Digest& key = features.keys[indices[n]];
    if (const std::optional<RowError> error = rows.error_at(n)) {
      features.errors[key] = *error;
    } else {
      embeddings[key] = ml::parameters_from<float>(rows.part(n, 1).values);
    }
  }
  return embeddings;
}

}  // namespace

ExtractedFeatures extract_features(std::span<const Item> items, const FeatureExtractor& extractor) {
  ExtractedFeatures features;
  std::set<Digest> distinct;
  std::vector<std::size_t> pending;
  for (std::size_t n = 0; n < items.size(); ++n) {
    if (distinct.insert(features.keys.emplace_back(sha256(items[n].read()))).second) {
      pending.push_back(n);
    }
  }
  const FeatureCache cache(extractor.cache_directory,
                           extractor.file.digest,
                           extractor.runtime,
                           extractor.backbone.embedding);
  features.embeddings = cache.find(distinct);
  features.cached = std::erase_if(
      pending, [&](std::size_t n) { return features.embeddings.contains(features.keys[n]); });
  for (std::size_t first = 0; first < pending.size(); first += kItemsPerSegment) {
    const std::size_t count = std::min(kItemsPerSegment, pending.size() - first);
    Embeddings segment =
        embed_segment(items, std::span(pending).subspan(first, count), extractor, features);
    try {
      cache.add(segment);
    } catch (const Error& error) {
      features.cache_failure = error.what();
    }
    features.embeddings.merge(segment);
  }
  return features;
}

}  // namespace gradmill::engine
