// The cells of a column, in as few bytes as give each of them back bit for bit.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <span>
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

/// A sequence of cells that grows at its end. It lies in chunks, each in the narrowest form that is
/// exact for all of its cells: 1, 2 or 4 bytes for gaps, texts and numbers of up to nine digits, 4
/// for floats, else 8. So neither growth nor an odd cell copies more than a chunk. Threads may
/// share one that none changes.
class Cells {
 public:
  static constexpr std::size_t kChunkCells = 16'384;

  /// Hands out cells by value.
  class Iterator {
   public:
    // NOLINTBEGIN(readability-identifier-naming): as std::iterator_traits asks for them
    using iterator_category = std::input_iterator_tag;
    using value_type = Cell;
    using difference_type = std::ptrdiff_t;
    using pointer = void;
    using reference = Cell;
    // NOLINTEND(readability-identifier-naming)

    Iterator(const Cells& cells, std::size_t row) : cells_(&cells), row_(row) {}

    [[nodiscard]] std::size_t row() const { return row_; }
    Cell operator*() const { return (*cells_)[row_]; }
    Iterator& operator++() {
      ++row_;
      return *this;
    }
    bool operator==(const Iterator& other) const { return row_ == other.row_; }

   private:
    const Cells* cells_;
    std::size_t row_;
  };

  Cells() = default;
  /// These cells, and no room for more.
  explicit Cells(std::span<const Cell> cells);

  [[nodiscard]] std::size_t size() const {
    return chunks_.empty() ? 0 : (chunks_.size() - 1) * kChunkCells + chunks_.back().size - first_;
  }
  /// `row` must be below size().
  [[nodiscard, gnu::pure]] Cell operator[](std::size_t row) const;
  [[nodiscard]] Iterator begin() const { return {*this, 0}; }
  [[nodiscard]] Iterator end() const { return {*this, size()}; }
  /// The texts and gaps alone, in their order. Chunks of numbers take no time.
  [[nodiscard]] Cells without_numbers() const;
  /// The memory that the chunks have taken.
  [[nodiscard]] std::size_t bytes() const;

  /// Several times as fast as push_back() for each.
  void append(std::span<const Cell> cells);
  void push_back(Cell cell) { append({&cell, 1}); }
  /// Takes out these rows, which ascend. The first one alone, as a header is, takes no time.
  void erase(std::span<const std::size_t> rows);

 private:
  struct Chunk {
    std::vector<char> codes;
    std::uint32_t size = 0;
    std::uint8_t form = 0;  // its place in kForms
    bool has_numbers_alone = true;

    [[nodiscard]] Cell at(std::size_t n) const;
    // Each takes memory for `room` cells at least.
    void append(std::span<const Cell> cells, std::size_t room);
    [[nodiscard]] std::size_t append_while_exact(std::span<const Cell> cells, std::size_t room);
  };

  std::vector<Chunk> chunks_;  // All but the last one are full.
  std::size_t first_ = 0;      // The cells before it are erased.
};

}  // namespace gradmill::table
