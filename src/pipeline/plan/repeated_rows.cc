#include "pipeline/plan/repeated_rows.h"

#include <algorithm>
#include <array>
#include <string>

#include "ml/training_config.h"
#include "table/profile/row_order.h"

namespace gradmill::pipeline {
namespace {

/// Inputs that recur more often are a small set of possible values rather
/// than copies.
constexpr std::size_t kCopiesPerInputMax = 10;
/// Folds that share rows underestimate the loss by about 2 / (observations per input).
constexpr double kObservationsToSpanFolds = 50;
constexpr std::size_t kSpanningRowsMax = 5000;  // Each is stored once per fold.

std::size_t count_distinct_hashes(std::span<std::uint64_t> hashes) {
  std::sort(hashes.begin(), hashes.end());
  std::size_t count = 0;
  for (std::size_t n = 0; n < hashes.size(); ++n) {
    count += n == 0 || hashes[n] != hashes[n - 1] ? 1 : 0;
  }
  return count;
}

/// Returns whether the inputs are a single category, which says nothing about a held-out value.
bool has_single_category(const table::Schema& schema) {
  std::vector<table::ColumnType> types;
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    if (schema.is_input(n)) {
      types.push_back(schema.columns[n].type);
    }
  }
  return types.size() == 1 && types.front() == table::ColumnType::kCategory;
}

/// Returns whether each input column is a category, or has far fewer values than there are
/// `inputs`.
bool has_only_discrete_inputs(const table::Schema& schema, std::size_t inputs) {
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    const table::ColumnSummary& column = schema.columns[n];
    if (schema.is_input(n) && column.type != table::ColumnType::kCategory &&
        2 * column.values > inputs) {
      return false;
    }
  }
  return true;
}

/// Returns whether the columns are discrete, and `inputs` is at least a quarter of the combinations
/// of their values. A random sample that covered so many would contain copies.
bool covers_input_grid(const table::Schema& schema, std::size_t inputs) {
  double combinations = 1;
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    if (schema.is_input(n)) {
      const table::ColumnSummary& column = schema.columns[n];
      combinations *= static_cast<double>(column.values + (column.missing > 0 ? 1 : 0));
    }
  }
  return combinations <= 4 * static_cast<double>(inputs) &&
         has_only_discrete_inputs(schema, inputs);
}

struct RepeatCounts {
  std::size_t inputs = 0;  ///< Distinct inputs.
  std::size_t copies = 0;  ///< Rows with the input and the label of an earlier row.
  std::size_t labels = 0;  ///< Distinct labels.
};

/// Estimates the distinct values among `table_rows` rows from those that occur once and twice in a
/// smaller, sorted `sample` (Chao and Lin 2012).
std::size_t estimate_distinct_hashes(std::span<const std::uint64_t> sample,
                                     std::size_t table_rows) {
  std::array<double, 3> values{};
  for (auto first = sample.begin(); first != sample.end();) {
    const auto end = std::upper_bound(first, sample.end(), *first);
    ++values[std::min(static_cast<std::size_t>(end - first), values.size()) - 1];
    first = end;
  }
  const auto [once, twice, more_often] = values;
  const double odds =
      static_cast<double>(sample.size()) / static_cast<double>(table_rows - sample.size());
  const double unseen = once == 0 ? 0 : once * once / (2 * twice + odds * once);
  return std::min(table_rows, static_cast<std::size_t>(once + twice + more_often + unseen));
}

/// The inputs and copies are extrapolated from `rows` to `table_rows` rows.
RepeatCounts count_repeats(const table::Table& table,
                           const table::Schema& schema,
                           std::span<const std::uint32_t> rows,
                           std::size_t table_rows) {
  std::vector<std::uint64_t> hashes = input_hashes(table, schema, rows);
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
  if (const std::size_t repeats = rows.size() - counts.inputs; repeats == 0) {
    counts.inputs = table_rows;
  } else if (table_rows > rows.size()) {
    counts.inputs = estimate_distinct_hashes(hashes, table_rows);
    counts.copies = counts.copies * (table_rows - counts.inputs) / repeats;
  }
  return counts;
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

std::vector<std::uint64_t> input_hashes(const table::Table& table,
                                        const table::Schema& schema,
                                        std::span<const std::uint32_t> rows) {
  std::vector<std::string> names;
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    if (schema.is_input(n)) {
      names.push_back(table.columns[n].name);
    }
  }
  const std::vector<std::uint64_t> all = table::row_hashes(table, names);
  std::vector<std::uint64_t> hashes(rows.size());
  std::ranges::transform(rows, hashes.begin(), [&](std::uint32_t row) { return all[row]; });
  return hashes;
}

RepeatedRows classify_repeated_rows(const table::Table& table,
                                    const table::Schema& schema,
                                    std::span<const std::uint32_t> rows,
                                    std::uint32_t folds,
                                    std::size_t table_rows) {
  if (schema.group) {
    return RepeatedRows::kIndependent;
  }
  table_rows = std::max(table_rows, rows.size());
  const auto [inputs, copies, labels] = count_repeats(table, schema, rows, table_rows);
  const std::size_t repeats = table_rows - inputs;
  // Few inputs are enough only if the repeats are plain copies.
  const bool are_few_copies =
      copies > 0 && copies == repeats && table_rows <= kCopiesPerInputMax * inputs;
  const std::size_t inputs_min =
      are_few_copies ? std::clamp<std::size_t>(std::size_t{4} * folds, 32, ml::kMembersMax)
                     : ml::kMembersMax;
  const bool can_hold_out_inputs = inputs >= inputs_min && !has_single_category(schema);
  // Survey weights can be as large as counts, so the rows must show that they were aggregated: they
  // have hardly any copies, and list either the outcomes of each input or the possible inputs.
  const bool has_few_labels = 2 * labels <= rows.size();
  const bool lists_outcomes = has_few_labels && 10 * repeats >= table_rows;
  const bool lists_inputs = (has_few_labels || (repeats == 0 && !can_hold_out_inputs)) &&
                            covers_input_grid(schema, inputs);
  const bool has_counts =
      schema.weight && 10 * copies <= repeats && (lists_outcomes || lists_inputs);
  if (has_counts && !schema.time && rows.size() <= kSpanningRowsMax) {
    const double needed =
        can_hold_out_inputs && lists_outcomes ? kObservationsToSpanFolds : kCopiesPerInputMax;
    if (count_observations(table.columns[*schema.weight], rows, !can_hold_out_inputs) >=
        needed * static_cast<double>(inputs)) {
      return RepeatedRows::kSpanFolds;
    }
  }
  // Such a table is a lookup problem: holding an input out would stop the model from learning it.
  const bool have_varying_labels = 10 * (repeats - copies) > inputs;
  const bool samples_few_inputs =
      !has_counts && (have_varying_labels ? table_rows >= 3 * inputs
                                          : table_rows > kCopiesPerInputMax * inputs &&
                                                has_only_discrete_inputs(schema, inputs));
  return repeats > 0 && can_hold_out_inputs && !samples_few_inputs ? RepeatedRows::kShareFold
                                                                   : RepeatedRows::kIndependent;
}

}  // namespace gradmill::pipeline
