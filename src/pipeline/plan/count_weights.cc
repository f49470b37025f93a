#include "pipeline/plan/count_weights.h"

#include <algorithm>

#include "ml/training_config.h"
#include "table/profile/row_order.h"

namespace gradmill::pipeline {
namespace {

struct RepeatCounts {
  std::size_t inputs = 0;  ///< Distinct inputs.
  std::size_t copies = 0;  ///< Rows with the input and the label of an earlier row.
  std::size_t labels = 0;  ///< Distinct labels.
};

std::size_t count_distinct_hashes(std::span<std::uint64_t> hashes) {
  std::ranges::sort(hashes);
  std::size_t count = 0;
  for (std::size_t n = 0; n < hashes.size(); ++n) {
    count += n == 0 || hashes[n] != hashes[n - 1] ? 1 : 0;
  }
  return count;
}

RepeatCounts count_repeats(const table::Table& table,
                           const table::Schema& schema,
                           std::span<const std::uint32_t> rows) {
  const std::vector<std::uint64_t> all = table::row_hashes(table, input_columns(schema));
  std::vector<std::uint64_t> hashes(rows.size());
  std::ranges::transform(rows, hashes.begin(), [&](std::uint32_t row) { return all[row]; });
  const table::Cells& target = table.columns[schema.targets.front()].cells;
  RepeatCounts counts = {.copies = rows.size()};
  for (std::size_t first = 0, end = 1; end <= rows.size(); ++end) {
    if (end == rows.size() || target[rows[end]] != target[rows[first]]) {
      counts.copies -= count_distinct_hashes(std::span(hashes).subspan(first, end - first));
      first = end;
      ++counts.labels;
    }
  }
  counts.inputs = count_distinct_hashes(hashes);
  return counts;
}

/// Returns whether the inputs are a single category, which says nothing about a held-out value.
bool has_single_category(const table::Schema& schema) {
  std::vector<table::ColumnType> types;
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    if (schema.is_input(n)) {
      types.push_back(schema.columns[n].type);
    }
  }
  return types == std::vector{table::ColumnType::kCategory};
}

/// Returns whether the columns are discrete, and `inputs` is at least a quarter of the combinations
/// of their values. A random sample that covered so many would contain copies.
bool covers_input_grid(const table::Schema& schema, std::size_t inputs) {
  double combinations = 1;
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    if (const table::ColumnSummary& column = schema.columns[n]; schema.is_input(n)) {
      if (column.type != table::ColumnType::kCategory && 2 * column.values > inputs) {
        return false;
      }
      combinations *= static_cast<double>(column.values + (column.missing > 0 ? 1 : 0));
    }
  }
  return combinations <= 4 * static_cast<double>(inputs);
}

/// Sums the `weights` of `rows`. If they `may_be_fractions`, the smallest counts as at least one.
double count_observations(const table::Column& weights,
                          std::span<const std::uint32_t> rows,
                          bool may_be_fractions) {
  double sum = 0;
  double smallest = 1;
  for (const std::uint32_t row : rows) {
    sum += weights.cells[row].number();
    smallest = std::min(smallest, weights.cells[row].number());
  }
  return may_be_fractions ? sum / smallest : sum;
}

}  // namespace

std::vector<std::string> input_columns(const table::Schema& schema) {
  std::vector<std::string> names;
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    if (schema.is_input(n)) {
      names.push_back(schema.columns[n].name);
    }
  }
  return names;
}

CountFolds classify_weights(const table::Table& table,
                            const table::Schema& schema,
                            std::span<const std::uint32_t> rows,
                            bool are_all) {
  if (!schema.weight || schema.group) {
    return CountFolds::kOrdinary;
  }
  const auto [inputs, copies, labels] = count_repeats(table, schema, rows);
  const std::size_t repeats = rows.size() - inputs;
  // Survey weights can be as large as counts, so the rows must show that they were aggregated: they
  // have hardly any copies, and list either the outcomes of each input or the possible inputs.
  if (10 * copies > repeats) {
    return CountFolds::kOrdinary;
  }
  const bool can_hold_out_inputs = inputs >= ml::kMembersMax && !has_single_category(schema);
  const bool has_few_labels = 2 * labels <= rows.size();
  const bool lists_outcomes = has_few_labels && 10 * repeats >= rows.size();
  const bool lists_inputs = (has_few_labels || (repeats == 0 && !can_hold_out_inputs)) &&
                            covers_input_grid(schema, inputs);
  constexpr std::size_t kDividedRowsMax = 5000;  // Each is stored once per block.
  if ((lists_outcomes || lists_inputs) && are_all && !schema.time &&
      rows.size() <= kDividedRowsMax) {
    // Divided rows underestimate the loss by about 2 / (observations per input).
    const double observations_min = can_hold_out_inputs && lists_outcomes ? 50 : 10;
    if (count_observations(table.columns[*schema.weight], rows, !can_hold_out_inputs) >=
        observations_min * static_cast<double>(inputs)) {
      return CountFolds::kDivided;
    }
  }
  return repeats > 0 && has_few_labels && can_hold_out_inputs ? CountFolds::kByInput
                                                              : CountFolds::kOrdinary;
}

}  // namespace gradmill::pipeline
