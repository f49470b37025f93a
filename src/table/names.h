// The names of columns, and whether a table's first row has them.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "table/dialect.h"
#include "table/table.h"

namespace gradmill::table {

/// "1 column", "2 columns".
[[nodiscard]] std::string columns_text(std::size_t columns);

/// Empty columns that are called by their number. Throws Error(kInvalidInput) beyond kColumnsMax.
[[nodiscard]] std::vector<Column> numbered_columns(std::size_t count, const std::string& file);

/// Gives each column its name. Without one the first is called "row", since pandas and R write the
/// names of rows so, and others keep their number. Throws Error(kInvalidInput) if two are the same.
void set_names(Table& table, const Fields& names, const std::string& file);

/// How much a first row reads like names.
enum class HeaderEvidence {
  kNone,
  kWeak,    ///< Texts that no other row has, or a few numbers that count up.
  kStrong,  ///< Texts above numbers, years, or many numbers in even steps.
};

/// The evidence by all rows of the table, in whatever order they stand below the first.
[[nodiscard]] HeaderEvidence header_evidence(const Table& table);

/// Whether all fields that are not empty are the same, as a sign for a gap is and names are not.
[[nodiscard]] bool repeats_one_word(const Fields& row);

/// Whether the first row, which is written as `first_row`, has names; see read_table() for
/// `wanted`.
[[nodiscard]] bool begins_with_names(const Table& table,
                                     const Fields& first_row,
                                     std::span<const std::string> wanted);

/// Removes the first row, and its copies, which come of joining files with cat.
void remove_header(Table& table);

}  // namespace gradmill::table
