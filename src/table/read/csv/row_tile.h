// A block of parsed rows, and the fast paths that parse numbers into it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <tuple>
#include <utility>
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
  /// Creates a tile for at least one empty column. The columns must outlive it. An odd stride keeps
  /// them from mapping to the same cache sets.
  explicit RowTile(std::span<Column> columns)
      : columns_(columns),
        width_(columns.size()),
        integer_width_(width_),
        stride_(std::max(kCells / width_, kRowsMin) | 1U),
        cells_(stride_ * width_),
        notations_(width_, Notation().code()) {}

  /// Returns the number of accepted rows.
  [[nodiscard]] std::size_t rows() const { return flushed_ + rows_; }
  /// Sets a cell of the current row, which was written as `field`.
  [[gnu::noinline]] void set(std::size_t column,
                             Cell cell,
                             std::string_view field,
                             bool is_exact = false) {
    cells_[column * stride_ + rows_] = cell;
    Spellings& spellings = columns_[column].spellings;
    spellings.record(rows(), cell, field, is_exact);
    if (cell.is_number()) {
      const Notation notation = spellings.current_notation().value_or(
          Notation{.symbols = static_cast<std::uint8_t>(
                       kNeverFits | (field.contains(',') ? Notation::kDecimalComma : 0))});
      notations_[column] = notation.code();
      if (notation.code() != Notation().code() &&
          notation.code() != Notation{.symbols = Notation::kDecimalComma}.code()) {
        integer_width_ = std::min(integer_width_, column);
      }
    }
  }
  /// Accepts the current row, and flushes the tile if it is full.
  void accept_row() {
    if (++rows_ == stride_) {
      flush();
    }
  }
  /// Moves the accepted rows to the columns.
  void flush() {
    for (std::size_t n = 0; n < width_; ++n) {
      columns_[n].cells.append({cells_.data() + n * stride_, rows_});
    }
    flushed_ += std::exchange(rows_, 0);
  }

  /// Parses a row's leading unsigned integer fields and returns their count. For short fields such
  /// as pixels and flags this is about twice as fast as read_numbers().
  [[gnu::always_inline]] std::size_t read_integers(const char*& from,
                                                   const char* end,
                                                   char delimiter) {
    const std::size_t width = integer_width_;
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
      if (end - at < 8 || *at == '0') {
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
  /// Each must have the decimal separator of the previous number in its column. `kHasCommas` says
  /// that the delimiter is a comma.
  template <bool kHasCommas>
  [[gnu::always_inline]] bool read_numbers(const char*& from,
                                           const char* end,
                                           char delimiter,
                                           std::size_t& fields) {
    const std::size_t width = width_;
    const std::size_t stride = stride_;
    Cell* const row = cells_.data() + rows_;
    const char* at = from;
    const unsigned* const notations = notations_.data();
    std::size_t n = fields;
    bool ends_row = false;
    while (n < width && !ends_row) {
      bool fits = false;
      PlainNumber number = read_plain_number(
          at, end, kHasCommas ? '.' : decimal_of(notations[n]), [&](const NumberLayout& layout) {
            fits = layout.fits(notations[n]);
          });
      if (number.end == nullptr) [[unlikely]] {
        std::tie(number, fits) = read_padded_number(at, end, kHasCommas, notations[n]);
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
      if (fits) [[likely]] {
        row[n * stride] = Cell::of_number(number.value);
      } else {
        set(n, Cell::of_number(number.value), unpadded({at, number.end}));
      }
      ++n;
      at = after + 1;
    }
    from = at;
    fields = n;
    return ends_row;
  }

 private:
  static constexpr std::size_t kCells = 16'384;
  static constexpr std::size_t kRowsMin = 32;
  static constexpr std::uint8_t kNeverFits = 1;  // No number has this exponent letter.

  static char decimal_of(unsigned notation) {
    return (notation & Notation{0, 0, Notation::kDecimalComma}.code()) == 0 ? '.' : ',';
  }

  static std::string_view unpadded(std::string_view number) {
    number.remove_prefix(number.find_first_not_of(" \""));
    return number.substr(0, number.find('"'));
  }

  static bool has_field_after_spaces(const char* at) {
    while (*at == ' ') {
      ++at;
    }
    return *at > ' ';
  }

  /// Parses a plain number that is preceded by spaces or enclosed in quotes. Also returns whether
  /// it fits `notation`.
  [[gnu::noinline]] static std::pair<PlainNumber, bool> read_padded_number(const char* at,
                                                                           const char* end,
                                                                           bool has_commas,
                                                                           unsigned notation) {
    while (*at == ' ') {
      ++at;
    }
    const bool is_quoted = *at == '"';
    const char decimal = has_commas && !is_quoted ? '.' : decimal_of(notation);
    bool fits = false;
    PlainNumber number =
        read_plain_number(is_quoted ? at + 1 : at, end, decimal, [&](const NumberLayout& layout) {
          fits = layout.fits(notation);
        });
    if (is_quoted && number.end != nullptr) {
      number.end = *number.end == '"' ? number.end + 1 : nullptr;
    }
    return {number, fits};
  }

  std::span<Column> columns_;
  std::size_t width_ = 0;
  std::size_t integer_width_ = 0;  // The leading columns that have never had another notation.
  std::size_t stride_ = 0;
  std::vector<Cell> cells_;          // Shape [width_, stride_].
  std::vector<unsigned> notations_;  // A number in its column's notation needs no record.
  std::size_t rows_ = 0;
  std::size_t flushed_ = 0;
};

}  // namespace gradmill::table
