// Column type inference and summary statistics, computed from all rows.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "table/profile/quantity.h"
#include "table/profile/value_counts.h"
#include "table/separators.h"
#include "table/table.h"

namespace gradmill::table {

enum class ColumnType {
  kNumber,      ///< A numeric column. Occasional non-numeric values are treated as missing.
  kCategory,    ///< Categorical: repeated strings, possibly mixed with numbers.
  kDate,        ///< Dates, times or timestamps. Occasional other values are treated as missing.
  kText,        ///< Free text, such as sentences or names, that is unique in most rows.
  kIdentifier,  ///< Row numbers, or IDs that are unique in most rows.
  kConstant,    ///< A constant column: the value is the same, or missing, in every row.
  kImage,       ///< References to images. Never inferred.
};
inline constexpr std::array<std::string_view, 7> kColumnTypeNames = {
    "number", "category", "date", "text", "identifier", "constant", "image"};

/// Returns whether columns of this type are used as model features by default.
[[nodiscard]] constexpr bool is_feature(ColumnType type) {
  return type == ColumnType::kNumber || type == ColumnType::kCategory || type == ColumnType::kDate;
}

/// Returns whether columns of this type are passed to the backbone, if a job has one.
[[nodiscard]] constexpr bool needs_embedding(ColumnType type) {
  return type == ColumnType::kText || type == ColumnType::kImage;
}

/// A column value, formatted as a string, and the number of rows that contain it.
struct ValueFrequency {
  std::string value;
  std::uint64_t rows = 0;
};

/// The type and summary statistics of a column, as shown to the user.
struct ColumnSummary {
  std::string name;
  ColumnType type = ColumnType::kNumber;
  std::uint64_t missing = 0;  ///< Number of rows whose value is missing or treated as missing.
  std::uint64_t values = 0;   ///< Number of distinct values in the column.
  std::string minimum;        ///< Minimum of a numeric or date column; empty for other columns.
  std::string maximum;        ///< Maximum of a numeric or date column; empty for other columns.
  /// The ten most frequent values, in descending frequency. Empty for numeric and date columns.
  std::vector<ValueFrequency> most_frequent;
  /// An example of an unparsable value in a numeric or date column; empty if all values parse.
  std::string invalid_example{};
  /// The strptime(3) format of a date column.
  std::string date_format{};
  Unit unit{};              ///< Of a numeric column. Its symbol is empty if it has none.
  Separators separators{};  ///< Of a numeric column.
  bool is_used = false;     ///< Whether training uses the column as a feature or a label.
};

/// Fixed-size statistics of a column. They are kept instead of the frequency of every distinct
/// value, which can be several times larger than the column itself.
struct ValueStats {
  std::uint64_t values = 0;   ///< Number of distinct values in the column.
  std::uint64_t numbers = 0;  ///< Number of distinct numeric values in the column.
  std::uint64_t missing = 0;  ///< Number of rows with a missing value.
  /// The column's smallest value, with numbers sorted before strings; missing if it has no values.
  Cell first;
  /// The column's largest value, with numbers sorted before strings; missing if it has no values.
  Cell last;
  bool has_only_integers = false;
  /// A value of the column that is extreme enough to dominate standardisation, or a missing cell if
  /// the column has no such outlier.
  Cell outlier;
  /// A frequent number at either end that seems to stand for a missing value, such as -200 among
  /// positive numbers, or a missing cell.
  Cell marker;
};

/// Finds an extreme outlier, such as the sentinel 999999, in a column's value counts. The
/// candidates are the three smallest and three largest distinct numbers. An outlier lies more than
/// spans * (max - min) outside the range [min, max] of the remaining numbers. Returns a missing
/// cell if there is no outlier or too little data to decide.
[[nodiscard]] Cell find_outlier(const ValueCounts& counts, double spans);

/// Reduces a column's value counts to fixed-size statistics.
[[nodiscard]] ValueStats compute_value_stats(const ValueCounts& counts);

/// Returns whether `name` is typical of an ID column, such as id, user_id, PassengerId or index.
[[nodiscard]] bool is_identifier_name(const std::string& name);

/// Returns whether the column contains at least one number and all its numbers are integers.
[[nodiscard]] bool has_only_integers(const ValueCounts& counts);

/// Returns whether the column's numbers look like measurements rather than category codes. Distinct
/// numbers must outnumber distinct strings at least ten to one.
[[nodiscard]] bool has_measurements(const ValueCounts& counts);

/// Returns whether most of a column's distinct values have at least three words.
[[nodiscard]] bool has_sentences(const Column& column, const ValueCounts& counts);

struct InferredType {
  ColumnType type;
  std::string date_format{};  ///< The strptime(3) format of a column of dates.
};

/// Infers a column's type from its name and value counts.
[[nodiscard]] InferredType infer_column_type(const Column& column, const ValueCounts& counts);

/// Computes the summary statistics of `column`, interpreted as having the given type.
/// The format of dates is detected if `date_format` is empty.
[[nodiscard]] ColumnSummary summarize_column(const Column& column,
                                             const ValueCounts& counts,
                                             ColumnType type,
                                             const std::string& date_format = {});

}  // namespace gradmill::table
