#include "pipeline/profile/profile.h"

#include <algorithm>
#include <bit>
#include <set>
#include <unordered_map>

#include <fmt/core.h>

#include "base/binary_codec.h"
#include "base/checksum.h"
#include "base/formats/text.h"
#include "base/number_text.h"
#include "base/plain_text.h"
#include "base/secret_hash.h"
#include "gradmill/options.h"
#include "model/formats/shard_blob.h"
#include "model/signature.h"
#include "table/profile/column_roles.h"
#include "table/profile/row_order.h"
#include "table/read/join_files.h"

namespace gradmill::pipeline {

auto as_tuple(MaybeConst<TableTotals> auto& totals) {
  return std::tie(totals.rows,
                  totals.labelled,
                  totals.columns,
                  totals.file_hashes,
                  totals.decimals,
                  totals.notes);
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
    const std::size_t examples = std::clamp<std::size_t>(256 / rows.columns.size(), 1, 16);
    for (const table::Column& column : rows.columns) {
      add_kinds(column.cells, examples);
    }
    const table::Schema special = special_columns(rows, options);
    for (const std::size_t target : special.targets) {
      add_extremes(rows.columns[target].cells);
      if (options.task != table::Task::kRegression) {
        add_classes(rows.columns[target], options.task.has_value());
      }
    }
    if (special.weight) {
      add_extremes(rows.columns[*special.weight].cells);
    }
  }

 private:
  void add(std::uint32_t row) {
    selection_[row] = selection_[row] == Sampled::kNo ? Sampled::kWitness : selection_[row];
  }

  /// Finds missing values, strings, integers and fractions, also in a nearly constant column.
  void add_kinds(const table::Cells& cells, std::size_t examples) {
    const table::Cell first = cells[order_.front()];
    std::array<std::size_t, 4> seen{};
    add(order_.front());
    for (const std::uint32_t row : order_) {
      const table::Cell cell = cells[row];
      const std::size_t kind = cell.is_missing()                ? 0
                               : cell.is_text()                 ? 1
                               : is_whole_number(cell.number()) ? 2
                                                                : 3;
      if (seen[kind] < examples && cell != first) {
        ++seen[kind];
        add(row);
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

/// Returns the drawn rows and their witnesses, and reduces `selection` and `origins` to them.
table::Table take_sample(const table::Table& all,
                         const table::SchemaOptions& options,
                         Selection& selection,
                         RowOrigins& origins) {
  WitnessSearch(selection).search(all, options);
  model::Rows rows;
  for (std::uint32_t row = 0; row < selection.size(); ++row) {
    if (selection[row] != Sampled::kNo) {
      origins.rows[rows.size()] = origins.rows[row];
      rows.push_back(row);
    }
  }
  origins.rows.resize(rows.size());
  std::erase(selection, Sampled::kNo);
  table::Table sample = {.columns = {},
                         .has_header = all.has_header,
                         .file_ends = {rows.size()},
                         .format = all.format};
  for (const table::Column& column : all.columns) {
    table::Spellings& spellings = sample.columns.emplace_back(column.part(rows)).spellings;
    for (std::size_t n = 0; n < rows.size(); ++n) {
      const table::Cell cell = column.cells[rows[n]];
      spellings.restore(
          n, cell, column.spellings.style(rows[n], cell), column.spellings.literals());
    }
  }
  return sample;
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

}  // namespace

std::uint64_t position_hash(RowOrigins::Origin origin) {
  return checksum({reinterpret_cast<const char*>(&origin), sizeof origin});
}

std::string profile_partition(const PartitionRows& rows,
                              const table::SchemaOptions& columns,
                              const ProfileOptions& options) {
  const table::Table& all = rows.table;
  TableTotals totals = {all.rows(), all.rows(), {}, {}, rows.decimals, all.notes};
  if (all.rows() == 0) {
    return encode_binary(totals);
  }
  std::vector<std::string> names;
  for (const table::Column& column : all.columns) {
    totals.columns[names.emplace_back(column.name)] = column_totals(column.cells);
    if (may_be_numeric(column.name, columns) &&
        may_be_numeric(std::to_string(names.size()), columns)) {
      add_column_decimals(totals.decimals, column, rows.origins);
    }
  }
  if (const auto targets = special_columns(all, columns).targets; !targets.empty()) {
    totals.labelled -= totals.columns[names[targets.front()]].missing;
  }
  RowOrigins origins = rows.origins;
  if (options.files > 1) {
    const std::vector<std::uint64_t> hashes = table::row_hashes(all, names);
    for (std::size_t row = 0; row < hashes.size(); ++row) {
      totals.file_hashes[origins.rows[row].file] += hashes[row];
    }
  }
  Selection selection(all.rows());
  std::ranges::transform(origins.rows, selection.begin(), [&](RowOrigins::Origin origin) {
    return static_cast<double>(position_hash(origin)) <= options.sample_rate * 0x1p64
               ? Sampled::kDrawn
               : Sampled::kNo;
  });
  BinaryWriter writer;
  writer.write(table::encode_table(take_sample(all, columns, selection, origins)));
  writer.write(selection);
  writer.write(origins);
  for (const table::Column& column : all.columns) {
    ColumnTotals& cells = totals.columns[column.name];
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
  return encode_binary(totals) + writer.bytes;
}

TableProfile::TableProfile(std::span<const std::string_view> profiles,
                           const table::SchemaOptions& columns) {
  std::vector<table::FileTable> samples;
  Selection selection;
  for (const std::string_view profile : profiles) {
    BinaryReader reader{profile};
    const auto part = reader.next<TableTotals>();
    std::ranges::copy(part.notes, std::back_inserter(totals_.notes));
    if (part.rows == 0) {
      continue;
    }
    totals_.rows += part.rows;
    totals_.labelled += part.labelled;
    merge_decimals(totals_.decimals, part.decimals);
    for (const auto& [file, hash] : part.file_hashes) {
      totals_.file_hashes[file] += hash;
    }
    table::FileTable& file = samples.emplace_back();
    file.table = table::decode_table(reader.take(reader.next<std::uint64_t>()));
    const std::size_t first = selection.size();
    reader.read(selection);  // Both append.
    reader.read(origins_);
    BinaryReader::require(selection.size() == first + file.table.rows() &&
                          origins_.rows.size() == selection.size());
    file.name = plain_line(origins_.paths.at(origins_.rows[first].file));
    for (const table::Column& column : file.table.columns) {
      add_totals(totals_.columns[column.name], part.columns.at(column.name));
      counts_[column.name].push_back(reader.take(reader.next<std::uint64_t>()));
    }
  }
  if (!samples.empty()) {
    std::ranges::replace(selection, Sampled::kWitness, Sampled::kNo);
    sample_ =
        take_sample(table::concatenate_files(std::move(samples)), columns, selection, origins_);
  }
}

std::vector<std::string> TableProfile::columns_to_count() const {
  std::vector<std::string> names;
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
      names.push_back(column.name);
    }
  }
  return names;
}

std::vector<table::ValueFrequency> TableProfile::frequencies(std::size_t column) {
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
  distinct_[column] = counts.size();
  std::vector<table::ValueFrequency> all;
  all.reserve(counts.size());
  for (const auto& [value, rows] : counts) {
    all.push_back({std::string(value), rows});
  }
  std::ranges::sort(all, {}, &table::ValueFrequency::value);
  return all;
}

std::optional<table::ColumnType> TableProfile::corrected_type(const table::ColumnSummary& column,
                                                              std::size_t position) {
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
    const table::ValueCounts counts = table::count_values(sample_.columns[position]);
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

table::Schema TableProfile::infer_schema(table::Table& rows, table::SchemaOptions options) {
  table::Schema schema = table::infer_schema(rows, options);
  const std::size_t given = options.types.size();
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    if (const auto type = corrected_type(schema.columns[n], n);
        type && !options.types.contains(std::to_string(n + 1))) {
      options.types.try_emplace(schema.columns[n].name, *type);
    }
  }
  if (options.types.size() > given) {
    rows.columns = sample_.columns;
    schema = table::infer_schema(rows, options);
  }
  const ColumnTotals& target = totals_.columns.at(schema.columns[schema.targets.front()].name);
  const auto outlier = std::ranges::find(schema.warnings, "target_outlier", &Diagnostic::code);
  if (outlier != schema.warnings.end() &&
      std::abs(target.sum - 2 * target.maximum) < 1e-4 * target.maximum) {
    schema.total = table::Cell::of_number(target.maximum);
    outlier->code = "totals_row";
    outlier->message = fmt::format(
        "the label {} has {}, the sum of its other values; that row is skipped as a totals row",
        formats::in_quotes(outlier->column),
        rows.columns.front().format_cell(schema.total));
  }
  return schema;
}

void TableProfile::complete_schema(table::Schema& schema) const {
  const auto rows = static_cast<double>(totals_.rows);
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    table::ColumnSummary& column = schema.columns[n];
    const ColumnTotals& cells = totals_.columns.at(column.name);
    const bool is_unique = column.values == schema.rows;
    column.missing = cells.missing;
    column.values = std::max(is_unique ? totals_.rows : column.values,
                             distinct_.contains(n) ? distinct_.at(n) : 0);
    for (table::ValueFrequency& frequency : column.most_frequent) {
      frequency.rows = is_unique ? 1 : frequency.rows * totals_.rows / schema.rows;
    }
    if (!column.minimum.empty() && column.date_format.empty() && column.unit.symbol.empty()) {
      column.minimum = sample_.columns[n].format_cell(table::Cell::of_number(cells.minimum));
      column.maximum = sample_.columns[n].format_cell(table::Cell::of_number(cells.maximum));
      column.missing = totals_.rows - cells.numbers;
    }
    if (is_unique && schema.is_feature(n) && schema.time != n && cells.integers == totals_.rows &&
        cells.maximum - cells.minimum < 3 * rows &&
        std::ranges::count(schema.warnings, column.name, &Diagnostic::column) == 0) {
      schema.warnings.push_back(
          {.code = "identifier_feature",
           .column = column.name,
           .message = "column " + formats::in_quotes(column.name) +
                      " looks like an identifier but is used as a numeric feature",
           .remedy = {"ignore", join_list({column.name}), "use {} to exclude it"}});
    }
  }
  schema.rows = totals_.rows;
}

}  // namespace gradmill::pipeline
