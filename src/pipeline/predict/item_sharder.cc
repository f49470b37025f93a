#include "pipeline/predict/item_sharder.h"

#include <algorithm>
#include <utility>

#include "base/blob_buffer.h"
#include "base/spill_file.h"
#include "model/formats/item_shard.h"

namespace gradmill::pipeline {

void ItemSharder::add(const ItemView& item, std::string name, std::uint16_t label) {
  // Each task scans its shard, so shards have few rows even if the items are small.
  constexpr std::uint32_t kTargetRows = 1024;
  pending_.add(item);
  names_.push_back(std::move(name));
  labels_.push_back(label);
  while (pending_.records.size() > kCallBytesMax) {
    const std::uint32_t fitting = std::max(1U, pending_.rows - 1);
    write_shard(fitting < batch_rows_ ? fitting : fitting - fitting % batch_rows_);
  }
  if (pending_.rows >= kTargetRows && pending_.rows % batch_rows_ == 0) {
    write_shard(pending_.rows);
  }
}

std::vector<Blob> ItemSharder::finish() {
  if (pending_.rows > 0) {
    write_shard(pending_.rows);
  }
  return std::exchange(shards_, {});
}

void ItemSharder::write_shard(std::uint32_t rows) {
  formats::ItemShard shard = {.items = row_range(pending_.view(), 0, rows)};
  shard.names.assign(names_.begin(), names_.begin() + rows);
  shard.labels.assign(labels_.begin(), labels_.begin() + rows);
  const std::string bytes = formats::encode_item_shard(shard);
  BlobBuffer file(temporary_directory());
  file.append(bytes);
  shards_.push_back({{sha256(bytes), bytes.size()}, file.finish()});

  pending_.records.erase(0, shard.items.values.size());
  pending_.rows -= rows;
  names_.erase(names_.begin(), names_.begin() + rows);
  labels_.erase(labels_.begin(), labels_.begin() + rows);
}

}  // namespace gradmill::pipeline
