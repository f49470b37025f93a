// Schema inference: column types, label and feature selection, and the learning task.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/diagnostic.h"
#include "table/profile/column_summary.h"
#include "table/profile/separator_choice.h"
#include "table/table.h"

namespace gradmill::table {

enum class Task { kClassification, kRegression };
inline constexpr std::array<std::string_view, 2> kTaskNames = {"classification", "regression"};

/// User overrides for schema inference. Anything left unset is inferred from the data.
struct SchemaOptions {
  /// Comma-separated label columns, each a name, a 1-based position, `first` or `last`. The default
  /// is a column named label, class, target or y, or otherwise the last column.
  std::string label{};
  std::vector<std::string> ignored{};  ///< Columns to exclude, by name or 1-based position.
  std::map<std::string, ColumnType>
      types{};  ///< Column type overrides, by name or 1-based position.
  std::optional<Task> task{};
  std::string weight{};  ///< The sample weight column; if empty, all rows have equal weight.
  /// Whether to keep constant and row-number columns of a headerless numeric table as features, so
  /// that an explicitly configured network has one input per column. Also enables a warning about
  /// feature outliers, because such a network's inputs are not clipped.
  bool keeps_numeric_columns = false;
  /// Whether a backbone embeds text and image columns. Sentences then count as text even if they
  /// are few or repeated.
  bool has_backbone = false;
  /// The column that identifies subjects whose rows must share a fold. It is not a feature.
  std::string group{};
  /// The numeric or date column whose latest rows are used for validation. It remains a feature.
  std::string time{};
  /// Whether the encoder can turn free text into n-gram features. A backbone takes precedence.
  bool uses_text = false;
  /// Whether the features may decide the task for an integer label; see test_label_order().
  bool tests_label_order = true;
  std::string date_format{};           ///< The strptime(3) format of every column that matches it.
  std::uint32_t trailing_targets = 0;  ///< If positive, this many last columns replace `label`.
  /// If not empty, these are the features of an earlier model, with their types. Any other column
  /// is ignored unless `types` names it, and the differences are reported.
  std::map<std::string, ColumnType> expected_features{};
  std::vector<std::string> expected_others{};  ///< The remaining columns of that model's table.
};

/// The inferred structure of a table, with the diagnostics to show to the user.
struct Schema {
  std::uint64_t rows = 0;
  std::vector<ColumnSummary> columns;  ///< One summary per column, in table order.
  std::vector<std::size_t> targets;    ///< Label column indices; exactly one for classification.
  Task task = Task::kClassification;
  /// Each class's label and row count, indexed by class; empty for regression.
  std::vector<ValueFrequency> classes;
  Diagnostics notes;                    ///< Messages on automatic choices and how to override them.
  Diagnostics warnings;                 ///< Messages on likely data problems and how to fix them.
  std::optional<std::size_t> weight{};  ///< Index of the column of non-negative sample weights.
  /// Identifies a spreadsheet-style totals row, which is excluded from training, by its value in
  /// the first label column. A missing value means that the table has no totals row.
  Cell total{};
  std::optional<std::size_t> group{};  ///< Index of the column named by SchemaOptions::group.
  std::optional<std::size_t> time{};   ///< Index of the column named by SchemaOptions::time.
  bool suspects_leak = false;          ///< Whether a feature alone seems to reveal the label.
  /// For multi-label classification, the negative and the positive class of each label column.
  /// The task is then kRegression, and the targets are 0 and 1. Empty otherwise.
  std::vector<std::array<std::string, 2>> target_classes{};
  bool encodes_text = false;  ///< Whether text inputs become n-grams instead of embeddings.

  /// Returns whether the labels are classes, also of multi-label classification.
  [[nodiscard]] bool has_classes() const {
    return task == Task::kClassification || !target_classes.empty();
  }
  /// Returns whether a cell of a label column is a usable label.
  [[nodiscard]] bool is_label(Cell cell) const {
    return has_classes() ? !cell.is_missing() : cell.is_number();
  }

  /// Returns whether the column with this index is a model input.
  [[nodiscard]] bool is_input(std::size_t column) const {
    return columns[column].is_used && std::count(targets.begin(), targets.end(), column) == 0;
  }
  /// Returns whether the column is a model input that the encoder handles, rather than a backbone.
  [[nodiscard]] bool is_feature(std::size_t column) const {
    return is_input(column) && (encodes_text || !needs_embedding(columns[column].type));
  }
};

/// Returns choose_separators() for the columns that `options` neither ignore nor declare as names.
[[nodiscard]] TableSeparators find_separators(const Table& table, const SchemaOptions& options);

/// Infers the schema of `table`, and converts its cells to their column's type: classes,
/// categories, groups and texts as written, and quantities as numbers.
///
/// Throws Error(kInvalidInput) if an option names an unknown column or contradicts the data, if a
/// column that is not ignored has two readings, if the label has too many classes, or if no feature
/// column remains.
[[nodiscard]] Schema infer_schema(Table& table, const SchemaOptions& options);

/// Replaces unparsable values in the date feature columns of `table` with missing values, and
/// converts dates that were read as numbers to text, which the encoder expects.
void normalize_dates(Table& table, const Schema& schema);

/// Replaces the values of the ignored columns with missing values, except for labels and sample
/// weights. `schema` and `options` describe `training`, which may be `table` itself. Throws
/// Error(kInvalidInput) if such a column decides the validation split.
void erase_ignored_values(Table& table,
                          const Table& training,
                          const Schema& schema,
                          const SchemaOptions& options);

}  // namespace gradmill::table
