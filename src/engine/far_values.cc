#include "engine/far_values.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "formats/text.h"

namespace gradmill::engine {
namespace {

// Times the span of the training rows. Even heavy tails, as of claims, seldom reach that far.
constexpr double kSpansOfFarValue = 10;
// Fewer rows say little of what is usual.
constexpr std::size_t kRowsForUsualValues = 20;

/// From the least to the largest of some numbers.
struct NumberSpan {
  double least = std::numeric_limits<double>::infinity();
  double largest = -std::numeric_limits<double>::infinity();

  /// None is far from a single number: rare values among zeros would be.
  [[nodiscard]] bool is_far_from(table::Cell cell) const {
    const double reach = kSpansOfFarValue * (largest - least);
    return cell.is_number() && reach > 0 &&
           (cell.number() < least - reach || cell.number() > largest + reach);
  }
};

NumberSpan span_of(const table::Column& column, const Rows& rows) {
  NumberSpan span;
  for (const std::uint32_t row : rows) {
    if (const table::Cell cell = column.cells[row]; cell.is_number()) {
      span = {std::min(span.least, cell.number()), std::max(span.largest, cell.number())};
    }
  }
  return span;
}

std::set<std::string_view> unbent_columns(const table::Encoder& encoder) {
  std::set<std::string_view> names;
  for (const table::EncodedColumn& column : encoder.columns()) {
    const auto* const number = std::get_if<table::NumberInput>(&column.input);
    if (number != nullptr && !number->is_bent) {
      names.insert(column.name);
    }
  }
  return names;
}

/// Whether the job's own validation is sure to leave out the row of this target, so that the end of
/// the job counts it: no float holds it even when it is standardized, by less than `span`.
bool overflows_in_validation(table::Cell target, const NumberSpan& span, const TrainingPlan& plan) {
  constexpr double kBeyondFloats = 1e39;
  return plan.rule.precision == ml::Precision::kFloat && !plan.is_ensemble() &&
         plan.metric.empty() &&
         std::abs(target.number() - span.least) >= kBeyondFloats * (span.largest - span.least);
}

std::string cell_in_words(const table::Column& column, std::uint32_t row) {
  return "column " + formats::in_quotes(column.name) + " has " +
         column.in_words(column.cells[row]) + " in row " + std::to_string(row + 1);
}

}  // namespace

std::string heavy_row_warning(const table::Column& weights, const Rows& rows) {
  if (rows.size() < kRowsForUsualValues) {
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
             : cell_in_words(weights, heaviest) +
                   ", more weight than all other rows together; if that stands for a gap, take "
                   "the row out";
}

std::string leave_out_far_rows(const table::Table& training,
                               const Rows& learned,
                               const table::Table& validation,
                               Rows& rows,
                               const table::Encoder& encoder,
                               const TrainingPlan& plan) {
  if (rows.empty() || learned.size() < kRowsForUsualValues) {
    return "";
  }
  const std::set<std::string_view> features = unbent_columns(encoder);
  std::set<std::string_view> names = features;
  names.insert(encoder.header().targets.begin(), encoder.header().targets.end());
  Rows ordered = learned;
  std::sort(ordered.begin(), ordered.end());  // So they miss the cache in no column.
  std::map<std::string_view, NumberSpan> spans;
  for (const table::Column& column : training.columns) {
    if (names.contains(column.name)) {
      spans[column.name] = span_of(column, ordered);
    }
  }
  std::map<std::uint32_t, const table::Column*> far;
  std::set<std::uint32_t> overflowing;
  for (const table::Column& column : validation.columns) {
    const auto span = spans.find(column.name);
    for (std::size_t n = 0; span != spans.end() && n < rows.size(); ++n) {
      const table::Cell cell = column.cells[rows[n]];
      if (!span->second.is_far_from(cell)) {
        continue;
      }
      far.emplace(rows[n], &column);
      if (!features.contains(column.name) && overflows_in_validation(cell, span->second, plan)) {
        overflowing.insert(rows[n]);
      }
    }
  }
  if (far.empty()) {
    return "";
  }
  const std::string line =
      "validation rows far beyond all training rows: " + std::to_string(far.size()) + " of " +
      std::to_string(rows.size()) + ", as where " +
      cell_in_words(*far.begin()->second, far.begin()->first);
  if (4 * (far.size() - overflowing.size()) > rows.size()) {
    return line + "; is it in another unit?";
  }
  std::erase_if(rows,
                [&](std::uint32_t row) { return far.contains(row) && !overflowing.contains(row); });
  return line + "; they are left out";
}

}  // namespace gradmill::engine
