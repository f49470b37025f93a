// A columnar table of numbers, strings and missing values. Large tables spill to disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "table/cells.h"
#include "table/text_pool.h"

namespace gradmill::table {

/// Selects the decimal separator for reading a file: automatic detection, point or comma. An
/// explicit choice applies only if the file is ambiguous (see Table::decimal_override_cost).
enum class DecimalSeparator : std::uint8_t { kDetect, kPoint, kComma };

struct Column {
  std::string name;
  Cells cells;     ///< The column's values, one per row.
  TextPool texts;  ///< The strings that text cells refer to. May contain unused strings.

  /// Formats a cell of this column. A missing value gives "", and numbers use a canonical form, so
  /// the fields 1, 1.0 and 01 give the same label.
  [[nodiscard]] std::string format_cell(Cell cell) const { return texts.format_cell(cell); }
  /// Returns a new column that contains the given rows in the given order.
  [[nodiscard]] Column part(std::span<const std::uint32_t> rows) const;
};

struct Table {
  std::vector<Column> columns;
  bool has_header = false;  ///< Whether the input had a header. If not, names are "1", "2", ...
  /// For each input file, the index one past its last row in this table.
  std::vector<std::size_t> file_ends = {};
  /// One-line messages on what the reader skipped or assumed.
  std::vector<std::string> notes = {};
  /// If this table is a subset of another, the original index of each row, for use in messages.
  std::vector<std::uint32_t> origins = {};
  /// Whether date columns hold seconds instead of text, as in the output of Encoder::decode().
  bool has_dates_as_seconds = false;
  /// The detected decimal separator is reconsidered only if a file has more than this many values
  /// that are implausible given the training data. nullopt if the detection is certain.
  std::optional<std::size_t> decimal_override_cost = {};

  [[nodiscard]] std::size_t rows() const {
    return columns.empty() ? 0 : columns.front().cells.size();
  }
};

/// Splits `whole` into one table per list of row indices. Each source column is freed as soon as it
/// has been copied, so at most one column is duplicated in memory.
[[nodiscard]] std::vector<Table> split_table(Table whole,
                                             std::vector<std::vector<std::uint32_t>> rows);

}  // namespace gradmill::table
