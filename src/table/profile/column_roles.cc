#include "table/profile/column_roles.h"

#include <algorithm>
#include <numeric>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/number.h"
#include "gradmill/options.h"
#include "table/text_input.h"
#include "table/unicode.h"

namespace gradmill::table {
namespace {

std::string format_column_names(const Table& table) {
  constexpr std::size_t kNamed = 12;
  const std::size_t all = table.columns.size();
  std::string text;
  for (std::size_t n = 0; n < std::min(all, kNamed); ++n) {
    text += (n == 0 ? "" : ", ") + formats::in_quotes(table.columns[n].name);
  }
  return text + (all > kNamed ? fmt::format(", and {} more", all - kNamed) : "");
}

/// Picks a column with a conventional label name, or otherwise the last column.
std::size_t default_target(const Table& table, const SchemaOptions& options, Schema& schema) {
  for (const std::string_view usual : {"label", "class", "target", "y"}) {
    for (std::size_t n = 0; n < table.columns.size(); ++n) {
      if (to_lower_ascii(table.columns[n].name) == usual) {
        schema.notes.push_back(
            {.code = "label_inferred",
             .column = table.columns[n].name,
             .message = "the label is column " + formats::in_quotes(table.columns[n].name) +
                        ", based on its name",
             .remedy = {.option = "label", .advice = "use {} to choose another"}});
        return n;
      }
    }
  }
  std::size_t last = table.columns.size() - 1;
  while (last > 0 && std::ranges::contains(options.ignored, table.columns[last].name)) {
    --last;
  }
  const std::string& name = table.columns[last].name;
  schema.notes.push_back(
      {.code = "label_inferred",
       .column = name,
       .message = fmt::format("the label is the last column{}, {}",
                              last + 1 < table.columns.size() ? " that is not ignored" : "",
                              formats::in_quotes(name)),
       .remedy = {.option = "label", .advice = "use {} to choose another"}});
  return last;
}

std::size_t find_split_column(const Table& table,
                              const Schema& schema,
                              const std::string& name,
                              const char* option) {
  const std::size_t n = find_column(table, name, option);
  if (std::ranges::contains(schema.targets, n)) {
    throw invalid_input(
        Diagnostic{.code = "invalid_option",
                   .option = option,
                   .column = name,
                   .message = fmt::format("column {} is the label", formats::in_quotes(name)),
                   .remedy = {.option = "label", .advice = "choose another column, or use {}"}});
  }
  return n;
}

/// Adds a note on why `column` is ignored, and returns it. `constants` counts the constant columns.
Diagnostic note_ignored(const ColumnSummary& column, std::size_t& constants, Schema& schema) {
  const char* const why = column.type == ColumnType::kConstant ? "it is constant"
                          : column.type == ColumnType::kText   ? "it looks like free text"
                          : column.minimum.empty()             ? "its values are mostly unique"
                          : column.values == schema.rows       ? "it looks like a row number"
                                                               : "it looks like a row ID";
  const bool can_override = column.type != ColumnType::kConstant;
  Diagnostic note = {
      .code = "column_ignored",
      .column = column.name,
      .message = "column " + formats::in_quotes(column.name) + " is ignored: " + why};
  if (can_override) {
    note.remedy = {"as",
                   join_list({column.name + (column.minimum.empty() ? "=category" : "=number")}),
                   "use {} to keep it"};
  }
  if (column.type == ColumnType::kText) {
    note.remedy.advice += ", or train with the default recipe or a backbone";
  }
  // Image data has dozens of constant border pixels, so list only the first few.
  constexpr std::size_t kConstantsNamed = 3;
  if (can_override || ++constants <= kConstantsNamed) {
    schema.notes.push_back(note);
  } else if (constants == kConstantsNamed + 1) {
    schema.notes.push_back(
        {.code = "column_ignored", .message = "further constant columns are also ignored"});
  }
  return note;
}

}  // namespace

std::size_t find_column(const Table& table, const std::string& name, const char* option) {
  const std::string normalized = normalized_text(name);
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    if (table.columns[n].name == name || table.columns[n].name == normalized) {
      return n;
    }
  }
  const auto number = parse_integer<std::uint64_t>(name);
  if (number && *number >= 1 && *number <= table.columns.size()) {
    return *number - 1;
  }
  throw invalid_input(
      Diagnostic{.code = "unknown_column",
                 .option = option,
                 .column = name,
                 .message = fmt::format("the table has no column {}; available columns: {}",
                                        formats::in_quotes(name),
                                        format_column_names(table))});
}

void find_targets(const Table& table, const SchemaOptions& options, Schema& schema) {
  if (options.trailing_targets > 0) {
    schema.targets.resize(std::min<std::size_t>(options.trailing_targets, table.columns.size()));
    std::iota(
        schema.targets.begin(), schema.targets.end(), table.columns.size() - schema.targets.size());
    return;
  }
  if (options.label.empty()) {
    schema.targets = {default_target(table, options, schema)};
    return;
  }
  for (const Column& column : table.columns) {
    if (column.name == options.label) {  // Match before splitting: a name may contain commas.
      schema.targets = {find_column(table, options.label, "label")};
      return;
    }
  }
  for (const std::string& part : split_list(options.label)) {
    const std::size_t target = part == "first"  ? 0
                               : part == "last" ? table.columns.size() - 1
                                                : find_column(table, part, "label");
    if (std::count(schema.targets.begin(), schema.targets.end(), target) > 0) {
      throw invalid_input(
          Diagnostic{.code = "invalid_option",
                     .option = "label",
                     .column = part,
                     .message = "column " + formats::in_quotes(part) + " is listed twice"});
    }
    schema.targets.push_back(target);
  }
}

void find_weight(const Table& table, const SchemaOptions& options, Schema& schema) {
  if (options.weight.empty()) {
    return;
  }
  const std::size_t n = find_column(table, options.weight, "sample_weight");
  const Cells& cells = table.columns[n].cells;
  const auto wrong = std::find_if(
      cells.begin(), cells.end(), [](Cell cell) { return !cell.is_number() || cell.number() < 0; });
  if (wrong != cells.end()) {
    throw invalid_input(Diagnostic{
        .code = "invalid_option",
        .option = "sample_weight",
        .column = options.weight,
        .message = fmt::format("column {} has {} in {}; weights must be non-negative numbers",
                               formats::in_quotes(options.weight),
                               formats::in_quotes(table.columns[n].format_cell(*wrong)),
                               table.columns[n].row_name(wrong.row()))});
  }
  schema.weight = n;
  schema.notes.push_back(
      {.code = "weighted_rows",
       .column = table.columns[n].name,
       .message = "rows are weighted by column " + formats::in_quotes(table.columns[n].name)});
}

void find_split(const Table& table, const SchemaOptions& options, Schema& schema) {
  if (!options.group.empty()) {
    schema.group = find_split_column(table, schema, options.group, "group");
    schema.notes.push_back({.code = "group_split",
                            .column = table.columns[*schema.group].name,
                            .message = "rows with the same " +
                                       formats::in_quotes(table.columns[*schema.group].name) +
                                       " stay in one fold; the column is not a feature"});
  }
  if (options.time.empty()) {
    return;
  }
  schema.time = find_split_column(table, schema, options.time, "time");
  ColumnSummary& column = schema.columns[*schema.time];
  if (column.minimum.empty()) {
    throw invalid_input(Diagnostic{
        .code = "invalid_option",
        .option = "time",
        .column = column.name,
        .message = "column " + formats::in_quotes(column.name) + " must contain dates or numbers",
        .remedy = {.option = "date_format", .advice = "describe its dates with {}"}});
  }
  if (column.type == ColumnType::kIdentifier) {  // Consecutive time steps look like row numbers.
    column.type = ColumnType::kNumber;
  }
  schema.notes.push_back({.code = "time_split",
                          .column = column.name,
                          .message = "the latest fifth of the rows by " +
                                     formats::in_quotes(column.name) + " is used for validation"});
}

void choose_features(const Table& table,
                     const SchemaOptions& options,
                     std::span<const ValueStats> column_stats,
                     Schema& schema) {
  std::vector<bool> is_ignored(table.columns.size());
  for (const std::string& name : options.ignored) {
    is_ignored[find_column(table, name, "ignore")] = true;
  }
  if (schema.weight) {
    is_ignored[*schema.weight] = true;
  }
  if (schema.group) {
    is_ignored[*schema.group] = true;
  }
  bool has_features = false;
  Diagnostic last_note;
  std::size_t constants = 0;
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    ColumnSummary& column = schema.columns[n];
    const bool is_target = std::count(schema.targets.begin(), schema.targets.end(), n) > 0;
    const bool is_kept = options.keeps_numeric_columns && !table.has_header &&
                         column_stats[n].missing == 0 &&
                         column_stats[n].numbers == column_stats[n].values;
    const bool is_usable = needs_embedding(column.type) ? options.has_backbone || options.uses_text
                                                        : is_feature(column.type) || is_kept;
    column.is_used = is_target || (!is_ignored[n] && is_usable);
    if (column.is_used && !is_target && column.type == ColumnType::kIdentifier) {
      schema.warnings.push_back(
          {.code = "identifier_feature",
           .column = column.name,
           .message = "column " + formats::in_quotes(column.name) + " looks like a row number",
           .remedy = {"ignore", join_list({column.name}), "use {} to exclude it"}});
    }
    has_features = has_features || (column.is_used && !is_target);
    if (!column.is_used && !is_ignored[n]) {
      last_note = note_ignored(column, constants, schema);
    }
  }
  if (!has_features) {
    throw invalid_input(
        Diagnostic{.code = "no_features",
                   .column = last_note.column,
                   .message = "the table has no usable feature columns" +
                              (last_note.message.empty() ? "" : "; " + last_note.message),
                   .remedy = last_note.remedy});
  }
}

}  // namespace gradmill::table
