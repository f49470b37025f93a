// Table cells, and lossless compact storage for the cells of a column.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <span>
#include <vector>

namespace gradmill {
struct BinaryReader;
struct BinaryWriter;
}  // namespace gradmill

namespace gradmill::table {

/// The magnitude from which different integers can round to the same double.
inline constexpr double kExactIntegerLimit = 0x1p53;

/// One table value: a number, an index into the column's string pool, or a missing value. Indices
/// and missing values are stored as NaN payloads (NaN boxing), so a cell is the size of a double.
class Cell {
 public:
  constexpr Cell() = default;  ///< Creates a missing value.
  /// Creates a numeric cell. `number` must be finite.
  static constexpr Cell of_number(double number) {
    return Cell(std::bit_cast<std::uint64_t>(number));
  }
  static constexpr Cell of_text(std::uint32_t text) { return Cell(kMissing + 1 + text); }

  [[nodiscard]] constexpr bool is_missing() const { return bits_ == kMissing; }
  [[nodiscard]] constexpr bool is_text() const { return bits_ > kMissing && bits_ <= kLastText; }
  [[nodiscard]] constexpr bool is_number() const { return bits_ < kMissing || bits_ > kLastText; }
  /// Returns the numeric value. Requires is_number().
  [[nodiscard]] constexpr double number() const { return std::bit_cast<double>(bits_); }
  /// Returns the index of the cell's string in Column::texts. Requires is_text().
  [[nodiscard]] constexpr std::uint32_t text() const {
    return static_cast<std::uint32_t>(bits_ - kMissing - 1);
  }

  friend constexpr bool operator==(Cell, Cell) = default;

 private:
  explicit constexpr Cell(std::uint64_t bits) : bits_(bits) {}

  static constexpr std::uint64_t kMissing = 0x7FF8'0000'0000'0000;  // a quiet NaN
  static constexpr std::uint64_t kLastText = kMissing + (std::uint64_t{1} << 32U);

  std::uint64_t bits_ = kMissing;
};

/// A growable, losslessly compressed sequence of cells.
///
/// Each fixed-size chunk uses the narrowest encoding that represents all its cells exactly: 1, 2 or
/// 4 bytes for missing values, string indices and decimals of up to nine digits, 4 bytes for
/// floats, and 8 bytes otherwise. Appending a cell re-encodes at most one chunk. Complete chunks
/// are immutable and may move to disk (see share_or_spill()). Concurrent reads are safe; writes
/// need exclusive access.
class Cells {
 public:
  static constexpr std::size_t kChunkCells = 16'384;

  /// Input iterator that decodes cells and returns them by value.
  class Iterator {
   public:
    // NOLINTBEGIN(readability-identifier-naming): names required by std::iterator_traits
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
  /// Creates a compressed copy of the table values `cells`, without reserving spare capacity.
  explicit Cells(std::span<const Cell> cells);

  [[nodiscard]] std::size_t size() const {
    return chunks_.empty() ? 0 : (chunks_.size() - 1) * kChunkCells + chunks_.back().size - first_;
  }
  /// Returns the cell at `row`, which must be less than size().
  [[nodiscard, gnu::pure]] Cell operator[](std::size_t row) const;
  [[nodiscard]] Iterator begin() const { return {*this, 0}; }
  [[nodiscard]] Iterator end() const { return {*this, size()}; }
  /// Returns a column's text and missing cells in row order, skipping its numbers.
  [[nodiscard]] Cells without_numbers() const;
  /// Returns true only if no number has a fraction. It may return false beyond nine digits.
  [[nodiscard]] bool has_only_small_integers() const;
  /// Returns the number of bytes allocated for the encoded cells, in memory or on disk.
  [[nodiscard]] std::size_t bytes() const;

  /// Appends a batch of cells. This is several times faster than calling push_back() per cell.
  void append(std::span<const Cell> cells);
  void push_back(Cell cell) { append({&cell, 1}); }
  /// Removes the given rows, which must be in ascending order. Takes linear time, except that
  /// removing only row 0 (a header) takes constant time.
  void erase(std::span<const std::size_t> rows);

  /// Serialises the cells in their compressed form.
  void write(BinaryWriter& writer) const;
  /// Reverses write(). Throws Error(kInvalidInput) unless each cell is missing, a finite number, or
  /// an index below `texts`.
  [[nodiscard]] static Cells read(BinaryReader& reader, std::size_t texts);

 private:
  struct Chunk {
    std::vector<char> codes;
    std::shared_ptr<const char> sealed;  // Replaces `codes` once the chunk is complete.
    std::uint32_t size = 0;
    std::uint8_t codec = 0;  // Index into kCodecs.
    bool is_all_numeric = true;

    [[nodiscard]] const char* data() const {
      return sealed == nullptr ? codes.data() : sealed.get();
    }
    [[nodiscard]] Cell at(std::size_t n) const;
    void seal();
    // Both methods reserve memory for at least `capacity` cells.
    void append(std::span<const Cell> cells, std::size_t capacity);
    [[nodiscard]] std::size_t append_while_exact(std::span<const Cell> cells, std::size_t capacity);
  };

  std::vector<Chunk> chunks_;  // All but the last one are full.
  std::size_t first_ = 0;      // Number of leading cells that are erased but still stored.
};

}  // namespace gradmill::table
