// The input shard of a prediction job on items.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/items.h"

namespace gradmill::formats {

inline constexpr std::size_t kItemNameBytesMax = 4096;

/// A non-owning view of a shard, with one name and label per item.
struct ItemShard {
  RawRows items{};
  std::vector<std::string_view> names{};
  std::vector<std::uint16_t> labels{};  ///< Class indices or RowMarks.
};

[[nodiscard]] std::string encode_item_shard(const ItemShard& shard);
/// Safe for untrusted input. Throws Error(kInvalidInput).
[[nodiscard]] ItemShard view_item_shard(std::string_view bytes);

}  // namespace gradmill::formats
