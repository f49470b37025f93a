#include "pipeline/profile/profile.h"

#include <algorithm>
#include <bit>
#include <numeric>
#include <set>
#include <unordered_map>

#include <fmt/core.h>

#include "base/binary_codec.h"
#include "base/formats/text.h"
#include "base/plain_text.h"
#include "base/secret_hash.h"
#include "gradmill/options.h"
#include "ml/numerics/split_mix.h"
#include "model/formats/shard_blob.h"
#include "model/label_index.h"
#include "model/signature.h"
#include "table/profile/column_roles.h"
#include "table/profile/column_typing.h"
#include "table/profile/diagnostics.h"
#include "table/profile/row_order.h"
#include "table/read/join_files.h"

namespace gradmill::pipeline {

auto as_tuple(MaybeConst<TableTotals> auto& totals) {
  return std::tie(totals.rows,
                  totals.labelled,
                  totals.columns,
                  totals.file_hashes,
                  totals.decimals,
                  totals.notes,
                  totals.skipped_rows);
}

namespace {

constexpr std::size_t kCountedValuesMax = 250'000;  // More than an encoder can hold.

/// Why a row is in a sample.
enum class Sampled : std::uint8_t { kNo, kDrawn, kWitness };
using Selection = std::vector<Sampled>;

/// Returns a schema with only the label and weight columns, as far as they exist.
table::Schema special_columns(const table::Table& rows, const table::SchemaOptions& options) {
  table::Schema schema;
  try {
    table::find_targets(rows, options, schema);
    if (!options.weight.empty()) {
      schema.weight = table::find_column(rows, options.weight, "sample_weight");
    }
  } catch (const Error&) {  // Planning reports it.
  }
  return schema;
}

/// Returns whether `options` let the column with this name or number be read as quantities.
bool may_be_numeric(const std::string& column, const table::SchemaOptions& options) {
  const auto type = options.types.find(column);
  return std::ranges::count(options.ignored, column) == 0 &&
         (type == options.types.end() || type->second == table::ColumnType::kNumber);
}

bool is_whole_number(double number) {
  return std::abs(number) >= table::kExactIntegerLimit ||
         number == static_cast<double>(static_cast<std::int64_t>(number));
}

/// Returns the cells of a label or weight column, with quantities such as "5 kg" as numbers.
table::Cells as_numbers(table::Column column) {
  Diagnostics unused;
  if (column.texts.size() > 0) {
    if (const auto symbol = table::find_unit(column, table::count_values(column), unused)) {
      table::parse_quantities(column, {*symbol});
    }
  }
  return std::move(column.cells);
}

/// Returns the notation of a date or a quantity: its text with a mark for each number, which for
/// the first two says whether it could be a month. Other strings have the empty notation.
std::string notation_of(std::string_view text) {
  constexpr std::size_t kBytesMax = 40;
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  std::string notation;
  std::size_t numbers = 0;
  for (std::size_t at = 0; at < text.size() && text.size() <= kBytesMax;) {
    if (!is_digit(text[at])) {
      notation += text[at++];
      continue;
    }
    int value = 0;
    for (; at < text.size() && is_digit(text[at]); ++at) {
      value = std::min(100, 10 * value + (text[at] - '0'));
    }
    notation += ++numbers <= 2 && value > 12 ? '9' : '0';
  }
  return numbers > 0 ? notation : "";
}

/// Adds witnesses to the drawn rows of a table. Those of a whole table are among those of its
/// parts.
class WitnessSearch {
 public:
  explicit WitnessSearch(Selection& selection)
      : selection_(selection), order_(model::rows_from(0, selection.size())) {
    std::stable_partition(order_.begin(), order_.end(), [&](std::uint32_t row) {
      return selection[row] == Sampled::kDrawn;
    });
  }

  void search(const table::Table& rows, const table::SchemaOptions& options) {
    const std::size_t examples = std::clamp<std::size_t>(256 / rows.columns.size(), 2, 16);
    for (const table::Column& column : rows.columns) {
      add_kinds(column.cells, examples);
      add_notations(column, 2 * examples);
    }
    const table::Schema special = special_columns(rows, options);
    for (const std::size_t target : special.targets) {
      add_extremes(as_numbers(rows.columns[target]));
      if (options.task != table::Task::kRegression) {
        add_classes(rows.columns[target], options.task.has_value());
      }
    }
    if (special.weight) {
      add_extremes(as_numbers(rows.columns[*special.weight]));
    }
  }

 private:
  void add(std::uint32_t row) {
    selection_[row] = selection_[row] == Sampled::kNo ? Sampled::kWitness : selection_[row];
  }

  /// Finds the first distinct missing values, strings, integers and fractions.
  void add_kinds(const table::Cells& cells, std::size_t examples) {
    std::array<std::vector<table::Cell>, 4> seen;
    for (const std::uint32_t row : order_) {
      const table::Cell cell = cells[row];
      std::vector<table::Cell>& of_kind = seen[cell.is_missing()                ? 0
                                               : cell.is_text()                 ? 1
                                               : is_whole_number(cell.number()) ? 2
                                                                                : 3];
      if (of_kind.size() < examples && std::ranges::count(of_kind, cell) == 0) {
        of_kind.push_back(cell);
        add(row);
      }
    }
  }

  /// Finds the first strings with distinct notations, such as the date that settles the day's
  /// place.
  void add_notations(const table::Column& column, std::size_t examples) {
    std::vector<bool> is_checked(column.texts.size());
    std::set<std::string> seen;
    for (std::size_t n = 0; n < order_.size() && !is_checked.empty() && seen.size() < examples;
         ++n) {
      if (const table::Cell cell = column.cells[order_[n]];
          cell.is_text() && !is_checked[cell.text()]) {
        is_checked[cell.text()] = true;
        if (seen.insert(notation_of(column.texts[cell.text()])).second) {
          add(order_[n]);
        }
      }
    }
  }

  /// Finds the numbers that table::find_outlier() compares.
  void add_extremes(const table::Cells& cells) {
    constexpr std::size_t kExtremes = 4;
    for (const double sign : {1, -1}) {
      std::map<double, std::uint32_t> largest;
      for (const std::uint32_t row : order_) {
        const table::Cell cell = cells[row];
        if (cell.is_number() &&
            (largest.size() < kExtremes || sign * cell.number() > largest.begin()->first) &&
            largest.try_emplace(sign * cell.number(), row).second && largest.size() > kExtremes) {
          largest.erase(largest.begin());
        }
      }
      for (const auto& [number, row] : largest) {
        add(row);
      }
    }
  }

  /// Finds each value in each spelling, unless there are too many for classes.
  void add_classes(const table::Column& column, bool has_classes) {
    constexpr std::size_t kNumericClassesMax = 2000;
    std::map<std::array<std::uint64_t, 2>, std::uint32_t> first_rows;
    std::size_t numbers = 0;
    for (const std::uint32_t row : order_) {
      const table::Cell cell = column.cells[row];
      const bool is_new =
          first_rows
              .try_emplace({std::bit_cast<std::uint64_t>(cell),
                            std::bit_cast<std::uint64_t>(column.spellings.style(row, cell))},
                           row)
              .second;
      numbers += is_new && cell.is_number() && !has_classes ? 1U : 0U;
      if (numbers > kNumericClassesMax || first_rows.size() > formats::kClassesMax) {
        return;
      }
    }
    for (const auto& [value, row] : first_rows) {
      add(row);
    }
  }

  Selection& selection_;
  model::Rows order_;  // The drawn rows come first, because they need not be added.
};

/// Rows of a table, with what is known about each.
struct Sample {
  table::Table rows;
  Selection selection;
  table::RowOrigins origins;
  std::vector<std::uint64_t> positions;  ///< The index of each row in the table.
};

/// Returns the rows that `selection` draws, and their witnesses.
Sample take_sample(const table::Table& all,
                   Selection selection,
                   const table::RowOrigins& origins,
                   std::span<const std::uint64_t> positions,
                   const table::SchemaOptions& options) {
  WitnessSearch(selection).search(all, options);
  Sample sample = {{}, {}, {{}, origins.paths, origins.unit}, {}};
  model::Rows rows;
  for (std::uint32_t row = 0; row < selection.size(); ++row) {
    if (selection[row] != Sampled::kNo) {
      rows.push_back(row);
      sample.selection.push_back(selection[row]);
      sample.origins.rows.push_back(origins.rows[row]);
      sample.positions.push_back(positions.empty() ? row : positions[row]);
    }
  }
  sample.rows = table::select_rows(all, rows);
  return sample;
}

/// Returns whether each row has a value in the first label column, and a weight other than zero.
std::vector<bool> find_labelled(const table::Table& rows, const table::SchemaOptions& options) {
  const table::Schema special = special_columns(rows, options);
  std::vector<bool> is_labelled(rows.rows(), true);
  const auto exclude = [&](const table::Cells& cells, table::Cell excluded) {
    for (std::size_t row = 0; const table::Cell cell : cells) {
      is_labelled[row] = is_labelled[row] && cell != excluded;
      ++row;
    }
  };
  if (!special.targets.empty()) {
    exclude(rows.columns[special.targets.front()].cells, table::Cell());
  }
  if (special.weight) {
    exclude(as_numbers(rows.columns[*special.weight]), table::Cell::of_number(0));
  }
  return is_labelled;
}

std::uint64_t count_labelled(const table::Table& rows, const table::SchemaOptions& options) {
  return static_cast<std::uint64_t>(std::ranges::count(find_labelled(rows, options), true));
}

void add_totals(ColumnTotals& to, const ColumnTotals& part) {
  to = {to.missing + part.missing,
        to.numbers + part.numbers,
        to.integers + part.integers,
        std::min(to.minimum, part.minimum),
        std::max(to.maximum, part.maximum),
        to.sum + part.sum,
        to.uncounted + part.uncounted};
}

ColumnTotals column_totals(const table::Cells& cells) {
  ColumnTotals totals;
  for (const table::Cell cell : cells) {
    if (cell.is_number()) {
      const double x = cell.number();
      add_totals(totals, {0, 1, is_whole_number(x) ? 1U : 0U, x, x, x});
    } else if (cell.is_missing()) {
      ++totals.missing;
    }
  }
  return totals;
}

/// Serialises each value of a column as its length in a byte, its text and its count. Returns
/// nullopt for almost unique values unless `is_required`, since they usually exceed any vocabulary.
std::optional<std::string> encode_counts(table::Column column, bool is_required) {
  constexpr std::size_t kFewValues = 1000;
  column.restore_text();
  const table::ValueCounts counts = table::count_values(column);
  const std::size_t repeats = column.cells.size() - counts.missing - counts.values.size();
  if (!is_required && counts.values.size() > kFewValues && 50 * repeats < counts.values.size()) {
    return std::nullopt;
  }
  BinaryWriter writer;
  for (const auto& [cell, rows] : counts.values) {
    if (const std::string text = column.format_cell(cell); text.size() <= UINT8_MAX) {
      writer.write(static_cast<std::uint8_t>(text.size()));
      writer.bytes += text;
      writer.write(static_cast<std::uint32_t>(rows));
    }
  }
  return std::move(writer.bytes);
}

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

/// Writes the sample of a partition, and the counts that complement it.
void write_sample(const PartitionRows& rows,
                  std::uint64_t first_row,
                  const table::SchemaOptions& columns,
                  const ProfileOptions& options,
                  TableTotals& totals,
                  BinaryWriter& writer) {
  const table::Table& all = rows.table;
  const std::vector<bool> is_labelled = find_labelled(all, columns);
  Selection selection(all.rows());
  for (std::size_t row = 0; row < selection.size(); ++row) {
    const double rate = is_labelled[row] ? options.labelled_rate : options.sample_rate;
    if (static_cast<double>(ml::SplitMix64(first_row + row).next()) <= rate * 0x1p64) {
      selection[row] = Sampled::kDrawn;
    }
  }
  const Sample sample = take_sample(all, std::move(selection), *rows.origins, {}, columns);
  writer.write(table::encode_table(sample.rows));
  writer.write(sample.origins);
  writer.write(sample.selection);
  writer.write(sample.positions);
  for (const table::Column& column : all.columns) {
    ColumnTotals& cells = totals.columns[column.name] = column_totals(column.cells);
    const std::uint64_t strings = all.rows() - cells.numbers - cells.missing;
    const bool has_names =
        cells.numbers - cells.integers <= 10 * strings || columns.types.contains(column.name);
    std::optional<std::string> counts = "";
    if (has_names && std::ranges::count(columns.ignored, column.name) == 0) {
      counts = encode_counts(column, std::ranges::count(options.counted, column.name) > 0);
    }
    cells.uncounted = counts ? 0 : 1;
    writer.write(std::move(counts).value_or(""));
  }
  table::Schema special = special_columns(all, columns);
  if (special.weight) {
    special.targets.push_back(*special.weight);
  }
  for (const std::size_t position : special.targets) {
    const ColumnTotals numbers = column_totals(as_numbers(all.columns[position]));
    ColumnTotals& cells = totals.columns[all.columns[position].name];
    std::tie(cells.minimum, cells.maximum, cells.sum) =
        std::tie(numbers.minimum, numbers.maximum, numbers.sum);
  }
}

void add_totals(TableTotals& to, const TableTotals& part) {
  to.rows += part.rows;
  to.labelled += part.labelled;
  for (const auto& [name, cells] : part.columns) {
    add_totals(to.columns[name], cells);
  }
  for (const auto& [file, hash] : part.file_hashes) {
    to.file_hashes[file] += hash;
  }
  merge_decimals(to.decimals, part.decimals);
  std::ranges::copy(part.notes, std::back_inserter(to.notes));
  for (const auto& [code, rows] : part.skipped_rows) {
    to.skipped_rows[code] += rows;
  }
}

}  // namespace

double sample_rate_of(const PartitionedTable& table, std::uint64_t partition_bytes) {
  constexpr double kRowsMin = 1000;
  constexpr std::uint64_t kCellsPerRowMin = 64;
  const auto limit = static_cast<double>(partition_bytes);
  const auto rows = static_cast<double>(table.rows);
  double rate =
      std::min(1.0, limit / (rows * static_cast<double>(std::max(kCellsPerRowMin, table.columns))));
  // The size depends on the file format, so it affects the rate only in coarse steps.
  while (rate * static_cast<double>(table.bytes) > 16 * limit) {
    rate /= 2;
  }
  return std::max(rate, std::min(1.0, kRowsMin / rows));
}

std::string profile_partition(const PartitionRows& rows,
                              std::uint64_t first_row,
                              const table::SchemaOptions& columns,
                              const ProfileOptions& options) {
  const table::Table& all = rows.table;
  TableTotals totals = {all.rows(), 0, {}, {}, rows.decimals, all.notes, all.skipped_rows};
  if (all.rows() == 0) {
    return encode_binary(totals);
  }
  totals.labelled = count_labelled(all, columns);
  std::vector<std::string> names;
  for (const table::Column& column : all.columns) {
    if (may_be_numeric(names.emplace_back(column.name), columns) &&
        may_be_numeric(std::to_string(names.size()), columns)) {
      add_column_decimals(totals.decimals, column);
    }
  }
  std::ranges::sort(names);  // Files may order their columns differently.
  if (options.files > 1 || options.sample_rate < 1) {
    const std::vector<std::uint64_t> hashes = table::row_hashes(all, names);
    for (std::size_t row = 0; row < hashes.size(); ++row) {
      totals.file_hashes[rows.origins->rows[row].file] += hashes[row];
    }
  }
  BinaryWriter writer;
  if (options.sample_rate < 1) {
    write_sample(rows, first_row, columns, options, totals, writer);
  } else {
    writer.write(table::encode_table(all));
    writer.write(*rows.origins);
  }
  return encode_binary(totals) + writer.bytes;
}

TableProfile::TableProfile(std::span<const std::string_view> profiles,
                           const table::SchemaOptions& columns) {
  std::vector<table::FileTable> samples;
  Selection selection;
  for (const std::string_view profile : profiles) {
    BinaryReader reader{profile};
    const auto part = reader.next<TableTotals>();
    const std::uint64_t first_row = first_rows_.emplace_back(totals_.rows);
    add_totals(totals_, part);
    if (part.rows == 0) {
      continue;
    }
    table::FileTable& file = samples.emplace_back();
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
  }
  if (samples.empty()) {
    return;
  }
  sample_ = samples.size() == 1 ? std::move(samples.front().table)
                                : table::concatenate_files(std::move(samples));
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

ProfileOptions TableProfile::revise(ProfileOptions used) const {
  if (is_complete()) {
    return used;
  }
  if (2 * totals_.labelled < totals_.rows && !has_all_labelled_rows()) {
    used.labelled_rate = used.sample_rate * static_cast<double>(totals_.rows) /
                         static_cast<double>(totals_.labelled);
  }
  for (const table::Column& column : sample_.columns) {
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
  // Witnesses overstate the share of strings. The ratio is that of table::has_measurements().
  if (const std::uint64_t strings = totals_.rows - cells.missing - cells.numbers;
      strings > 0 && cells.numbers >= 10 * strings && cells.maximum < table::kExactIntegerLimit &&
      !table::is_identifier_name(column.name)) {
    const table::ValueCounts counts = table::count_values(parsed);
    if (2 * counts.numbers >= counts.values.size()) {  // Otherwise, the type would be rejected.
      return ColumnType::kNumber;
    }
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
  table::Schema schema = table::infer_schema(sample_, options);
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
      std::ranges::count(schema.warnings, column.name, &Diagnostic::column) == 0) {
    schema.warnings.push_back(table::identifier_feature_warning(column.name));
  }
}

}  // namespace gradmill::pipeline
