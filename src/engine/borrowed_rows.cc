#include "engine/borrowed_rows.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <string>
#include <string_view>
#include <variant>

#include "base/error.h"
#include "formats/text.h"

namespace gradmill::engine {
namespace {

constexpr double kHundredRoundings = 1e-5;  // Of a float, as a share of it.

void rename_by_place(table::Table& rows, const table::Header& from, const table::Header& to) {
  if (from.names.size() != to.names.size()) {
    throw invalid_input("its table had " + std::to_string(from.names.size()) +
                        " columns, that of the other one " + std::to_string(to.names.size()));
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

/// Whether a cell may have been a gap, for which the encoder has put the median without a mark.
bool may_hide_gaps(const table::Column& column, const table::NumberInput& input) {
  constexpr double kRounding = 1e-6;  // Of a feature, which is a float.
  if (input.has_gaps || !input.middle) {
    return !input.has_gaps;  // A model of plain numbers has not kept its medians.
  }
  return std::any_of(column.cells.begin(), column.cells.end(), [&](table::Cell cell) {
    return cell.is_number() &&
           std::abs(cell.number() - *input.middle) <=
               kRounding * (input.deviation + std::abs(*input.middle - input.mean));
  });
}

/// Whether `theirs` tells numbers apart that are next to equal as the float of `ours`.
bool blurs_edges(const table::NumberInput& ours, const table::NumberInput& theirs) {
  const double least = ours.deviation * std::numeric_limits<float>::min();
  return std::ranges::adjacent_find(theirs.edges, [&](double low, double high) {
           return high - low < std::max(least, kHundredRoundings * std::abs(low - ours.mean));
         }) != theirs.edges.end();
}

/// Whether the float of `ours` keeps too little of a cell for `theirs`: where it is far from the
/// mean of the first, or on the flat end of only that one's curve.
bool blurs_cells(const table::Column& column,
                 const table::NumberInput& ours,
                 const table::NumberInput& theirs) {
  constexpr double kBlurred = 1000;  // Deviations; from here on a value is off by a hundredth.
  constexpr double kFlat = 100;
  const auto is_blurred = [&](double number) {
    const double our_distance = std::abs(number - ours.mean);
    const double their_distance = std::abs(number - theirs.mean);
    if (theirs.is_bent && their_distance > kFlat * theirs.deviation) {
      return false;
    }
    return (ours.is_bent && our_distance > kBlurred * ours.deviation) ||
           kHundredRoundings * our_distance > std::max(theirs.deviation, their_distance);
  };
  return std::any_of(column.cells.begin(), column.cells.end(), [&](table::Cell cell) {
    return cell.is_number() && is_blurred(cell.number());
  });
}

/// What `column` has lost by way of `kept` that `known` tells apart, in words; empty: nothing.
std::string_view loss_in(const table::Column& column,
                         const table::EncodedColumn& kept,
                         const table::EncodedColumn& known) {
  if (kept.input.index() != known.input.index()) {
    return "all values";
  }
  if (const auto* const words = std::get_if<table::CategoryInput>(&known.input)) {
    return std::ranges::includes(std::get<table::CategoryInput>(kept.input).values, words->values)
               ? ""
               : "all values";
  }
  const auto& ours = std::get<table::NumberInput>(kept.input);
  const auto& theirs = std::get<table::NumberInput>(known.input);
  if (ours.date_format.empty() != theirs.date_format.empty()) {
    return "the values";
  }
  if (blurs_cells(column, ours, theirs) || blurs_edges(ours, theirs) ||
      blurs_edges(ours, ours)) {  // The lender is measured on them too.
    return "the digits";
  }
  return theirs.has_gaps && may_hide_gaps(column, ours) ? "the gaps" : "";
}

}  // namespace

table::Table borrowed_rows(table::Table rows,
                           const table::Encoder& lender,
                           const table::Encoder& borrower) {
  if (!lender.header().has_names || !borrower.header().has_names) {
    rename_by_place(rows, lender.header(), borrower.header());
  }
  // The rows begin with the columns of the lender's features, in their order.
  std::map<std::string_view, std::size_t> places;
  for (std::size_t n = 0; n < lender.columns().size(); ++n) {
    places.emplace(rows.columns[n].name, n);
  }
  for (const table::EncodedColumn& known : borrower.columns()) {
    const auto place = places.find(known.name);
    const std::string_view loss =
        place == places.end()
            ? "the values"
            : loss_in(rows.columns[place->second], lender.columns()[place->second], known);
    if (!loss.empty()) {
      throw invalid_input("its validation rows do not keep " + std::string(loss) + " of column " +
                          formats::in_quotes(known.name) + " that the other one knows");
    }
  }
  return rows;
}

}  // namespace gradmill::engine
