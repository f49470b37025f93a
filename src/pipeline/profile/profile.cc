#include "pipeline/profile/profile.h"

#include <algorithm>
#include <numeric>
#include <unordered_map>

#include <fmt/core.h>

#include "base/binary_codec.h"
#include "base/formats/text.h"
#include "base/plain_text.h"
#include "base/secret_hash.h"
#include "model/label_index.h"
#include "pipeline/profile/sample.h"
#include "table/profile/column_roles.h"
#include "table/profile/column_typing.h"
#include "table/profile/diagnostics.h"
#include "table/read/join_files.h"

namespace gradmill::pipeline {
namespace {

constexpr std::size_t kCountedValuesMax = 250'000;  // More than an encoder can hold.

using CountsByValue = std::unordered_map<std::string_view, std::uint64_t, SecretHash>;

void keep_most_frequent(CountsByValue& counts, std::size_t values) {
  std::vector<std::pair<std::uint64_t, std::string_view>> ranked;
  for (const auto& [value, rows] : counts) {
    ranked.emplace_back(rows, value);
  }
  std::ranges::nth_element(
      ranked, ranked.begin() + static_cast<std::ptrdiff_t>(values), std::greater());
  for (const auto& [rows, value] : std::span(ranked).subspan(values)) {
    counts.erase(value);
  }
}

/// Returns the number of pairs of rows with equal values.
double count_pairs(const table::ValueCounts& counts) {
  double pairs = 0;
  for (const table::ValueCount& value : counts.values) {
    pairs += static_cast<double>(value.rows) * static_cast<double>(value.rows - 1) / 2;
  }
  return pairs;
}

}  // namespace

TableProfile::TableProfile(std::span<const std::string_view> profiles,
                           const table::SchemaOptions& columns) {
  std::optional<table::FileTable> samples;
  Selection selection;
  for (const std::string_view profile : profiles) {
    BinaryReader reader{profile};
    const auto part = reader.next<TableTotals>();
    const std::uint64_t first_row = first_rows_.emplace_back(totals_.rows);
    totals_.add(part);
    if (part.rows == 0) {
      continue;
    }
    table::FileTable file;
    file.table = table::decode_table(reader.take(reader.next<std::uint64_t>()));
    const std::size_t first = positions_.size();
    const std::size_t end = first + file.table.rows();
    reader.read(*origins_);  // Reading appends.
    if (part.columns.empty()) {
      positions_.resize(end);
      std::iota(positions_.begin() + static_cast<std::ptrdiff_t>(first), positions_.end(), 0);
    } else {
      reader.read(selection);
      reader.read(positions_);
      for (const table::Column& column : file.table.columns) {
        counts_[column.name].push_back(reader.take(reader.next<std::uint64_t>()));
      }
    }
    BinaryReader::require(end > first && positions_.size() == end && origins_->rows.size() == end);
    for (std::uint64_t& position : std::span(positions_).subspan(first)) {
      position += first_row;
    }
    file.name = plain_line(origins_->paths.at(origins_->rows[first].file));
    table::append_file(samples, std::move(file));
  }
  if (!samples) {
    return;
  }
  sample_ = std::move(samples->table);
  if (!selection.empty()) {
    BinaryReader::require(selection.size() == sample_.rows());
    std::ranges::replace(selection, Sampled::kWitness, Sampled::kNo);
    Sample fewer = take_sample(sample_, std::move(selection), *origins_, positions_, columns);
    sample_ = std::move(fewer.rows);
    *origins_ = std::move(fewer.origins);
    positions_ = std::move(fewer.positions);
  }
  BinaryReader::require(is_complete() || !counts_.empty());
  table::set_origins(sample_, origins_);
  sampled_labels_ = count_labelled(sample_, columns);
}

std::uint64_t TableProfile::extrapolate(std::uint64_t rows) const {
  return has_all_labelled_rows()
             ? rows
             : rows * totals_.labelled / std::max<std::uint64_t>(1, sampled_labels_);
}

Diagnostic TableProfile::qualify(Diagnostic diagnostic) const {
  if (!is_complete() && !diagnostic.message.empty()) {
    diagnostic.message += fmt::format(" (found in a sample of {} rows)", sample_.rows());
  }
  return diagnostic;
}

ProfileOptions TableProfile::revise(ProfileOptions used,
                                    const table::SchemaOptions& columns) const {
  if (is_complete()) {
    return used;
  }
  if (2 * totals_.labelled < totals_.rows && !has_all_labelled_rows()) {
    used.labelled_rate = used.sample_rate * static_cast<double>(totals_.rows) /
                         static_cast<double>(totals_.labelled);
  }
  const table::TableSeparators found = table::find_separators(sample_, columns);
  for (std::size_t n = 0; const table::Column& column : sample_.columns) {
    const table::Separators separators = found.columns[n++].separators;
    if (const char thousands = separators.of_thousands();
        thousands != 0 && table::NumberForms(column).may_be_ambiguous(thousands)) {
      used.separators[column.name] = separators;  // The totals have taken them for fractions.
    }
    const ColumnTotals& cells = totals_.columns.at(column.name);
    if (cells.uncounted == 0) {
      continue;
    }
    const table::ValueCounts counts = table::count_values(column);
    const std::uint64_t drawn = sample_.rows() - counts.missing;
    const std::uint64_t repeats = drawn - counts.values.size();
    // By the birthday problem, the table has about drawn * drawn / (2 * repeats) distinct values.
    const std::uint64_t values_max =
        2 * std::min<std::uint64_t>(kCountedValuesMax, totals_.rows - cells.missing);
    if (drawn * drawn < 2 * repeats * values_max) {
      used.counted.push_back(column.name);
    }
  }
  return used;
}

std::vector<table::ValueFrequency> TableProfile::frequencies(std::size_t column) const {
  CountsByValue counts;
  for (const std::string_view part : counts_.at(sample_.columns[column].name)) {
    for (BinaryReader reader{part}; !reader.rest.empty();) {
      std::uint64_t& rows = counts[reader.take(reader.next<std::uint8_t>())];
      rows += reader.next<std::uint32_t>();
    }
    if (counts.size() > 2 * kCountedValuesMax) {
      keep_most_frequent(counts, kCountedValuesMax);
    }
  }
  std::vector<table::ValueFrequency> all;
  all.reserve(counts.size());
  for (const auto& [value, rows] : counts) {
    all.push_back({std::string(value), rows});
  }
  std::ranges::sort(all, {}, &table::ValueFrequency::value);
  return all;
}

void TableProfile::set_counted_values(table::ColumnSummary& column, std::uint64_t values) const {
  const bool has_all =
      values > 0 && values < kCountedValuesMax && totals_.columns.at(column.name).uncounted == 0;
  column.values = has_all ? values : std::max(column.values, values);
}

bool TableProfile::has_mostly_numbers(const table::Column& parsed) const {
  const ColumnTotals& cells = totals_.columns.at(parsed.name);
  // Witnesses overstate the share of strings. The ratio is that of table::has_measurements().
  const std::uint64_t strings = totals_.rows - cells.missing - cells.numbers;
  if (strings == 0 || cells.numbers < 10 * strings || cells.maximum >= table::kExactIntegerLimit ||
      table::is_identifier_name(parsed.name)) {
    return false;
  }
  const table::ValueCounts counts = table::count_values(parsed);
  return 2 * counts.numbers >= counts.values.size();  // Otherwise, the type would be rejected.
}

table::Schema TableProfile::infer_sample_schema(const std::vector<table::Column>& parsed,
                                                table::SchemaOptions& options) {
  for (;;) {
    try {
      return table::infer_schema(sample_, options);
    } catch (const Error& error) {
      const auto column =
          std::ranges::find(parsed, error.diagnostic().column, &table::Column::name);
      if (error.diagnostic().code != "unread_numbers" || column == parsed.end() ||
          !has_mostly_numbers(*column) ||
          !options.types.try_emplace(column->name, table::ColumnType::kNumber).second) {
        throw;
      }
      sample_.columns = parsed;
    }
  }
}

std::optional<table::ColumnType> TableProfile::corrected_type(const table::ColumnSummary& column,
                                                              const table::Column& parsed,
                                                              std::size_t position) const {
  using table::ColumnType;
  const ColumnTotals& cells = totals_.columns.at(column.name);
  if (column.type == ColumnType::kNumber && column.values == sample_.rows() &&
      cells.integers == totals_.rows &&
      cells.maximum - cells.minimum == static_cast<double>(totals_.rows - 1)) {
    return ColumnType::kIdentifier;  // Row numbers are not consecutive in a sample.
  }
  if (column.type != ColumnType::kIdentifier && column.type != ColumnType::kText) {
    return std::nullopt;
  }
  if (has_mostly_numbers(parsed)) {
    return ColumnType::kNumber;
  }
  std::uint64_t repeats = 0;  // Values that are unique in a sample may repeat in the table.
  for (const table::ValueFrequency& frequency : frequencies(position)) {
    repeats += frequency.rows - 1;
  }
  if (2 * repeats < totals_.rows - cells.missing) {
    return std::nullopt;
  }
  return column.minimum.empty() ? ColumnType::kCategory : ColumnType::kNumber;
}

table::Schema TableProfile::infer_schema(table::SchemaOptions options) {
  if (is_complete()) {
    return table::infer_schema(sample_, options);
  }
  std::vector<table::Column> parsed = sample_.columns;
  table::Schema schema = infer_sample_schema(parsed, options);
  const std::size_t given = options.types.size();
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    if (const auto type = corrected_type(schema.columns[n], parsed[n], n);
        type && !options.types.contains(std::to_string(n + 1))) {
      options.types.try_emplace(schema.columns[n].name, *type);
    }
  }
  if (options.types.size() > given) {
    sample_.columns = std::move(parsed);
    schema = table::infer_schema(sample_, options);
  }
  find_totals_row(schema);
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    count_column(n, schema);
  }
  schema.rows = totals_.rows;
  if (schema.task == table::Task::kClassification) {
    count_classes(schema);
  }
  return schema;
}

void TableProfile::find_totals_row(table::Schema& schema) const {
  const table::Column& column = sample_.columns[schema.targets.front()];
  const ColumnTotals& target = totals_.columns.at(column.name);
  const auto outlier = std::ranges::find(schema.warnings, "target_outlier", &Diagnostic::code);
  if (outlier != schema.warnings.end() &&
      std::abs(target.sum - 2 * target.maximum) < 1e-4 * target.maximum) {
    schema.total = table::Cell::of_number(target.maximum);
    *outlier = table::totals_row_warning(column, schema.total);
  }
}

void TableProfile::count_classes(table::Schema& schema) const {
  const std::size_t target = schema.targets.front();
  std::vector<std::string> labels;
  std::ranges::transform(schema.classes, std::back_inserter(labels), &table::ValueFrequency::value);
  const model::LabelIndex index(labels);
  std::vector<std::uint64_t> rows(labels.size());
  for (const table::ValueFrequency& frequency : frequencies(target)) {
    if (const std::optional<std::size_t> found = index.find(frequency.value)) {
      rows[*found] += frequency.rows;
    }
  }
  const bool are_counted = std::reduce(rows.begin(), rows.end()) ==
                           totals_.rows - totals_.columns.at(schema.columns[target].name).missing;
  for (std::size_t n = 0; n < rows.size(); ++n) {
    schema.classes[n].rows = are_counted ? rows[n] : extrapolate(schema.classes[n].rows);
  }
  for (table::ValueFrequency& frequency : schema.columns[target].most_frequent) {
    if (const std::optional<std::size_t> found = index.find(frequency.value)) {
      frequency.rows = schema.classes[*found].rows;
    }
  }
  std::erase_if(schema.warnings, [](const Diagnostic& warning) {
    return warning.code == "constant_label" || warning.code == "too_many_classes" ||
           warning.code == "rare_classes";
  });
  table::warn_about_classes(sample_, table::count_values(sample_.columns[target]), schema);
}

void TableProfile::count_column(std::size_t position, table::Schema& schema) const {
  const table::Column& sampled = sample_.columns[position];
  table::ColumnSummary& column = schema.columns[position];
  const ColumnTotals& cells = totals_.columns.at(column.name);
  const auto rows = static_cast<double>(totals_.rows);
  const auto drawn = static_cast<double>(sample_.rows() - column.missing);
  const bool is_unique = column.values == sample_.rows();
  if (2 * static_cast<double>(column.values) > drawn) {
    // The pairs in the sample give the mean number of rows that share a row's value.
    const auto present = static_cast<double>(totals_.rows - cells.missing);
    const double copies =
        1 + 2 * count_pairs(table::count_values(sampled)) * present / (drawn * drawn);
    column.values = std::max(column.values, static_cast<std::uint64_t>(present / copies));
  }
  column.missing = cells.missing;
  if (10 * column.values <= 9 * (totals_.rows - cells.missing)) {  // They repeat in the table.
    std::erase(schema.warnings, table::identifier_feature_warning(column.name));
  }
  for (table::ValueFrequency& frequency : column.most_frequent) {
    frequency.rows = is_unique ? 1 : frequency.rows * totals_.rows / sample_.rows();
  }
  if (!column.minimum.empty() && column.date_format.empty() && column.unit.symbol.empty()) {
    column.minimum = sampled.format_cell(table::Cell::of_number(cells.minimum));
    column.maximum = sampled.format_cell(table::Cell::of_number(cells.maximum));
    column.missing = totals_.rows - cells.numbers;
  }
  if (is_unique && schema.is_feature(position) && schema.time != position &&
      cells.integers == totals_.rows && cells.maximum - cells.minimum < 3 * rows &&
      !std::ranges::contains(schema.warnings, column.name, &Diagnostic::column)) {
    schema.warnings.push_back(table::identifier_feature_warning(column.name));
  }
}

}  // namespace gradmill::pipeline
