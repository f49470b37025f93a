#include "table/profile/schema.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "table/cell_text.h"
#include "table/date_text.h"
#include "table/profile/column_profile.h"
#include "table/profile/column_roles.h"
#include "table/profile/column_typing.h"
#include "table/profile/diagnostics.h"
#include "table/profile/expected_columns.h"
#include "table/profile/label_order.h"
#include "table/text_input.h"

namespace gradmill::table {
namespace {

/// Holds the state shared by the steps of schema inference.
class SchemaInference {
 public:
  SchemaInference(Table& table, const SchemaOptions& options) : table_(table), options_(options) {}

  Schema find() {
    schema_.rows = table_.rows();
    schema_.notes = table_.notes;
    schema_.encodes_text = options_.uses_text && !options_.has_backbone;
    find_targets(table_, options_, schema_);
    summarize();
    label_counts_ = count_values(table_.columns[schema_.targets.front()]);
    find_task();
    find_weight(table_, options_, schema_);
    find_split(table_, options_, schema_);
    choose_features(table_, options_, column_stats_, schema_);
    decide_integer_label();
    if (schema_.task == Task::kClassification) {
      schema_.classes = classes_of_column(schema_.targets.front());
    }
    check_class_count(schema_);
    check_marker_class(table_, schema_);
    add_data_warnings(table_, column_stats_, label_counts_, schema_);
    warn_about_label_spellings(schema_);
    if (!options_.task) {
      warn_about_count_label(label_counts_, schema_);
    }
    if (options_.keeps_numeric_columns) {
      warn_about_feature_outliers(table_, column_stats_, schema_);
    }
    return std::move(schema_);
  }

 private:
  /// Returns each column's type override from --as, if any.
  [[nodiscard]] std::vector<std::optional<ColumnType>> type_overrides() const {
    std::vector<std::optional<ColumnType>> types(table_.columns.size());
    for (const auto& [name, type] : options_.types) {
      types[find_column(table_, name, "as")] = type;
    }
    return types;
  }

  void summarize() {
    const std::vector<std::optional<ColumnType>> types = type_overrides();
    const std::size_t group =
        options_.group.empty() ? SIZE_MAX : find_column(table_, options_.group, "group");
    const std::size_t time =
        options_.time.empty() ? SIZE_MAX : find_column(table_, options_.time, "time");
    const std::size_t weight =
        options_.weight.empty() ? SIZE_MAX : find_column(table_, options_.weight, "sample_weight");
    std::set<std::size_t> ignored;
    for (const std::string& name : options_.ignored) {
      ignored.insert(find_column(table_, name, "ignore"));
    }
    const TableSeparators separators = find_separators(table_, options_);
    table_.format.prefers_decimal_comma = separators.decimal == ',';
    const std::vector<double> missing = na_numbers(table_.format);
    std::vector<std::pair<std::size_t, Diagnostic>> ambiguities;
    bool uses_date_format = options_.date_format.empty();
    for (std::size_t n = 0; n < table_.columns.size(); ++n) {
      const bool is_target = std::ranges::contains(schema_.targets, n);
      const ColumnRole role =
          n == time || n == weight || (is_target && options_.task == Task::kRegression)
              ? ColumnRole::kMeasurement
          : is_target  ? ColumnRole::kLabel
          : n == group ? ColumnRole::kGroup
                       : ColumnRole::kFeature;
      ColumnProfile profile =
          profile_column(table_.columns[n],
                         role,
                         types[n],
                         options_,
                         {separators.columns[n], separators.decimal.value_or('.'), missing});
      uses_date_format =
          uses_date_format || profile.summary.date_format.starts_with(options_.date_format);
      schema_.columns.push_back(std::move(profile.summary));
      column_stats_.push_back(profile.stats);
      if (n == schema_.targets.front()) {
        label_has_codes_ = profile.has_codes;
      }
      if (role != ColumnRole::kFeature || !ignored.contains(n)) {
        std::ranges::move(profile.notes, std::back_inserter(schema_.notes));
        std::ranges::move(profile.warnings, std::back_inserter(schema_.warnings));
        if (profile.ambiguity) {
          ambiguities.emplace_back(n, *std::move(profile.ambiguity));
        }
      }
    }
    if (!uses_date_format) {
      throw unused_date_format(options_.date_format);
    }
    for (const auto& [n, ambiguity] : ambiguities) {
      if (!adopt_date_order(n)) {
        throw invalid_input(ambiguity);
      }
    }
  }

  /// Gives an ambiguous date column the order of day and month that the others in its notation
  /// prove. Returns false if they prove none.
  bool adopt_date_order(std::size_t n) {
    ColumnSummary& own = schema_.columns[n];
    const std::optional<std::string> swapped = swapped_date_format(own.date_format);
    const ValueCounts counts = count_values(table_.columns[n]);
    if (!swapped || find_year_first_format(distinct_text_prefixes(table_.columns[n], counts),
                                           own.date_format)) {
      return false;
    }
    std::set<std::string> proven;
    for (const Column& other : table_.columns) {
      for (const std::string& format : {own.date_format, *swapped}) {
        if (date_part(other.date_format) == date_part(format) &&
            proves_date_order(distinct_text_prefixes(other, count_values(other)), format)) {
          proven.insert(format);
        }
      }
    }
    if (proven.size() == 1) {
      Column& column = table_.columns[n];
      column.date_format = *proven.begin();
      own = summarize_column(column, counts, own.type, column.date_format);
    }
    return proven.size() == 1;
  }

  /// Returns the classes of label column `n`, as written. The column stays numeric unless that
  /// would merge classes, so that a table gives the same weights in text and binary formats.
  std::vector<ValueFrequency> classes_of_column(std::size_t n) {
    Column& column = table_.columns[n];
    const auto spellings = number_spellings(column);
    bool merges =
        std::ranges::any_of(spellings, [](const auto& entry) { return entry.second.size() > 1; });
    const TextPool& literals = column.spellings.literals();
    for (std::uint32_t k = 0; k < literals.size(); ++k) {  // 12E345 was parsed as missing.
      merges = merges || parse_formatted_number(literals.prefix(k), '.') == HUGE_VAL;
    }
    if (merges) {
      column.restore_text();
    }
    const ValueCounts counts = count_values(column);
    column_stats_[n] = compute_value_stats(counts);
    if (n == schema_.targets.front()) {
      label_counts_ = counts;
    }
    std::vector<ValueFrequency> classes;
    classes.reserve(counts.values.size());
    for (const auto& [cell, rows] : counts.values) {
      classes.push_back({cell.is_number() && !merges ? *spellings.at(cell.number()).begin()
                                                     : column.format_cell(cell),
                         rows});
    }
    return classes;
  }

  /// Returns whether a label column implies regression. It must be numeric and have fractional
  /// values, more than 100 distinct values, or more distinct values than half its labelled rows.
  [[nodiscard]] bool is_regression_target(const ValueCounts& counts) const {
    // A few non-numeric values do not turn the task into classification; their rows are skipped.
    const bool has_text = counts.numbers == 0 || counts.numbers < counts.values.size();
    if (has_text && !has_measurements(counts)) {
      return false;
    }
    return !has_only_integers(counts) || counts.numbers > kPresumedClassesMax ||
           2 * counts.numbers > schema_.rows - counts.missing;
  }

  /// Returns the two classes of each label column, or nothing unless all columns are binary.
  [[nodiscard]] std::vector<std::array<std::string, 2>> binary_classes() const {
    std::vector<std::array<std::string, 2>> classes;
    for (const std::size_t n : schema_.targets) {
      const ValueStats& stats = column_stats_[n];
      const bool has_fractions = stats.numbers > 0 && !stats.has_only_integers;
      if (stats.values != 2 || (has_fractions && !options_.task)) {
        return {};
      }
      const Column& column = table_.columns[n];
      const auto spellings = number_spellings(column);
      const auto name = [&](Cell cell) {
        return cell.is_number() ? *spellings.at(cell.number()).begin() : column.format_cell(cell);
      };
      classes.push_back({name(stats.first), name(stats.last)});
    }
    return classes;
  }

  void find_task() {
    if (schema_.targets.size() > 1 && options_.task != Task::kRegression) {
      schema_.target_classes = binary_classes();
    }
    if (!schema_.target_classes.empty()) {
      schema_.task = Task::kRegression;
      return;
    }
    const bool is_regression =
        schema_.targets.size() > 1 || (!label_has_codes_ && is_regression_target(label_counts_));
    schema_.task =
        options_.task.value_or(is_regression ? Task::kRegression : Task::kClassification);
    if (schema_.task == Task::kRegression) {
      for (const std::size_t n : schema_.targets) {
        check_numeric_target(n);
      }
      return;
    }
    if (schema_.targets.size() > 1) {
      throw invalid_option("label",
                           "multi-label classification requires exactly two values in each label "
                           "column; train a model per column instead");
    }
  }

  /// Revises the task by the features if the label's values could be classes or a quantity.
  void decide_integer_label() {
    if (options_.task || label_has_codes_ || !options_.tests_label_order ||
        schema_.targets.size() > 1 || !is_ambiguous_label(label_counts_)) {
      return;
    }
    const LabelOrder order = test_label_order(table_, schema_);
    const char* reason = "";
    if (order == LabelOrder::kMeaningful) {
      schema_.task = Task::kRegression;
      reason = ", because rows with adjacent values have similar features";
    } else if (order == LabelOrder::kArbitrary) {
      schema_.task = Task::kClassification;
      reason = ", because the features do not follow the order of its values";
    } else if (order == LabelOrder::kNoEffect && !is_numbered(label_counts_)) {
      schema_.task = Task::kRegression;
      reason = ", because the features do not separate its values";
    }
    const bool is_quantity = schema_.task == Task::kRegression;
    const std::string& name = schema_.columns[schema_.targets.front()].name;
    schema_.notes.push_back(
        {.code = "task_inferred",
         .column = name,
         .message = fmt::format("the integer label {} is treated as {}{}",
                                formats::in_quotes(name),
                                is_quantity ? "a quantity" : "classes",
                                reason),
         .remedy = is_quantity
                       ? Remedy{"task", "classification", "use {} if the values are class codes"}
                       : Remedy{"task", "regression", "use {} if it is a quantity"}});
  }

  void check_numeric_target(std::size_t n) const {
    const ValueStats& stats = column_stats_[n];
    if (stats.numbers < stats.values && !has_measurements(count_values(table_.columns[n]))) {
      throw invalid_input(Diagnostic{
          .code = "non_numeric_target",
          .column = table_.columns[n].name,
          .message = "column " + formats::in_quotes(table_.columns[n].name) + " has " +
                     formats::in_quotes(table_.columns[n].format_cell(stats.last)) +
                     ", which is not a number; regression requires a numeric label" +
                     (schema_.targets.size() > 1
                          ? ", and multi-label classification two values in each label column"
                          : "")});
    }
  }

  Table& table_;
  const SchemaOptions& options_;
  std::vector<ValueStats> column_stats_;
  ValueCounts label_counts_;  // Counts of the first label column.
  bool label_has_codes_ = false;
  Schema schema_;
};

}  // namespace

TableSeparators find_separators(const Table& table, const SchemaOptions& options) {
  std::set<std::string_view> excluded(options.ignored.begin(), options.ignored.end());
  for (const auto& [name, type] : options.types) {
    if (type != ColumnType::kNumber) {
      excluded.insert(name);
    }
  }
  return choose_separators(table, [&](std::size_t n) {
    return excluded.empty() || !(excluded.contains(table.columns[n].name) ||
                                 (excluded.contains(std::to_string(n + 1)) &&
                                  find_column(table, std::to_string(n + 1), "") == n));
  });
}

Schema infer_schema(Table& table, const SchemaOptions& options) {
  const SchemaOptions matched = with_expected_columns(table, options);
  Schema schema = SchemaInference(table, matched).find();
  report_changed_columns(matched, schema);
  return schema;
}

void normalize_dates(Table& table, const Schema& schema) {
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    const ColumnSummary& summary = schema.columns[n];
    if (summary.type != ColumnType::kDate || !schema.is_feature(n) ||
        (summary.invalid_example.empty() &&
         table.columns[n].cells.without_numbers().size() == table.rows())) {
      continue;
    }
    Column& column = table.columns[n];
    std::vector<Cell> cells(column.cells.begin(), column.cells.end());
    for (Cell& cell : cells) {
      const std::string text = column.format_cell(cell);
      // An invalid date enters the pool too, where the encoder finds it.
      const Cell pooled = cell.is_missing() ? cell : Cell::of_text(column.texts.intern(text));
      cell = parse_date(text, summary.date_format) ? pooled : Cell();
    }
    column.cells = Cells(cells);
  }
}

void erase_ignored_values(Table& table,
                          const Table& training,
                          const Schema& schema,
                          const SchemaOptions& options) {
  for (const std::string& given : options.ignored) {
    const std::size_t position = find_column(training, given, "ignore");
    const auto is_named_by = [&](const std::string& option) {
      return !option.empty() && find_column(training, option, "") == position;
    };
    const std::string name = to_lower_ascii(training.columns[position].name);
    if (is_named_by(options.group) || is_named_by(options.time)) {
      throw Error(
          ErrorCode::kInvalidInput,
          Diagnostic{.code = "conflicting_options",
                     .option = "ignore",
                     .column = training.columns[position].name,
                     .message = "column " + formats::in_quotes(training.columns[position].name) +
                                " decides the validation split, so a job with a backbone would "
                                "upload it; train on a stored table, or without the cluster"});
    }
    if (schema.columns[position].is_used || is_named_by(options.weight)) {
      continue;
    }
    const bool has_exact_name =
        std::ranges::contains(table.columns, training.columns[position].name, &Column::name);
    for (std::size_t n = 0; n < table.columns.size(); ++n) {
      Column& column = table.columns[n];
      const bool is_ignored = !table.has_header || !training.has_header ? n == position
                              : has_exact_name ? column.name == training.columns[position].name
                                               : to_lower_ascii(column.name) == name;
      if (is_ignored) {
        column = {column.name, Cells(std::vector<Cell>(column.cells.size())), {}};
      }
    }
  }
}

}  // namespace gradmill::table
