// A columnar table of numbers, strings and missing values. Large tables spill to disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/diagnostic.h"
#include "table/cells.h"
#include "table/read_options.h"
#include "table/row_origins.h"
#include "table/spellings.h"
#include "table/text_pool.h"

namespace gradmill::table {

/// A column of a table. Readers parse whatever looks like a number, but keep its text, because only
/// the column's type decides whether 3.10 is a measurement or a code.
struct Column {
  std::string name;
  Cells cells;     ///< The column's values, one per row.
  TextPool texts;  ///< The strings that text cells refer to. May contain unused strings.
  Spellings spellings{};
  /// The type that a Parquet or Arrow file declares, or empty. Only the worker process interprets
  /// it, when it writes the column beside predictions.
  std::string arrow_type{};
  /// Set if the column is a part of a larger one; see set_origins().
  std::shared_ptr<const RowOrigins> origins{};
  /// Set once the column is known to hold dates, so that rows are hashed by their times.
  std::string date_format{};

  /// Names a row for a message, as in "row 6" or "line 7 of a.csv".
  [[nodiscard]] std::string row_name(std::size_t row) const;
  /// Formats a cell of this column. A missing value gives "", and a number its canonical form.
  [[nodiscard]] std::string format_cell(Cell cell) const { return texts.format_cell(cell); }
  /// Returns a row's field as it was written, such as 007 or NA.
  [[nodiscard]] std::string original_text(std::size_t row) const {
    return spellings.text(row, cells[row], texts);
  }
  /// Parses the field of `row` with parse_cell() and keeps its text. The caller appends the cell.
  /// `is_exact` says that the format stores the field as a number; see Notation::kExact.
  [[nodiscard]] Cell parse(std::size_t row, std::string_view field, bool is_exact = false);
  /// Replaces each cell with `meaning(cell, row)`, without changing original_text(). A new string
  /// must be the trimmed original text.
  void reinterpret(const std::function<Cell(Cell, std::size_t)>& meaning);
  /// Makes this a column of names: cells are then equal only if they were written alike, apart from
  /// surrounding spaces, and format_cell() gives that text. Missing values stay missing.
  void restore_text();
  /// Returns a new column that contains the cells of the given rows in the given order,
  /// without their spellings.
  [[nodiscard]] Column part(std::span<const std::uint32_t> rows) const;
};

/// A row that could not be parsed. All its cells are missing values.
struct BadRow {
  std::uint32_t row = 0;
  std::string message;
};

struct Table {
  static constexpr char kSeveralDelimiters = '\n';

  std::vector<Column> columns;
  bool has_header = false;  ///< Whether the input had a header. If not, names are "1", "2", ...
  /// For each input file, the index one past its last row in this table.
  std::vector<std::size_t> file_ends = {};
  /// One-line messages on what the reader skipped or assumed.
  Diagnostics notes = {};
  /// If a reader fills it with the index of each row, removing a header removes its entry.
  std::vector<std::uint32_t> tracked_rows = {};
  /// Whether date columns hold seconds instead of text, as in the output of Encoder::decode().
  bool has_dates_as_seconds = false;
  /// The format that was requested when reading. infer_schema() adds the decimal separator it
  /// finds.
  TextFormat format = {};
  /// That of its text files, which hints at their decimal separator. It is 0 for other formats, and
  /// kSeveralDelimiters if the files differ.
  char delimiter = 0;
  std::vector<BadRow> bad_rows = {};  ///< In ascending order. See OnBadRows::kKeep.
  /// The number of skipped rows that `notes` report, by their code.
  std::map<std::string, std::uint64_t> skipped_rows = {};

  [[nodiscard]] std::size_t rows() const {
    return columns.empty() ? 0 : columns.front().cells.size();
  }
};

/// Returns the options for reading more rows like those of `table`, such as a validation set.
[[nodiscard]] ReadOptions options_like(const Table& table, ReadOptions given = {});

/// Returns the cells of `rows`, which must be in ascending order, with their spellings.
[[nodiscard]] Table select_rows(const Table& table, std::span<const std::uint32_t> rows);

/// Makes messages name the rows of `table` by their `origins`.
void set_origins(Table& table, const std::shared_ptr<const RowOrigins>& origins);

}  // namespace gradmill::table
