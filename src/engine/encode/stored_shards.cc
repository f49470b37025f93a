#include "engine/encode/stored_shards.h"

#include <cstddef>
#include <cstring>

#include "base/spilled_bytes.h"
#include "model/formats/shard_blob.h"

namespace gradmill::engine {

Blob store_shard(const ml::Shard& shard) {
  const SharedBytes bytes = share_or_spill(formats::encode_shard(shard));
  return {{sha256(*bytes), bytes->size()}, bytes};
}

ml::Standardization full_standardization(std::span<const Blob> shards) {
  ml::Shard current;
  return ml::standardization_of(shards.size(), [&](std::size_t n) -> const ml::Shard& {
    return current = formats::decode_shard(*shards[n].bytes);
  });
}

ml::Standardization target_standardization(std::span<const Blob> shards) {
  ml::Shard current;
  const auto targets_only = [&](std::size_t n) -> const ml::Shard& {
    const formats::ShardView view = formats::view_shard(*shards[n].bytes);
    current.rows = view.rows;
    current.target_count = view.target_count;
    current.targets.resize(view.targets.size() / sizeof(double));
    std::memcpy(current.targets.data(), view.targets.data(), view.targets.size());
    return current;
  };
  ml::Standardization all = ml::standardization_of(shards.size(), targets_only);
  const std::size_t features = formats::view_shard(*shards.front().bytes).features;
  all.mean.insert(all.mean.begin(), features, 0);
  all.deviation.insert(all.deviation.begin(), features, 1);
  return all;
}

}  // namespace gradmill::engine
