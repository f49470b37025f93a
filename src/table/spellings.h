// Keeps the text of a column's cells, at almost no cost if the column has one notation.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "table/cells.h"
#include "table/notation.h"
#include "table/text_pool.h"

namespace gradmill::table {

/// How each cell of a column was written, so that 3.10 and 007 survive being parsed as numbers.
///
/// A cell's style is a Notation or its literal text. Styles are run-length encoded, separately for
/// numbers, strings and missing values. Long fractions are the one exception to exactness: with
/// over 15 digits, or over 4 and an exponent, they may come back as another text of the same
/// double.
///
/// Rows are recorded in ascending order, and the last record of a row counts. A row without a
/// record continues the current run. Concurrent reads are safe; writes need exclusive access.
class Spellings {
 public:
  /// Records that `cell` in `row` was written as `field`. See Notation::kExact for `is_exact`.
  void record(std::size_t row, Cell cell, std::string_view field, bool is_exact = false);
  /// Records that the cells from `row` on are exact and have no text, as in a binary format.
  void record_exact(std::size_t row);
  /// Records that `cell` in `row` has the same style as in `other`.
  void copy(std::size_t row, Cell cell, const Spellings& other);
  /// Records that `cell` in `row` has a style() of the spellings whose literals() are `texts`.
  void restore(std::size_t row, Cell cell, Cell style, const TextPool& texts);
  /// Records all of `other`, with its row numbers mapped by the non-decreasing function `new_row`.
  void append(const Spellings& other, const std::function<std::size_t(std::size_t)>& new_row);
  /// Maps the row numbers by the non-decreasing function `new_row`.
  void renumber(const std::function<std::size_t(std::size_t)>& new_row);

  /// Returns the text of `cell`, which is in `row`. `texts` has the column's strings.
  [[nodiscard]] std::string text(std::size_t row, Cell cell, const TextPool& texts) const;
  /// Returns an opaque value. Equal cells with equal styles have the same text.
  [[nodiscard]] Cell style(std::size_t row, Cell cell) const;
  /// Returns the notation of the current run of numbers, unless it has a literal text.
  [[nodiscard]] std::optional<Notation> current_notation() const;
  /// Returns the texts that no notation describes, such as 12% or NA. Some may be unused.
  [[nodiscard]] const TextPool& literals() const { return literals_; }
  /// Returns the notation that a style() stands for, unless that is a literal.
  [[nodiscard]] static Notation notation_of(Cell style);
  /// Returns whether a notation that may apply to some number `matches`.
  [[nodiscard]] bool has_notation(const std::function<bool(Notation)>& matches) const;
  /// Returns whether no style depends on the row.
  [[nodiscard]] bool is_uniform() const;
  /// Returns whether all numbers have their shortest digits and a decimal point.
  [[nodiscard]] bool has_plain_numbers() const;
  /// Returns whether one notation gives the text of all numbers in `cells`, apart from literals().
  /// Only reads the rows that were recorded with another notation.
  [[nodiscard]] bool has_one_notation(const Cells& cells) const;

  void write(BinaryWriter& writer) const;
  /// Reverses write(). Throws Error(kInvalidInput) for malformed bytes.
  [[nodiscard]] static Spellings read(BinaryReader& reader);

 private:
  /// A style is missing for the default, a number for a Notation, or an index into `literals_`.
  struct Runs {
    Cells earlier;  ///< Pairs of a first row and a style.
    std::size_t last_start = 0;
    Cell last_style;

    void add(std::size_t row, Cell style);
    /// Returns the row before which cells have the default style.
    [[nodiscard]] std::size_t first_start() const;
  };

  [[nodiscard]] Cell imported(Cell style, const Spellings& other);

  std::array<Runs, 3> runs_;  // Of numbers, strings and missing values.
  TextPool literals_;
  Notation last_notation_;  // Resumes after a literal, such as -0.0.
};

}  // namespace gradmill::table
