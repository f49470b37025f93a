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
  constexpr double kHundredRoundings = 1e-5;
  const double least = ours.deviation * std::numeric_limits<float>::min();
  return std::ranges::adjacent_find(theirs.edges, [&](double low, double high) {
           return high - low < std::max(least, kHundredRoundings * std::abs(low - ours.mean));
         }) != theirs.edges.end();
}

/// The difference between numbers that matters to `input`. One that does not scale them leaves that
/// to the network, so that only the cells can tell.
double scale_of(const table::Column& column, const table::NumberInput& input) {
  if (input.is_bent) {
    return input.deviation;
  }
  double largest = input.deviation;
  for (const table::Cell cell : column.cells) {
    largest = std::max(largest, cell.is_number() ? std::abs(cell.number() - input.mean) : 0);
  }
  return largest;
}

/// Whether the float of `ours` keeps too little of a cell for `theirs`.
bool blurs_cells(const table::Column& column,
                 const table::NumberInput& ours,
                 const table::NumberInput& theirs) {
  constexpr double kFlat = 100;  // Deviations, beyond which a bent feature hardly moves.
  const double scale = scale_of(column, theirs);
  return std::any_of(column.cells.begin(), column.cells.end(), [&](table::Cell cell) {
    if (!cell.is_number()) {
      return false;
    }
    const double distance = cell.number() - theirs.mean;
    const bool is_flat_from_here = theirs.is_bent && std::abs(distance) > kFlat * scale &&
                                   (distance > 0) == (cell.number() > ours.mean);
    return !is_flat_from_here &&
           100 * ours.rounding(cell.number()) > std::max(scale, std::abs(distance));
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
