// A shard is a magic string, a 32-bit row count, a 16-bit label per row, a record per name and a
// record per item. Integers are little-endian.
#include "model/formats/item_shard.h"

#include <cstring>

#include "base/check.h"
#include "base/error.h"
#include "base/plain_text.h"

namespace gradmill::formats {
namespace {

constexpr std::string_view kItemShardMagic = "GMITEMS1";

}  // namespace

std::string encode_item_shard(const ItemShard& shard) {
  const std::uint32_t rows = shard.items.rows;
  GRADMILL_CHECK(shard.names.size() == rows && shard.labels.size() == rows);
  ItemBatch names;
  for (const std::string_view name : shard.names) {
    names.add({.bytes = name});
  }
  std::string bytes(kItemShardMagic);
  bytes.append(reinterpret_cast<const char*>(&rows), sizeof rows);
  bytes.append(reinterpret_cast<const char*>(shard.labels.data()), rows * sizeof(std::uint16_t));
  bytes.append(names.records).append(shard.items.values);
  return bytes;
}

ItemShard view_item_shard(std::string_view bytes) {
  std::uint32_t rows = 0;
  if (!bytes.starts_with(kItemShardMagic) || bytes.size() < kItemShardMagic.size() + sizeof rows) {
    throw invalid_input("not a shard of images or texts");
  }
  std::memcpy(&rows, bytes.data() + kItemShardMagic.size(), sizeof rows);
  bytes.remove_prefix(kItemShardMagic.size() + sizeof rows);
  const std::size_t label_bytes = rows * sizeof(std::uint16_t);
  if (rows == 0 || bytes.size() < label_bytes) {
    throw invalid_input("the shard is empty or truncated");
  }
  const std::string_view records = bytes.substr(label_bytes);
  const std::string_view names = row_range({ElementType::kItem, rows, 1, records}, 0, rows).values;
  ItemShard shard = {.items = {ElementType::kItem, rows, 1, records.substr(names.size())}};
  check_rows(shard.items);
  shard.labels.resize(rows);
  std::memcpy(shard.labels.data(), bytes.data(), label_bytes);
  for (const ItemView& name : split_items(names)) {
    if (name.error || name.bytes.size() > kItemNameBytesMax || !is_utf8(name.bytes)) {
      throw invalid_input("the name of an item is too long or is not UTF-8");
    }
    shard.names.push_back(name.bytes);
  }
  return shard;
}

}  // namespace gradmill::formats
