// A block of parsed rows, and the fast paths that parse numbers into it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <vector>

#include "table/cell_text.h"
#include "table/plain_number.h"
#include "table/table.h"

namespace gradmill::table {

/// Buffers rows in a cache-sized tile and appends them to the columns in batches, because appending
/// cell by cell would touch one memory page per column for every row.
class RowTile {
 public:
  RowTile() = default;
  /// Creates a tile for rows of `width` > 0 fields. An odd stride keeps the columns from mapping to
  /// the same cache sets.
  explicit RowTile(std::size_t width)
      : width_(width), stride_(std::max(kCells / width, kRowsMin) | 1U), cells_(stride_ * width) {}

  /// Returns the number of accepted rows that have not been flushed.
  [[nodiscard]] std::size_t rows() const { return rows_; }
  /// Sets a cell of the current row.
  void set(std::size_t column, Cell cell) { cells_[column * stride_ + rows_] = cell; }
  /// Accepts the current row, and flushes the tile if it is full.
  void accept_row(std::span<Column> columns) {
    if (++rows_ == stride_) {
      flush(columns);
    }
  }
  /// Moves the accepted rows to `columns`.
  void flush(std::span<Column> columns) {
    for (std::size_t n = 0; n < width_; ++n) {
      columns[n].cells.append({cells_.data() + n * stride_, rows_});
    }
    rows_ = 0;
  }

  /// Parses a row's leading unsigned integer fields and returns their count. For short fields such
  /// as pixels and flags this is about twice as fast as read_numbers().
  [[gnu::always_inline]] std::size_t read_integers(const char*& from,
                                                   const char* end,
                                                   char delimiter) {
    const std::size_t width = width_;
    const std::size_t stride = stride_;
    Cell* const row = cells_.data() + rows_;
    const char* at = from;
    std::size_t n = 0;
    for (; n < width && is_digit(*at); ++n) {
      if (at[1] == delimiter) {
        row[n * stride] = Cell::of_number(*at - '0');
        at += 2;
        continue;
      }
      if (end - at < 8) {
        break;
      }
      const EightBytes bytes(at);
      const unsigned digits = bytes.digits();
      if (at[digits] != delimiter) {
        break;
      }
      row[n * stride] = Cell::of_number(bytes.number(digits));
      at += digits + 1;
    }
    from = at;
    return n;
  }

  /// Parses consecutive plain numbers, incrementing `fields`. Returns true at the end of the row.
  [[gnu::always_inline]] bool read_numbers(
      const char*& from, const char* end, char delimiter, char decimal, std::size_t& fields) {
    if (decimal == delimiter) {
      return false;
    }
    const std::size_t width = width_;
    const std::size_t stride = stride_;
    Cell* const row = cells_.data() + rows_;
    const char* at = from;
    std::size_t n = fields;
    bool ends_row = false;
    while (n < width && !ends_row) {
      PlainNumber number = read_plain_number(at, end, decimal);
      if (number.end == nullptr) {
        number = read_padded_number(at, end, decimal);
      }
      const char* after = number.end;
      if (after == nullptr) {
        break;
      }
      // Trailing spaces do not start another field.
      if (*after != delimiter || (delimiter == ' ' && !has_field_after_spaces(after))) {
        after += *after == '\r' ? 1 : 0;
        ends_row = *after == '\n';
        if (!ends_row) {
          break;
        }
      }
      row[n++ * stride] = Cell::of_number(number.value);
      at = after + 1;
    }
    from = at;
    fields = n;
    return ends_row;
  }

 private:
  static constexpr std::size_t kCells = 16'384;
  static constexpr std::size_t kRowsMin = 32;

  static bool has_field_after_spaces(const char* at) {
    while (*at == ' ') {
      ++at;
    }
    return *at > ' ';
  }

  /// Parses a plain number that is preceded by spaces or enclosed in quotes.
  static PlainNumber read_padded_number(const char* at, const char* end, char decimal) {
    while (*at == ' ') {
      ++at;
    }
    const bool is_quoted = *at == '"';
    PlainNumber number = read_plain_number(is_quoted ? at + 1 : at, end, decimal);
    if (is_quoted && number.end != nullptr) {
      number.end = *number.end == '"' ? number.end + 1 : nullptr;
    }
    return number;
  }

  std::size_t width_ = 0;
  std::size_t stride_ = 0;
  std::vector<Cell> cells_;  // Shape [width_, stride_].
  std::size_t rows_ = 0;
};

}  // namespace gradmill::table
