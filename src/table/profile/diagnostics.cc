#include "table/profile/diagnostics.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <unordered_map>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/secret_hash.h"
#include "gradmill/options.h"
#include "table/cell_text.h"
#include "table/profile/leakage.h"

namespace gradmill::table {
namespace {

constexpr std::uint64_t kMinClassRows = 5;

Remedy label_remedy() {
  return {.option = "label", .advice = "use {} if the label is in another column"};
}

/// Returns the number of observations of each class: its rows, or its total weight if that is more.
std::vector<double> class_observations(const Table& table,
                                       const ValueCounts& counts,
                                       const Schema& schema) {
  const Cells& labels = table.columns[schema.targets.front()].cells;
  std::unordered_map<std::uint64_t, double, SecretHash> weights;
  for (std::size_t row = 0; schema.weight && row < table.rows(); ++row) {
    weights[std::bit_cast<std::uint64_t>(labels[row])] +=
        table.columns[*schema.weight].cells[row].number();
  }
  std::vector<double> observations;
  observations.reserve(counts.values.size());
  for (std::size_t n = 0; n < counts.values.size(); ++n) {
    observations.push_back(std::max(static_cast<double>(schema.classes.at(n).rows),
                                    weights[std::bit_cast<std::uint64_t>(counts.values[n].value)]));
  }
  return observations;
}

void warn_about_rare_classes(Schema& schema, const std::vector<double>& observations) {
  std::uint64_t rare = 0;
  const ValueFrequency* first = nullptr;
  for (std::size_t n = 0; n < schema.classes.size(); ++n) {
    if (observations.at(n) < kMinClassRows) {
      first = first == nullptr ? &schema.classes[n] : first;
      ++rare;
    }
  }
  if (rare > 0) {
    schema.warnings.push_back(
        {.code = "rare_classes",
         .column = schema.columns[schema.targets.front()].name,
         .message = fmt::format("{}{} fewer than {} rows ({} has {}) and will rarely be predicted; "
                                "add rows or merge rare classes",
                                rare,
                                rare == 1 ? " class has" : " classes have",
                                kMinClassRows,
                                formats::in_quotes(first->value),
                                first->rows)});
  }
}

/// Returns whether the values look like row numbers of a table from which rows were removed.
bool may_be_row_numbers(const ValueStats& stats, std::uint64_t rows) {
  constexpr std::uint64_t kMinCount = 50;
  if (rows < kMinCount || stats.numbers != rows || !stats.has_only_integers) {
    return false;
  }
  const double span = stats.last.number() - stats.first.number();
  return span >= static_cast<double>(rows) && span < 3 * static_cast<double>(rows);
}

void warn_about_invalid_values(const ValueStats& stats,
                               const ColumnSummary& summary,
                               Schema& schema) {
  if (summary.missing > stats.missing) {
    schema.warnings.push_back(invalid_values_warning(
        summary, summary.missing - stats.missing, formats::in_quotes(summary.invalid_example)));
  }
}

/// IDs that repeat, such as those of users, are modelled as codes and deserve no warning.
void warn_about_numeric_id(const Column& column, const ValueStats& stats, Schema& schema) {
  constexpr std::uint64_t kFewKeys = 20;
  const bool are_distinct = 10 * stats.numbers > 9 * (schema.rows - stats.missing);
  if (may_be_row_numbers(stats, schema.rows) ||
      (is_identifier_name(column.name) && stats.numbers > kFewKeys && stats.has_only_integers &&
       are_distinct)) {
    schema.warnings.push_back(identifier_feature_warning(column.name));
  }
}

/// Warns about a regression target that would dominate the squared error, and detects a totals row.
void warn_about_target_outlier(const Column& label, const ValueCounts& counts, Schema& schema) {
  constexpr std::uint64_t kMinCount = 20;  // With fewer values, one may equal the sum by chance.
  constexpr double kOutlierRanges = 10;    // In multiples of the range of the other values.
  if (counts.numbers == 0) {
    return;
  }
  const auto number = [&](std::size_t n) { return counts.values[n].value.number(); };
  const std::size_t last = counts.numbers - 1;
  double others = 0;
  for (std::size_t n = 0; n < last; ++n) {
    others += number(n) * static_cast<double>(counts.values[n].rows);
  }
  // The tolerance allows for rounding in spreadsheet exports. The factor 3 rules out a doubling
  // series, whose last value also equals the sum of the others.
  if (counts.numbers >= kMinCount && counts.values[last].rows == 1 &&
      number(last) > 3 * number(last - 1) &&
      std::abs(others - number(last)) < 1e-4 * number(last)) {
    schema.total = counts.values[last].value;
    schema.warnings.push_back(totals_row_warning(label, schema.total));
  } else if (const Cell outlier = find_outlier(counts, kOutlierRanges); !outlier.is_missing()) {
    schema.warnings.push_back(
        {.code = "target_outlier",
         .column = label.name,
         .message =
             "the label " + formats::in_quotes(label.name) + " has " + label.format_cell(outlier) +
             ", an extreme outlier; if it is a total or a missing-value code, remove the row"});
  }
}

void warn_about_degenerate_target(const ColumnSummary& label, Schema& schema) {
  if (label.values <= 1 || label.type == ColumnType::kIdentifier) {
    schema.warnings.push_back(
        {.code = "degenerate_target",
         .column = label.name,
         .message = fmt::format("the label {}{}",
                                formats::in_quotes(label.name),
                                label.values <= 1 ? " is constant" : " looks like a row number"),
         .remedy = label_remedy()});
  }
}

/// Returns the option that makes `marker` a missing value, beside those that the table has.
Remedy marker_remedy(const Table& table, const std::string& marker, std::string advice) {
  std::vector<std::string> markers = table.format.na_values.value_or(std::vector<std::string>());
  for (const Column& column : table.format.na_values ? std::span<const Column>() : table.columns) {
    const TextPool& literals = column.spellings.literals();
    for (std::uint32_t n = 0; n < literals.size(); ++n) {
      if (const std::string text(formats::trimmed(literals.prefix(n)));
          !text.empty() && is_missing_marker(text) && !std::ranges::contains(markers, text)) {
        markers.push_back(text);
      }
    }
  }
  std::erase(markers, marker);
  markers.insert(markers.begin(), marker);
  return {"na_values", join_list(markers), std::move(advice)};
}

/// Warns about the first column of numbers with each ValueStats::marker. Returns whether the first
/// label column has one.
bool warn_about_markers(const Table& table, std::span<const ValueStats> stats, Schema& schema) {
  std::vector<std::size_t> order =
      schema.has_classes() ? std::vector<std::size_t>() : schema.targets;
  for (std::size_t n = 0; n < stats.size(); ++n) {
    if (schema.is_feature(n) && schema.columns[n].type == ColumnType::kNumber) {
      order.push_back(n);
    }
  }
  std::vector<Cell> reported = {Cell()};
  for (const std::size_t n : order) {
    if (std::ranges::contains(reported, stats[n].marker)) {
      continue;
    }
    const Column& column = table.columns[n];
    const std::string marker = column.format_cell(reported.emplace_back(stats[n].marker));
    const auto rows = std::count(column.cells.begin(), column.cells.end(), stats[n].marker);
    schema.warnings.push_back(
        {.code = "missing_value_code",
         .column = column.name,
         .message =
             fmt::format("column {} has {} in {:.0f}% of its rows, far from its other values",
                         formats::in_quotes(column.name),
                         marker,
                         100 * static_cast<double>(rows) / static_cast<double>(table.rows())),
         .remedy = marker_remedy(table, marker, "if it stands for a missing value, use {}")});
  }
  return !schema.has_classes() && !stats[schema.targets.front()].marker.is_missing();
}

}  // namespace

void check_marker_class(const Table& table, const Schema& schema) {
  const auto is_name = [](const ValueFrequency& label) { return !is_numeric_field(label.value); };
  if (table.format.na_values || schema.task != Task::kClassification ||
      !std::ranges::any_of(schema.classes, is_name)) {
    return;
  }
  const Column& label = table.columns[schema.targets.front()];
  std::map<std::string, std::uint64_t> rows_by_text;
  for (std::size_t row = 0; row < table.rows() && label.spellings.literals().size() > 0; ++row) {
    if (label.cells[row].is_missing()) {
      ++rows_by_text[std::string(formats::trimmed(label.original_text(row)))];
    }
  }
  const bool are_codes = std::ranges::all_of(schema.classes, [](const ValueFrequency& other) {
    return other.value.size() >= 2 && other.value.size() <= 5 &&
           other.value.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ") == std::string::npos;
  });
  for (const char* const marker : {"NA", "N/A", "n/a"}) {
    if (const std::uint64_t rows = rows_by_text[marker];
        rows >= kMinClassRows && (20 * rows >= table.rows() || are_codes)) {
      throw invalid_input(Diagnostic{
          .code = "ambiguous_missing",
          .column = label.name,
          .message = fmt::format(
              "the label {} has {} in {:.0f}% of its rows, which could be a class or a missing "
              "value",
              formats::in_quotes(label.name),
              formats::in_quotes(marker),
              std::ceil(100 * static_cast<double>(rows) / static_cast<double>(table.rows()))),
          .remedy = {
              "na_values",
              "",
              fmt::format("use {{}} to make it a class, or {} as its value to skip these rows",
                          marker_remedy(table, marker, "").value.value_or(marker))}});
    }
  }
}

void warn_about_classes(const Table& table, const ValueCounts& label_counts, Schema& schema) {
  const std::string& name = schema.columns[schema.targets.front()].name;
  std::uint64_t rows = 0;
  for (const ValueFrequency& label : schema.classes) {
    rows += label.rows;
  }
  if (schema.classes.size() <= 1) {
    schema.warnings.push_back(
        {.code = "constant_label",
         .column = name,
         .message = schema.classes.empty()
                        ? std::string("no row has a label")
                        : fmt::format("all {} rows have the label {}",
                                      rows,
                                      formats::in_quotes(schema.classes.front().value)),
         .remedy = label_remedy()});
  } else if (2 * schema.classes.size() > rows) {
    schema.warnings.push_back(
        {.code = "too_many_classes",
         .column = name,
         .message = fmt::format(
             "the label {} has {} distinct values in {} rows, too many for classification",
             formats::in_quotes(name),
             schema.classes.size(),
             rows),
         .remedy = label_remedy()});
  } else {
    warn_about_rare_classes(schema, class_observations(table, label_counts, schema));
  }
}

std::string missing_labels_message(const Schema& schema, std::uint64_t rows) {
  return fmt::format("skipping {} of {} rows with a missing{} label",
                     rows,
                     schema.rows,
                     schema.has_classes() ? "" : " or non-numeric");
}

Diagnostic invalid_values_warning(const ColumnSummary& column,
                                  std::uint64_t rows,
                                  const std::string& example) {
  return {.code = "invalid_values",
          .column = column.name,
          .message =
              fmt::format("column {} has {} in {} of its rows, such as {}; they are treated as "
                          "missing",
                          formats::in_quotes(column.name),
                          column.type == ColumnType::kDate ? "invalid dates" : "non-numeric values",
                          rows,
                          example),
          .remedy = {"as", join_list({column.name + "=category"}), "to keep them, use {}"}};
}

Diagnostic identifier_feature_warning(const std::string& column) {
  return {.code = "identifier_feature",
          .column = column,
          .message = "column " + formats::in_quotes(column) +
                     " looks like an identifier of rows, but is used as a feature",
          .remedy = {"ignore", join_list({column}), "use {} to exclude it"}};
}

Diagnostic totals_row_warning(const Column& label, Cell total) {
  return {.code = "totals_row",
          .column = label.name,
          .message = "the label " + formats::in_quotes(label.name) + " has " +
                     label.format_cell(total) +
                     ", the sum of its other values; that row is skipped as a totals row"};
}

void check_class_count(const Schema& schema) {
  constexpr std::uint64_t kTooMany = 100'000;
  if (schema.classes.size() >= kTooMany) {
    throw invalid_input(Diagnostic{
        .code = "too_many_classes",
        .column = schema.columns[schema.targets.front()].name,
        .message = fmt::format("the label {} has {} classes, too many for classification",
                               formats::in_quotes(schema.columns[schema.targets.front()].name),
                               schema.classes.size()),
        .remedy = label_remedy()});
  }
}

void add_data_warnings(const Table& table,
                       std::span<const ValueStats> column_stats,
                       const ValueCounts& label_counts,
                       Schema& schema) {
  const std::size_t target = schema.targets.front();
  const Column& label = table.columns[target];
  const bool has_classes = schema.task == Task::kClassification;
  const bool has_marker = warn_about_markers(table, column_stats, schema);
  if (has_classes) {
    warn_about_classes(table, label_counts, schema);
  } else if (schema.target_classes.empty()) {
    warn_about_degenerate_target(schema.columns[target], schema);
    if (!has_marker) {
      warn_about_target_outlier(label, label_counts, schema);
    }
  }
  std::uint64_t unlabelled = 0;
  for (std::size_t row = 0; row < schema.rows; ++row) {
    const auto is_missing = [&](std::size_t n) {
      return !schema.is_label(table.columns[n].cells[row]);
    };
    unlabelled += std::any_of(schema.targets.begin(), schema.targets.end(), is_missing) ? 1 : 0;
  }
  if (unlabelled > 0) {
    const bool may_hide_class = has_classes && label_counts.numbers == 0 &&
                                !table.format.na_values && unlabelled >= kMinClassRows;
    schema.warnings.push_back(
        {.code = "missing_labels",
         .column = label.name,
         .message = missing_labels_message(schema, unlabelled),
         .remedy = may_hide_class
                       ? Remedy{"na_values", "", "if a marker such as NA is a class, use {}"}
                       : Remedy()});
  }
  if (has_classes && schema.classes.size() < 2) {
    return;
  }
  const std::vector<std::size_t> leaking = find_leaking_columns(table, schema);
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    const Column& column = table.columns[n];
    if (!schema.is_feature(n)) {
      continue;
    }
    warn_about_invalid_values(column_stats[n], schema.columns[n], schema);
    if (schema.columns[n].type == ColumnType::kNumber && schema.time != n) {
      warn_about_numeric_id(column, column_stats[n], schema);
    }
    if (std::ranges::contains(leaking, n)) {
      schema.suspects_leak = true;
      schema.warnings.push_back(
          {.code = "target_leakage",
           .column = column.name,
           .message = "column " + formats::in_quotes(column.name) +
                      " alone predicts the label almost perfectly (possible leakage)",
           .remedy = {"ignore",
                      join_list({column.name}),
                      "if it is not available at prediction time, exclude it: {}"}});
    }
  }
}

void warn_about_label_spellings(Schema& schema) {
  std::map<std::string, std::string_view> spellings;
  for (const ValueFrequency& frequency : schema.classes) {
    std::string_view label = frequency.value;
    label.remove_prefix(label.starts_with('+') && label.size() > 1 ? 1 : 0);
    if (const std::size_t last = label.find_last_not_of('0');
        last != label.npos && label[last] == '.' && label.ends_with('0')) {
      label = label.substr(0, last);
    }
    const auto [other, is_new] = spellings.emplace(folded_spelling(label), frequency.value);
    if (!is_new) {
      schema.warnings.push_back(
          {.code = "label_spellings",
           .column = schema.columns[schema.targets.front()].name,
           .message = fmt::format(
               "the labels {} and {} are separate classes; if they mean the same, use one spelling",
               formats::in_quotes(other->second),
               formats::in_quotes(frequency.value))});
      return;
    }
  }
}

void warn_about_count_label(const ValueCounts& label_counts, Schema& schema) {
  constexpr std::ptrdiff_t kTailValuesMin = 3;
  const std::vector<ValueCount>& values = label_counts.values;
  if (schema.task != Task::kClassification || label_counts.numbers < values.size() ||
      !has_only_integers(label_counts) || values.front().value.number() < 0) {
    return;
  }
  const auto mode = std::ranges::max_element(values, {}, &ValueCount::rows);
  const auto rises_significantly = [](const ValueCount& a, const ValueCount& b) {
    return b.rows > a.rows && (b.rows - a.rows) * (b.rows - a.rows) > 9 * (a.rows + b.rows);
  };
  if (values.end() - mode > kTailValuesMin && 10 * values.back().rows <= mode->rows &&
      std::adjacent_find(mode, values.end(), rises_significantly) == values.end()) {
    schema.warnings.push_back(
        {.code = "count_label",
         .column = schema.columns[schema.targets.front()].name,
         .message =
             fmt::format("the label {} looks like a count or a rating but is treated as {} classes",
                         formats::in_quotes(schema.columns[schema.targets.front()].name),
                         values.size()),
         .remedy = {"task", "regression", "use {} to predict its expected value"}});
  }
}

void warn_about_feature_outliers(const Table& table,
                                 std::span<const ValueStats> column_stats,
                                 Schema& schema) {
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    const Column& column = table.columns[n];
    const Cell outlier = column_stats[n].outlier;
    if (!outlier.is_missing() && schema.is_feature(n) &&
        schema.columns[n].type == ColumnType::kNumber) {
      schema.warnings.push_back(
          {.code = "feature_outlier",
           .column = column.name,
           .message = fmt::format(
               "column {} has {} in {}, an extreme outlier; if it is a missing-value code, "
               "leave the cell empty",
               formats::in_quotes(column.name),
               column.format_cell(outlier),
               column.row_name(
                   std::find(column.cells.begin(), column.cells.end(), outlier).row()))});
      return;
    }
  }
}

}  // namespace gradmill::table
