#include "pipeline/plan/outliers.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "base/formats/text.h"

namespace gradmill::pipeline {
namespace {

// Outlier threshold in multiples of the training range. Even heavy tails seldom reach this far.
constexpr double kOutlierRangeMultiple = 10;
// With fewer training rows, the range is too unreliable to identify outliers.
constexpr std::size_t kMinRowsForOutliers = 20;

/// The minimum and maximum of a numeric column.
struct NumberSpan {
  double least = std::numeric_limits<double>::infinity();
  double largest = -std::numeric_limits<double>::infinity();

  /// Returns the range of the inliers. A constant column has no outliers: it may just be sparse.
  [[nodiscard]] std::array<double, 2> bounds() const {
    const double reach = kOutlierRangeMultiple * (largest - least);
    return reach > 0 ? std::array{least - reach, largest + reach} : std::array{-HUGE_VAL, HUGE_VAL};
  }
  [[nodiscard]] bool is_outlier(table::Cell cell) const {
    return cell.is_number() && (cell.number() < bounds()[0] || cell.number() > bounds()[1]);
  }
};

NumberSpan span_of(const table::Column& column, const model::Rows& rows) {
  NumberSpan span;
  for (const std::uint32_t row : rows) {
    if (const table::Cell cell = column.cells[row]; cell.is_number()) {
      span = {std::min(span.least, cell.number()), std::max(span.largest, cell.number())};
    }
  }
  return span;
}

std::set<std::string_view> unclipped_columns(const table::Encoder& encoder) {
  std::set<std::string_view> names;
  for (const table::EncodedColumn& column : encoder.columns()) {
    const auto* const number = std::get_if<table::NumericInput>(&column.input);
    if (number != nullptr && !number->is_clipped) {
      names.insert(column.name);
    }
  }
  return names;
}

/// Returns the training range of each target and unclipped feature.
std::map<std::string, NumberSpan> checked_spans(const table::Table& training,
                                                model::Rows rows,
                                                const table::Encoder& encoder) {
  std::set<std::string_view> names = unclipped_columns(encoder);
  names.insert(encoder.header().targets.begin(), encoder.header().targets.end());
  std::sort(rows.begin(), rows.end());  // Sequential access avoids cache misses.
  std::map<std::string, NumberSpan> spans;
  for (const table::Column& column : training.columns) {
    if (names.contains(column.name)) {
      spans[column.name] = span_of(column, rows);
    }
  }
  return spans;
}

/// Returns whether `target` overflows a float even after standardization. Validation then excludes
/// and reports the row itself. The width of `span` is an upper bound on the standard deviation.
bool overflows_in_validation(table::Cell target, const NumberSpan& span, const RoundsPlan* plan) {
  constexpr double kBeyondFloats = 1e39;
  return plan != nullptr && plan->rule.precision == ml::Precision::kFloat && plan->metric.empty() &&
         std::abs(target.number() - span.least) >= kBeyondFloats * (span.largest - span.least);
}

}  // namespace

std::string describe_cell_location(const table::Column& column, std::uint32_t row) {
  return "column " + formats::in_quotes(column.name) + " has " +
         column.format_cell(column.cells[row]) + " in " + column.row_name(row);
}

std::string outliers_message(std::uint64_t outliers,
                             std::uint64_t rows,
                             const std::string& example,
                             bool are_excluded) {
  return "validation rows far outside the training range: " + std::to_string(outliers) + " of " +
         std::to_string(rows) + ", e.g. " + example +
         (are_excluded ? "; these rows are excluded" : "; check that the units match");
}

std::string dominant_weight_warning(const table::Column& weights, const model::Rows& rows) {
  if (rows.size() < kMinRowsForOutliers) {
    return "";
  }
  const auto weight_of = [&](std::uint32_t row) { return weights.cells[row].number(); };
  const std::uint32_t heaviest = std::ranges::max(rows, {}, weight_of);
  double others = 0;
  for (const std::uint32_t row : rows) {
    others += row == heaviest ? 0 : weight_of(row);
  }
  return weight_of(heaviest) <= others
             ? ""
             : describe_cell_location(weights, heaviest) +
                   ", more weight than all other rows combined; if it marks a missing value, "
                   "remove the row";
}

std::string exclude_validation_outliers(const table::Table& training,
                                        const model::Rows& training_rows,
                                        const table::Table& validation,
                                        model::Rows& rows,
                                        const table::Encoder& encoder,
                                        const RoundsPlan* plan) {
  if (rows.empty() || training_rows.size() < kMinRowsForOutliers) {
    return "";
  }
  const std::set<std::string_view> features = unclipped_columns(encoder);
  const std::map<std::string, NumberSpan> spans = checked_spans(training, training_rows, encoder);
  std::map<std::uint32_t, const table::Column*> outliers;
  std::set<std::uint32_t> overflowing;
  for (const table::Column& column : validation.columns) {
    const auto span = spans.find(column.name);
    for (std::size_t n = 0; span != spans.end() && n < rows.size(); ++n) {
      const table::Cell cell = column.cells[rows[n]];
      if (!span->second.is_outlier(cell)) {
        continue;
      }
      outliers.emplace(rows[n], &column);
      if (!features.contains(column.name) && overflows_in_validation(cell, span->second, plan)) {
        overflowing.insert(rows[n]);
      }
    }
  }
  if (outliers.empty()) {
    return "";
  }
  const std::size_t all = rows.size();
  const std::string example =
      describe_cell_location(*outliers.begin()->second, outliers.begin()->first);
  if (4 * (outliers.size() - overflowing.size()) > rows.size()) {
    return outliers_message(outliers.size(), all, example, false);
  }
  std::erase_if(rows, [&](std::uint32_t row) {
    return outliers.contains(row) && !overflowing.contains(row);
  });
  return outliers_message(outliers.size(), all, example, true);
}

std::map<std::string, std::array<double, 2>> inlier_bounds(const table::Table& training,
                                                           const model::Rows& rows,
                                                           const table::Encoder& encoder) {
  std::map<std::string, std::array<double, 2>> bounds;
  if (rows.size() < kMinRowsForOutliers) {
    return bounds;
  }
  for (const auto& [name, span] : checked_spans(training, rows, encoder)) {
    bounds[name] = span.bounds();
  }
  return bounds;
}

}  // namespace gradmill::pipeline
