#include "engine/plan/repeated_rows.h"

#include <algorithm>
#include <string>

#include "ml/training_config.h"
#include "table/profile/row_order.h"

namespace gradmill::engine {
namespace {

/// Inputs that recur more often are a small set of possible values rather
/// than copies.
constexpr std::size_t kCopiesPerInputMax = 10;
/// Folds that share rows underestimate the loss by about 2 / (observations per input).
constexpr double kObservationsToSpanFolds = 50;
constexpr std::size_t kSpanningRowsMax = 5000;  // Each is stored once per fold.

std::size_t count_distinct_hashes(std::span<std::uint64_t> hashes) {
  std::sort(hashes.begin(), hashes.end());
  return static_cast<std::size_t>(std::unique(hashes.begin(), hashes.end()) - hashes.begin());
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
                                    std::uint32_t folds) {
  if (schema.group) {
    return RepeatedRows::kIndependent;
  }
  std::vector<std::uint64_t> hashes = input_hashes(table, schema, rows);
  const std::size_t inputs = count_distinct_hashes(hashes);
  const std::size_t repeats = rows.size() - inputs;
  if (repeats == 0) {
    return RepeatedRows::kIndependent;
  }
  hashes = input_hashes(table, schema, rows);
  const table::Cells& target = table.columns[schema.targets.front()].cells;
  std::size_t labels = 0;
  std::size_t copies = rows.size();  // The repeats that also have the same label.
  for (std::size_t first = 0, end = 1; end <= rows.size(); ++end) {
    if (end == rows.size() || target[rows[end]] != target[rows[first]]) {
      copies -= count_distinct_hashes(std::span(hashes).subspan(first, end - first));
      first = end;
      ++labels;
    }
  }
  // Few inputs are enough only if the repeats are plain copies.
  const bool are_few_copies = copies == repeats && rows.size() <= kCopiesPerInputMax * inputs;
  const std::size_t inputs_min =
      are_few_copies ? std::clamp<std::size_t>(std::size_t{4} * folds, 32, ml::kMembersMax)
                     : ml::kMembersMax;
  const bool can_hold_out_inputs = inputs >= inputs_min && !has_single_category(schema);
  const bool has_counts = schema.weight && 10 * repeats >= rows.size() && 10 * copies <= repeats &&
                          2 * labels <= rows.size();
  if (has_counts && !schema.time && rows.size() <= kSpanningRowsMax) {
    double observations = 0;
    double smallest = 1;  // Counts may have been scaled to fractions.
    for (const std::uint32_t row : rows) {
      const double weight = table.columns[*schema.weight].cells[row].number();
      observations += weight;
      smallest = std::min(smallest, weight);
    }
    observations /= can_hold_out_inputs ? 1 : smallest;
    const double needed = can_hold_out_inputs ? kObservationsToSpanFolds : kCopiesPerInputMax;
    if (observations >= needed * static_cast<double>(inputs)) {
      return RepeatedRows::kSpanFolds;
    }
  }
  // Such a table is a lookup problem: holding an input out would stop the model from learning it.
  const bool have_varying_labels = 10 * (repeats - copies) > inputs;
  const bool samples_few_inputs =
      !has_counts && (have_varying_labels ? rows.size() >= 3 * inputs
                                          : rows.size() > kCopiesPerInputMax * inputs &&
                                                has_only_discrete_inputs(schema, inputs));
  return can_hold_out_inputs && !samples_few_inputs ? RepeatedRows::kShareFold
                                                    : RepeatedRows::kIndependent;
}

}  // namespace gradmill::engine
