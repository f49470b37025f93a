#include "pipeline/plan/folds.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <numeric>
#include <unordered_map>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/secret_hash.h"
#include "ml/numerics/split_mix.h"
#include "pipeline/plan/row_split.h"
#include "table/date_text.h"

namespace gradmill::pipeline {
namespace {

/// The canonical row order sorts by label, so groups of equal size are stratified.
std::vector<std::uint8_t> blocks_by_group(const RowGroups& groups, std::uint32_t folds) {
  const std::vector<std::uint8_t> of_group = balanced_blocks(groups.sizes, folds);
  std::vector<std::uint8_t> blocks(groups.of_row.size());
  std::ranges::transform(
      groups.of_row, blocks.begin(), [&](std::uint32_t group) { return of_group[group]; });
  return blocks;
}

std::optional<double> time_in_format(const table::Column& column,
                                     const std::string& date_format,
                                     table::Cell cell) {
  if (!date_format.empty()) {
    return table::parse_date(column.format_cell(cell), date_format)
        .transform(&table::DateTime::instant);
  }
  return cell.is_number() ? std::optional(cell.number()) : std::nullopt;
}

}  // namespace

std::string split_name(const table::Schema& schema) {
  if (schema.group) {
    return "group " + schema.columns[*schema.group].name;
  }
  return schema.time ? "time " + schema.columns[*schema.time].name : "";
}

std::optional<double> time_of_cell(const table::Column& column,
                                   const table::ColumnSummary& summary,
                                   table::Cell cell) {
  return time_in_format(column, summary.date_format, cell);
}

RowGroups RowGroups::of_keys(std::span<const std::uint64_t> keys) {
  RowGroups groups;
  std::unordered_map<std::uint64_t, std::uint32_t, SecretHash> numbers;
  for (const std::uint64_t key : keys) {
    const auto [entry, is_new] =
        numbers.try_emplace(key, static_cast<std::uint32_t>(numbers.size()));
    if (is_new) {
      groups.sizes.push_back(0);
    }
    ++groups.sizes[entry->second];
    groups.of_row.push_back(entry->second);
  }
  return groups;
}

RowGroups RowGroups::of_column(const table::Table& table,
                               const table::Schema& schema,
                               std::span<const std::uint32_t> rows) {
  if (!schema.group) {
    return {};
  }
  const table::Column& column = table.columns[*schema.group];
  std::vector<std::uint64_t> keys(rows.size());
  std::ranges::transform(rows, keys.begin(), [&](std::uint32_t row) {
    return std::bit_cast<std::uint64_t>(column.cells[row]);
  });
  RowGroups groups = of_keys(keys);
  if (groups.sizes.size() < 2) {
    throw invalid_input(
        Diagnostic{.code = "invalid_option",
                   .option = "group",
                   .column = column.name,
                   .message = "column " + formats::in_quotes(column.name) +
                              " has only one value; validation requires at least two groups"});
  }
  return groups;
}

std::uint32_t RowGroups::fold_count(std::uint32_t wanted) const {
  return sizes.empty() ? wanted : std::min(wanted, static_cast<std::uint32_t>(sizes.size()));
}

TimePeriods time_periods(const table::Table& table,
                         const table::Schema& schema,
                         std::span<const std::uint32_t> rows) {
  const table::Column& column = table.columns[schema.time.value()];
  std::vector<double> times =
      read_row_times(column, schema.columns[*schema.time].date_format, rows);
  if (std::ranges::adjacent_find(times, std::not_equal_to()) == times.end()) {
    throw invalid_input(
        Diagnostic{.code = "invalid_option",
                   .option = "time",
                   .column = column.name,
                   .message = "column " + formats::in_quotes(column.name) +
                              " has only one value; validation requires earlier and later rows"});
  }
  return TimePeriods::of(std::move(times));
}

std::vector<std::uint8_t> assign_blocks(const table::Table& table,
                                        const table::Schema& schema,
                                        std::span<const std::uint32_t> rows,
                                        const RowGroups& groups,
                                        std::uint32_t folds) {
  std::vector<std::uint8_t> blocks = blocks_by_group(groups, folds);
  if (schema.time && !schema.group) {
    const TimePeriods periods = time_periods(table, schema, rows);
    const std::vector<double> times =
        read_row_times(table.columns[*schema.time], schema.columns[*schema.time].date_format, rows);
    const std::vector<std::uint8_t> untimed = std::exchange(blocks, {});
    for (std::size_t n = 0; n < times.size(); ++n) {
      blocks.push_back(periods.block(times[n], folds, untimed.empty() ? n : untimed[n]));
    }
  }
  return blocks;
}

std::vector<std::vector<std::uint32_t>> assign_shards(std::size_t rows, std::size_t shards) {
  std::vector<std::vector<std::uint32_t>> indices(shards);
  for (std::uint32_t n = 0; n < rows; ++n) {
    // Blocks are dealt in turn too, so each turn starts at a random shard.
    indices[(ml::SplitMix64(n / shards).next() + n) % shards].push_back(n);
  }
  std::erase(indices, std::vector<std::uint32_t>());
  return indices;
}

std::vector<std::uint32_t> hold_out_fold(const table::Table& table,
                                         const table::Schema& schema,
                                         std::vector<std::uint32_t>& rows,
                                         const RowGroups& groups) {
  const std::uint32_t folds = groups.fold_count(kHoldOutParts);
  const std::vector<std::uint8_t> blocks = assign_blocks(table, schema, rows, groups, folds);
  if (blocks.empty()) {
    return hold_out(rows);
  }
  std::vector<std::uint32_t> kept;
  std::vector<std::uint32_t> held;
  for (std::size_t n = 0; n < rows.size(); ++n) {
    // Fold 0 has the largest group, which may be most of the table.
    const bool is_held = schema.time ? blocks[n] >= 2 * folds : blocks[n] % folds == folds - 1;
    (is_held ? held : kept).push_back(rows[n]);
  }
  rows = std::move(kept);
  return held;
}

std::vector<std::uint8_t> balanced_blocks(std::span<const std::size_t> sizes, std::uint32_t folds) {
  std::vector<std::uint32_t> order(sizes.size());
  std::iota(order.begin(), order.end(), 0U);
  std::ranges::stable_sort(
      order, std::greater(), [&](std::uint32_t group) { return sizes[group]; });
  std::vector<std::size_t> fold_rows(folds);
  std::vector<std::size_t> block_rows(std::size_t{2} * folds);
  std::vector<std::uint8_t> of_group(order.size());
  for (const std::uint32_t group : order) {
    const auto fold =
        static_cast<std::size_t>(std::ranges::min_element(fold_rows) - fold_rows.begin());
    const std::size_t block = block_rows[fold] <= block_rows[fold + folds] ? fold : fold + folds;
    fold_rows[fold] += sizes[group];
    block_rows[block] += sizes[group];
    of_group[group] = static_cast<std::uint8_t>(block);
  }
  return of_group;
}

std::vector<double> read_row_times(const table::Column& column,
                                   const std::string& date_format,
                                   std::span<const std::uint32_t> rows) {
  std::vector<double> times;
  times.reserve(rows.size());
  for (const std::uint32_t row : rows) {
    const std::optional<double> time = time_in_format(column, date_format, column.cells[row]);
    if (!time) {
      throw invalid_input(Diagnostic{
          .code = "invalid_option",
          .option = "time",
          .column = column.name,
          .message =
              fmt::format("column {} is missing or invalid in {}; fill it in or remove the row",
                          formats::in_quotes(column.name),
                          column.row_name(row))});
    }
    times.push_back(*time);
  }
  return times;
}

TimePeriods TimePeriods::of(std::vector<double> times) {
  constexpr std::size_t kPeriods = 128;
  std::ranges::sort(times);
  const double second_time = *std::ranges::upper_bound(times, times.front());
  std::vector<double> firsts(kPeriods);
  for (std::size_t n = 0; n < kPeriods; ++n) {
    firsts[n] = times[n * times.size() / kPeriods];
  }
  firsts.erase(std::unique(firsts.begin(), firsts.end()), firsts.end());
  return {firsts, std::max(second_time, times[times.size() * (kHoldOutParts - 1) / kHoldOutParts])};
}

std::uint8_t TimePeriods::block(double time, std::uint32_t folds, std::size_t untimed) const {
  constexpr std::size_t kPeriodsPerFoldMin = 4;
  const std::size_t count = std::size_t{2} * folds;
  const auto period =
      static_cast<std::size_t>(std::ranges::upper_bound(starts, time) - starts.begin());
  const std::size_t dealt = starts.size() >= kPeriodsPerFoldMin * folds ? period : untimed;
  return static_cast<std::uint8_t>(dealt % count + (time >= latest ? count : 0));
}

}  // namespace gradmill::pipeline
