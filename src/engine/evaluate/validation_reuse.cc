#include "engine/evaluate/validation_reuse.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <string>
#include <string_view>
#include <variant>

#include "base/error.h"
#include "base/formats/text.h"

namespace gradmill::engine {
namespace {

void rename_by_position(table::Table& rows, const table::Header& from, const table::Header& to) {
  if (from.names.size() != to.names.size()) {
    throw invalid_input("it was trained on " + std::to_string(from.names.size()) +
                        " columns, but the other model on " + std::to_string(to.names.size()));
  }
  std::map<std::string_view, std::string_view> new_names;
  for (std::size_t n = 0; n < from.names.size(); ++n) {
    new_names.emplace(from.names[n], to.names[n]);
  }
  for (table::Column& column : rows.columns) {
    if (const auto found = new_names.find(column.name); found != new_names.end()) {
      column.name = found->second;
    }
  }
}

/// Returns whether the encoder may have imputed a value of `column` without a missing indicator.
bool may_hide_missing_values(const table::Column& column, const table::NumericInput& input) {
  constexpr double kRounding = 1e-6;  // Relative precision of a float feature.
  if (input.has_missing_indicator || !input.median) {
    return !input.has_missing_indicator;  // A pass-through encoder does not store its medians.
  }
  return std::any_of(column.cells.begin(), column.cells.end(), [&](table::Cell cell) {
    return cell.is_number() &&
           std::abs(cell.number() - *input.median) <=
               kRounding * (input.deviation + std::abs(*input.median - input.mean));
  });
}

/// Returns whether `needed` has bin edges too close to distinguish in a float encoded by `stored`.
bool loses_edge_precision(const table::NumericInput& stored, const table::NumericInput& needed) {
  constexpr double kHundredRoundings = 1e-5;
  const double least = stored.deviation * std::numeric_limits<float>::min();
  return std::ranges::adjacent_find(needed.edges, [&](double low, double high) {
           return high - low < std::max(least, kHundredRoundings * std::abs(low - stored.mean));
         }) != needed.edges.end();
}

/// Returns the scale of the differences that matter to `input`. An unscaled input does not record
/// that scale, so it is estimated from the values.
double scale_of(const table::Column& column, const table::NumericInput& input) {
  if (input.is_clipped) {
    return input.deviation;
  }
  double largest = input.deviation;
  for (const table::Cell cell : column.cells) {
    largest = std::max(largest, cell.is_number() ? std::abs(cell.number() - input.mean) : 0);
  }
  return largest;
}

/// Returns whether encoding by `stored` rounds some value too coarsely for `needed`.
bool loses_value_precision(const table::Column& column,
                           const table::NumericInput& stored,
                           const table::NumericInput& needed) {
  constexpr double kSaturation = 100;  // Standard deviations at which soft clipping saturates.
  const double scale = scale_of(column, needed);
  return std::any_of(column.cells.begin(), column.cells.end(), [&](table::Cell cell) {
    if (!cell.is_number()) {
      return false;
    }
    const double distance = cell.number() - needed.mean;
    const bool is_saturated = needed.is_clipped && std::abs(distance) > kSaturation * scale &&
                              (distance > 0) == (cell.number() > stored.mean);
    return !is_saturated &&
           100 * stored.rounding_error(cell.number()) > std::max(scale, std::abs(distance));
  });
}

/// Names the information that `known` needs but encoding by `kept` discarded; empty if none.
std::string_view lost_information(const table::Column& column,
                                  const table::EncodedColumn& kept,
                                  const table::EncodedColumn& known) {
  if (kept.input.index() != known.input.index()) {
    return "all values";
  }
  if (const auto* const categorical = std::get_if<table::CategoricalInput>(&known.input)) {
    return std::ranges::includes(std::get<table::CategoricalInput>(kept.input).values,
                                 categorical->values)
               ? ""
               : "all values";
  }
  const auto& stored = std::get<table::NumericInput>(kept.input);
  const auto& needed = std::get<table::NumericInput>(known.input);
  if (stored.date_format.empty() != needed.date_format.empty()) {
    return "the values";
  }
  if (loses_value_precision(column, stored, needed) || loses_edge_precision(stored, needed) ||
      loses_edge_precision(stored, stored)) {  // The source model is evaluated on these rows too.
    return "the precision";
  }
  return needed.has_missing_indicator && may_hide_missing_values(column, stored)
             ? "the missing values"
             : "";
}

}  // namespace

table::Table adapt_validation_rows(table::Table rows,
                                   const table::Encoder& source,
                                   const table::Encoder& destination) {
  if (!source.header().has_header || !destination.header().has_header) {
    rename_by_position(rows, source.header(), destination.header());
  }
  // The table starts with the feature columns of the source encoder, in the same order.
  std::map<std::string_view, std::size_t> indices;
  for (std::size_t n = 0; n < source.columns().size(); ++n) {
    if (std::holds_alternative<table::NgramInput>(source.columns()[n].input)) {
      throw invalid_input("its validation rows do not preserve the text of column " +
                          formats::in_quotes(source.columns()[n].name));
    }
    indices.emplace(rows.columns[n].name, n);
  }
  for (const table::EncodedColumn& known : destination.columns()) {
    const auto entry = indices.find(known.name);
    const std::string_view loss =
        entry == indices.end()
            ? "the values"
            : lost_information(rows.columns[entry->second], source.columns()[entry->second], known);
    if (!loss.empty()) {
      throw invalid_input("its validation rows do not preserve " + std::string(loss) +
                          " of column " + formats::in_quotes(known.name) +
                          ", which the other model needs");
    }
  }
  return rows;
}

}  // namespace gradmill::engine
