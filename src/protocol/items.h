// Variable-length model inputs: an image file, a UTF-8 text, or a table row with texts.
//
// A record is a little-endian 32-bit length and that many bytes, so batches can be concatenated. If
// the top bit of the length is set, the other bits are a RowError and no bytes follow.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/prediction.h"

namespace gradmill {

/// The maximum size of an item. An item that exceeds kCallBytesMax is alone in its batch or shard.
inline constexpr std::uint64_t kItemBytesMax = std::uint64_t{64} << 20U;
inline constexpr std::uint64_t kItemHeaderBytes = sizeof(std::uint32_t);
inline constexpr std::uint64_t kItemRecordBytesMax = kItemHeaderBytes + kItemBytesMax;

/// Returns the default number of items per task or call: up to about a second of work for a core.
[[nodiscard]] constexpr std::uint32_t item_batch_rows(InputKind input) {
  return input == InputKind::kImage ? 8 : 32;
}

/// Returns the number of items per task of a job, for `rows` items with `bytes` bytes in total.
/// Short texts exceed item_batch_rows(), so that a worker finds texts of equal length to batch.
[[nodiscard]] std::uint32_t item_task_rows(InputKind input,
                                           std::uint64_t rows,
                                           std::uint64_t bytes);

/// The maximum number of rows with texts that a worker is given at once.
inline constexpr std::size_t kTextsPerWorker = 1024;

struct ItemView {
  std::string_view bytes{};
  std::optional<RowError> error{};  ///< If set, this is the item's result.
};

/// An owning batch of items.
struct ItemBatch {
  std::string records{};
  std::uint32_t rows = 0;

  /// Appends an item. One above kItemBytesMax becomes RowError::kTooLarge.
  void add(const ItemView& item);
  [[nodiscard]] RawRows view() const { return {ElementType::kItem, rows, 1, records}; }
};

/// Returns views of the items in `records`. Throws Error(kInvalidInput) if they are malformed.
[[nodiscard]] std::vector<ItemView> split_items(std::string_view records);

/// Throws Error(kInvalidInput) unless each row is one well-formed record.
void check_items(const RawRows& items);

/// Returns `count` consecutive rows of any element type. Takes linear time for items.
[[nodiscard]] RawRows row_range(const RawRows& rows, std::size_t first, std::size_t count);

/// Splits items into consecutive batches that have at most `rows_max` rows and pass check_call().
[[nodiscard]] std::vector<RawRows> item_chunks(const RawRows& items, std::size_t rows_max);

}  // namespace gradmill
