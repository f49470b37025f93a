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

/// The columns whose moments a job needs.
enum class Moments : std::uint8_t { kNone, kOfTargets, kOfAll };

/// Calls ml::add_column_sums() for these columns of a shard.
void add_column_sums(const Blob& shard,
                     Moments moments,
                     std::span<const double> mean,
                     std::vector<double>& sums);

/// Appends to `samples`, [target][row], its share of a bounded sample of a job's `shards` shards.
void sample_targets(const Blob& shard,
                    std::size_t shards,
                    std::vector<std::vector<double>>& samples);

/// Replaces the targets' means in `all` by the medians of `samples`, and their deviations by a
/// scale that up to a tenth of outliers cannot inflate.
void use_robust_target_scale(ml::Standardization& all, std::vector<std::vector<double>> samples);

}  // namespace gradmill::pipeline
