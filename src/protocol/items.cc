#include "protocol/items.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

#include "base/error.h"

namespace gradmill {
namespace {

constexpr std::uint32_t kRecordErrorFlag = 0x80000000;

/// Removes the first record from `records` and returns its item.
ItemView take_record(std::string_view& records) {
  std::uint32_t header = 0;
  if (records.size() < sizeof header) {
    throw invalid_input("an item is truncated");
  }
  std::memcpy(&header, records.data(), sizeof header);
  records.remove_prefix(sizeof header);
  if (header >= kRecordErrorFlag) {
    if (header - kRecordErrorFlag >= kRowErrorCount) {
      throw invalid_input("an item has an unknown error code");
    }
    return {.error = static_cast<RowError>(header - kRecordErrorFlag)};
  }
  if (header > records.size()) {
    throw invalid_input("an item is truncated");
  }
  const ItemView item = {.bytes = records.substr(0, header)};
  records.remove_prefix(header);
  return item;
}

/// Returns the size of the first `count` records.
std::size_t leading_record_bytes(std::string_view records, std::size_t count) {
  std::string_view rest = records;
  for (std::size_t n = 0; n < count; ++n) {
    take_record(rest);
  }
  return records.size() - rest.size();
}

}  // namespace

void ItemBatch::add(const ItemView& item) {
  const bool has_error = item.error || item.bytes.size() > kItemBytesMax;
  const auto error = static_cast<std::uint32_t>(item.error.value_or(RowError::kTooLarge));
  const auto header = std::bit_cast<std::array<char, sizeof(std::uint32_t)>>(
      has_error ? kRecordErrorFlag | error : static_cast<std::uint32_t>(item.bytes.size()));
  records.append(header.data(), header.size());
  if (!has_error) {
    records += item.bytes;
  }
  ++rows;
}

std::vector<ItemView> split_items(std::string_view records) {
  std::vector<ItemView> items;
  while (!records.empty()) {
    items.push_back(take_record(records));
  }
  return items;
}

void check_items(const RawRows& items) {
  if (items.features != 1 ||
      leading_record_bytes(items.values, items.rows) != items.values.size()) {
    throw invalid_input("each row must have exactly one item");
  }
}

RawRows row_range(const RawRows& rows, std::size_t first, std::size_t count) {
  RawRows range = rows;
  range.rows = static_cast<std::uint32_t>(count);
  if (rows.elements == ElementType::kItem) {
    const std::string_view rest = rows.values.substr(leading_record_bytes(rows.values, first));
    range.values = rest.substr(0, leading_record_bytes(rest, count));
  } else {
    const std::size_t row_bytes =
        rows.features * (rows.elements == ElementType::kFloat ? sizeof(float) : 1);
    range.values = rows.values.substr(first * row_bytes, count * row_bytes);
  }
  return range;
}

std::uint32_t item_task_rows(InputKind input, std::uint64_t rows, std::uint64_t bytes) {
  constexpr std::uint64_t kTextBytes = 16U << 10U;
  constexpr std::uint64_t kTextsMax = 256;
  const std::uint64_t texts =
      input == InputKind::kImage ? 0 : kTextBytes * rows / std::max<std::uint64_t>(bytes, 1);
  return std::max(item_batch_rows(input), static_cast<std::uint32_t>(std::min(texts, kTextsMax)));
}

std::vector<RawRows> item_chunks(const RawRows& items, std::size_t rows_max) {
  std::vector<RawRows> chunks;
  for (std::string_view rest = items.values; !rest.empty();) {
    const std::size_t bytes = leading_record_bytes(rest, 1);
    if (chunks.empty() || chunks.back().rows >= rows_max ||
        chunks.back().values.size() + bytes > kCallBytesMax) {
      chunks.push_back({ElementType::kItem, 0, 1, rest.substr(0, 0)});
    }
    RawRows& chunk = chunks.back();
    ++chunk.rows;
    chunk.values = {chunk.values.data(), chunk.values.size() + bytes};
    rest.remove_prefix(bytes);
  }
  return chunks;
}

}  // namespace gradmill
