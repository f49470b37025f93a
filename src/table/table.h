// Tables as people have them: columns with a name, of numbers, texts and gaps.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gradmill::table {

/// What stands in a row of a column: a number, one of the column's texts, or nothing. Texts and
/// gaps are kept in the bits of NaN that arithmetic leaves alone, so that a cell is a double.
class Cell {
 public:
  constexpr Cell() = default;  ///< A gap.
  /// `number` must be finite.
  static constexpr Cell of_number(double number) {
    return Cell(std::bit_cast<std::uint64_t>(number));
  }
  static constexpr Cell of_text(std::uint32_t text) { return Cell(kGap + 1 + text); }

  [[nodiscard]] constexpr bool is_gap() const { return bits_ == kGap; }
  [[nodiscard]] constexpr bool is_text() const { return bits_ > kGap && bits_ <= kLastText; }
  [[nodiscard]] constexpr bool is_number() const { return bits_ < kGap || bits_ > kLastText; }
  /// Of a number.
  [[nodiscard]] constexpr double number() const { return std::bit_cast<double>(bits_); }
  /// Of a text: its place in Column::texts().
  [[nodiscard]] constexpr std::uint32_t text() const {
    return static_cast<std::uint32_t>(bits_ - kGap - 1);
  }

  friend constexpr bool operator==(Cell, Cell) = default;

 private:
  explicit constexpr Cell(std::uint64_t bits) : bits_(bits) {}

  static constexpr std::uint64_t kGap = 0x7FF8'0000'0000'0000;  // a quiet NaN
  static constexpr std::uint64_t kLastText = kGap + (std::uint64_t{1} << 32U);

  std::uint64_t bits_ = kGap;
};

/// Texts, each once, by their place in the order in which they came.
class TextPool {
 public:
  [[nodiscard]] std::uint32_t place_of(std::string_view text);
  [[nodiscard]] const std::string& operator[](std::uint32_t place) const { return texts_[place]; }
  [[nodiscard]] std::size_t size() const { return texts_.size(); }

 private:
  [[nodiscard]] std::uint32_t& slot_of(std::string_view text);

  std::vector<std::string> texts_;
  // A hash table with linear probing, of places from 1. Unlike views, they hold in a copy, too.
  std::vector<std::uint32_t> slots_;
};

struct Column {
  std::string name;
  std::vector<Cell> cells;  ///< One a row.
  TextPool texts;           ///< Of the cells; some may be in none.

  /// What stands in the cell, as people write it: a number in its shortest form, "" for a gap. So
  /// 1, 1.0 and 01 are one label.
  [[nodiscard]] std::string in_words(Cell cell) const;
};

struct Table {
  std::vector<Column> columns;
  bool has_names = false;  ///< From the files; else columns are called by their number, from 1.
  /// Of each file that it was read from: the rows up to its end.
  std::vector<std::size_t> file_ends = {};
  std::vector<std::string> notes = {};  ///< What reading left out or guessed, a line each.

  [[nodiscard]] std::size_t rows() const {
    return columns.empty() ? 0 : columns.front().cells.size();
  }
};

}  // namespace gradmill::table
