#include "pipeline/profile/partition_profile.h"

#include <algorithm>

#include "base/binary_codec.h"
#include "ml/numerics/split_mix.h"
#include "pipeline/profile/sample.h"
#include "table/cell_text.h"
#include "table/profile/row_order.h"
#include "table/profile/value_counts.h"

namespace gradmill::pipeline {
namespace {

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
    if (has_names && !std::ranges::contains(columns.ignored, column.name)) {
      counts = encode_counts(column, std::ranges::contains(options.counted, column.name));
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

}  // namespace

void TableTotals::add(const TableTotals& part) {
  rows += part.rows;
  labelled += part.labelled;
  for (const auto& [name, cells] : part.columns) {
    add_totals(columns[name], cells);
  }
  for (const auto& [file, hash] : part.file_hashes) {
    file_hashes[file] += hash;
  }
  std::ranges::copy(part.notes, std::back_inserter(notes));
  for (const auto& [code, count] : part.skipped_rows) {
    skipped_rows[code] += count;
  }
}

std::uint64_t count_labelled(const table::Table& rows, const table::SchemaOptions& options) {
  return static_cast<std::uint64_t>(std::ranges::count(find_labelled(rows, options), true));
}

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

std::string profile_partition(PartitionRows rows,
                              std::uint64_t first_row,
                              const table::SchemaOptions& columns,
                              const ProfileOptions& options) {
  for (table::Column& column : rows.table.columns) {
    if (const auto used = options.separators.find(column.name); used != options.separators.end()) {
      table::apply_separators(column, used->second, table::na_numbers(rows.table.format));
    }
  }
  const table::Table& all = rows.table;
  TableTotals totals = {all.rows(), 0, {}, {}, all.notes, all.skipped_rows};
  if (all.rows() == 0) {
    return encode_binary(totals);
  }
  totals.labelled = count_labelled(all, columns);
  std::vector<std::string> names;
  std::ranges::transform(all.columns, std::back_inserter(names), &table::Column::name);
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

}  // namespace gradmill::pipeline
