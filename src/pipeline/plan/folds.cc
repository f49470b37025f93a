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

constexpr std::uint32_t kHoldOutParts = 5;

/// Groups, numbered in order of first appearance.
struct RowGroups {
  std::vector<std::uint32_t> of_row;
  std::vector<std::size_t> sizes;
};

RowGroups groups_of_keys(std::span<const std::uint64_t> keys) {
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

RowGroups find_row_groups(const table::Column& column, std::span<const std::uint32_t> rows) {
  std::vector<std::uint64_t> keys(rows.size());
  std::ranges::transform(rows, keys.begin(), [&](std::uint32_t row) {
    return std::bit_cast<std::uint64_t>(column.cells[row]);
  });
  RowGroups groups = groups_of_keys(keys);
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

/// The canonical row order sorts by label, so groups of equal size are stratified.
std::vector<std::uint8_t> blocks_by_group(const RowGroups& groups, std::uint32_t folds) {
  const std::vector<std::uint8_t> of_group = balanced_blocks(groups.sizes, folds);
  std::vector<std::uint8_t> blocks(groups.of_row.size());
  std::ranges::transform(
      groups.of_row, blocks.begin(), [&](std::uint32_t group) { return of_group[group]; });
  return blocks;
}

/// Returns, for each position in `hashes`, the first position with the same hash. Copies that would
/// fill much of a fold stand alone, because a fold of one input cannot validate a model.
std::vector<std::uint32_t> first_copies(const std::vector<std::uint64_t>& hashes) {
  const std::size_t copies_max = std::max<std::size_t>(10, hashes.size() / 25);
  std::vector<std::uint32_t> first(hashes.size());
  std::iota(first.begin(), first.end(), 0U);
  std::vector<std::uint32_t> order = first;
  std::ranges::sort(order, {}, [&](std::uint32_t n) { return std::pair(hashes[n], n); });
  for (std::size_t begin = 0, end = 1; end <= order.size(); ++end) {
    if (end == order.size() || hashes[order[end]] != hashes[order[begin]]) {
      for (std::size_t n = begin; n < end && end - begin <= copies_max; ++n) {
        first[order[n]] = order[begin];
      }
      begin = end;
    }
  }
  return first;
}

/// Deals the distinct inputs to the blocks in turn, which stratifies rows in canonical order.
std::vector<std::uint8_t> blocks_by_input(const std::vector<std::uint32_t>& first,
                                          std::uint32_t folds) {
  std::vector<std::uint8_t> blocks(first.size());
  for (std::uint32_t n = 0, dealt = 0; n < first.size(); ++n) {
    blocks[n] = first[n] == n ? static_cast<std::uint8_t>(dealt++ % (2 * folds)) : blocks[first[n]];
  }
  return blocks;
}

/// Returns whether each row is held out, if hold_out() chooses among the distinct inputs.
std::vector<bool> held_out_inputs(const std::vector<std::uint32_t>& first) {
  std::vector<std::uint32_t> distinct;
  for (std::uint32_t n = 0; n < first.size(); ++n) {
    if (first[n] == n) {
      distinct.push_back(n);
    }
  }
  std::vector<bool> is_held(first.size());
  for (const std::uint32_t n : hold_out(distinct)) {
    is_held[n] = true;
  }
  for (std::size_t n = 0; n < first.size(); ++n) {
    is_held[n] = is_held[first[n]];
  }
  return is_held;
}

void check_times_vary(const table::Column& column, const std::vector<double>& times) {
  if (std::ranges::adjacent_find(times, std::not_equal_to()) == times.end()) {
    throw invalid_input(
        Diagnostic{.code = "invalid_option",
                   .option = "time",
                   .column = column.name,
                   .message = "column " + formats::in_quotes(column.name) +
                              " has only one value; validation requires earlier and later rows"});
  }
}

std::optional<double> time_in_format(const table::Column& column,
                                     const std::string& date_format,
                                     table::Cell cell) {
  if (!date_format.empty()) {
    return table::parse_date_seconds(column.format_cell(cell), date_format);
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

std::uint32_t fold_count(const table::Table& table,
                         const table::Schema& schema,
                         std::span<const std::uint32_t> rows,
                         std::uint32_t wanted) {
  if (!schema.group) {
    return wanted;
  }
  const std::size_t groups = find_row_groups(table.columns[*schema.group], rows).sizes.size();
  return std::min(wanted, static_cast<std::uint32_t>(groups));
}

std::vector<std::uint8_t> assign_blocks(const table::Table& table,
                                        const table::Schema& schema,
                                        std::span<const std::uint32_t> rows,
                                        std::uint32_t folds,
                                        RepeatedRows repeats) {
  if (schema.group) {
    return blocks_by_group(find_row_groups(table.columns[*schema.group], rows), folds);
  }
  std::vector<std::uint8_t> blocks;
  if (repeats == RepeatedRows::kShareFold) {
    blocks = blocks_by_input(first_copies(input_hashes(table, schema, rows)), folds);
  }
  if (schema.time) {
    const table::Column& column = table.columns[*schema.time];
    const std::vector<double> times =
        read_row_times(column, schema.columns[*schema.time].date_format, rows);
    check_times_vary(column, times);
    const TimePeriods periods = TimePeriods::of(times);
    const std::vector<std::uint8_t> untimed = std::exchange(blocks, {});
    for (std::size_t n = 0; n < times.size(); ++n) {
      blocks.push_back(periods.block(times[n], folds, untimed.empty() ? n : untimed[n]));
    }
  }
  return blocks;
}

std::vector<std::vector<std::uint32_t>> assign_shards(const table::Table& table,
                                                      const table::Schema& schema,
                                                      std::span<const std::uint32_t> rows,
                                                      std::size_t shards,
                                                      RepeatedRows repeats) {
  std::vector<std::uint32_t> first = model::rows_from(0, rows.size());
  if (schema.group) {
    const RowGroups groups = find_row_groups(table.columns[*schema.group], rows);
    first = first_copies({groups.of_row.begin(), groups.of_row.end()});
  } else if (repeats == RepeatedRows::kShareFold) {
    first = first_copies(input_hashes(table, schema, rows));
  }
  std::vector<std::vector<std::uint32_t>> positions(shards);
  for (std::uint32_t n = 0; n < first.size(); ++n) {
    // Blocks are dealt in turn too, so each turn starts at a random shard.
    positions[(ml::SplitMix64(first[n] / shards).next() + first[n]) % shards].push_back(n);
  }
  std::erase(positions, std::vector<std::uint32_t>());
  return positions;
}

std::vector<std::uint32_t> hold_out_fold(const table::Table& table,
                                         const table::Schema& schema,
                                         std::vector<std::uint32_t>& rows,
                                         RepeatedRows repeats) {
  std::vector<bool> is_held;
  if (schema.group || schema.time) {
    const std::uint32_t folds = fold_count(table, schema, rows, kHoldOutParts);
    for (const std::uint8_t block : assign_blocks(table, schema, rows, folds, repeats)) {
      // Fold 0 has the largest group, which may be most of the table.
      is_held.push_back(schema.time ? block >= 2 * folds : block % folds == folds - 1);
    }
  } else if (repeats == RepeatedRows::kShareFold) {
    is_held = held_out_inputs(first_copies(input_hashes(table, schema, rows)));
  } else {
    return hold_out(rows);
  }
  std::vector<std::uint32_t> kept;
  std::vector<std::uint32_t> held;
  for (std::size_t n = 0; n < rows.size(); ++n) {
    (is_held[n] ? held : kept).push_back(rows[n]);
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
              fmt::format("column {} is missing or invalid in row {}; fill it in or remove the row",
                          formats::in_quotes(column.name),
                          row + 1)});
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
