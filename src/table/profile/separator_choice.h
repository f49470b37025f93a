// Decides whether 1.234 and 1,234 are fractions in a training table, or refuses to.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "base/diagnostic.h"
#include "table/separators.h"

namespace gradmill::table {

/// The use of the separators in one column.
struct SeparatorChoice {
  Separators separators{};  ///< Unknown for one that the column lacks, or that nothing decides.
  std::optional<Diagnostic> ambiguity{};  ///< The error to throw if the column is used as numbers.
  std::optional<Diagnostic> warning{};    ///< Set if a number contradicts `separators`.
  /// Whether its commas contradict a comma-delimited file's decimal points, as in a list such as
  /// 1,3.
  bool may_be_lists = false;
};

struct TableSeparators {
  std::vector<SeparatorChoice> columns;  ///< In table order.
  std::optional<char> decimal;           ///< That of the option or of most numbers, if any has one.
};

/// Chooses the reading of each column's ambiguous numbers, with or without a unit. These decide, in
/// order: its other numbers, TextFormat::decimal, the other columns, and the convention of files
/// that are not delimited by semicolons, tabs or bars. A few typos decide nothing.
///
/// `is_numeric` says whether the options let the column with an index be numbers.
[[nodiscard]] TableSeparators choose_separators(const Table& table,
                                                const std::function<bool(std::size_t)>& is_numeric);

}  // namespace gradmill::table
