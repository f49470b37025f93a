// Serialised shards, which together may be larger than memory.
#pragma once

#include <span>

#include "base/blob.h"
#include "ml/shard.h"
#include "ml/standardization.h"
#include "model/formats/shard_blob.h"

namespace gradmill::pipeline {

/// Returns the result of formats::concatenate_shards(). A large one is on disk if possible.
[[nodiscard]] Blob store_joined_shard(std::span<const formats::ShardView> parts);

/// Computes the standardization of features and regression targets, decoding one shard at a time.
[[nodiscard]] ml::Standardization full_standardization(std::span<const Blob> shards);

/// Like full_standardization(), but leaves the features unchanged. Requires regression targets.
[[nodiscard]] ml::Standardization target_standardization(std::span<const Blob> shards);

/// Replaces the targets' means in `all` by medians, and their deviations by a scale that up to a
/// tenth of outliers cannot inflate. Both are estimated from a bounded sample.
void use_robust_target_scale(ml::Standardization& all, std::span<const Blob> shards);

}  // namespace gradmill::pipeline
