// Packs a stream of items into the shards of a prediction job.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/blob.h"
#include "protocol/items.h"

namespace gradmill::pipeline {

/// Keeps one shard in memory and the finished shards in temporary files. The items of a shard fit
/// in one call, so a batch of any size does too. Methods throw CacheError. Not thread-safe.
class ItemSharder {
 public:
  /// Shards end on a multiple of the positive `batch_rows`, unless one batch exceeds a call.
  explicit ItemSharder(std::uint32_t batch_rows) : batch_rows_(batch_rows) {}

  void add(const ItemView& item, std::string name, std::uint16_t label);
  /// Returns all shards, in order.
  [[nodiscard]] std::vector<Blob> finish();

 private:
  /// Moves the first `rows` pending items to a new shard.
  void write_shard(std::uint32_t rows);

  std::uint32_t batch_rows_;
  ItemBatch pending_;
  std::vector<std::string> names_;
  std::vector<std::uint16_t> labels_;
  std::vector<Blob> shards_;
};

}  // namespace gradmill::pipeline
