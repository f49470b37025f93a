// Column naming and header row detection.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "table/read/source/dialect.h"
#include "table/table.h"

namespace gradmill::table {

/// Formats a column count for messages: "1 column", "2 columns".
[[nodiscard]] std::string columns_text(std::size_t columns);

/// Creates `count` empty columns named "1", "2", ... Throws Error(kInvalidInput), naming `file`, if
/// `count` exceeds kColumnsMax.
[[nodiscard]] std::vector<Column> numbered_columns(std::size_t count, const std::string& file);

/// Sets the table's column names. An unnamed first column is called "row", because pandas and R
/// write their row index that way; other unnamed columns use their 1-based position. As in pandas,
/// the repeats of a name get the suffixes .1, .2 and so on. A note reports the first.
void set_names(Table& table, const Fields& names);

/// The strength of the evidence that a table's first row is a header.
enum class HeaderEvidence {
  kNone,
  /// The first row may be a header: it has strings found in no other row, or a few consecutive
  /// integers.
  kWeak,
  /// The first row is very likely a header: it has strings above numeric columns, years, or many
  /// evenly spaced numbers.
  kStrong,
};

/// Rates how much the first row looks like a header by comparing it with all other rows. The result
/// does not depend on the order of the other rows.
[[nodiscard]] HeaderEvidence header_evidence(const Table& table);

/// Returns whether `row` has at least two non-empty fields and they are all equal. Such a row
/// probably holds missing-value markers and cannot be a header.
[[nodiscard]] bool repeats_one_value(const Fields& row);

/// Decides whether the first row of `table` is a header. `first_row` holds that row's raw fields,
/// and `expected` the column names that the caller expects, if any (see ReadOptions).
[[nodiscard]] bool first_row_is_header(const Table& table,
                                       const Fields& first_row,
                                       std::span<const std::string> expected);

/// Removes the header row and any repetitions of it, which arise from concatenating files.
void remove_header(Table& table);

}  // namespace gradmill::table
