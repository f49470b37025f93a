#include "engine/decimal_choice.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <limits>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/error.h"

namespace gradmill::engine {
namespace {

/// Absolute values that are no surprise in a column. The wrong sign is off by a factor of 1000.
struct UsualSizes {
  double least = 0;
  double most = std::numeric_limits<double>::infinity();
};

UsualSizes usual_sizes_of(const table::NumberInput& input) {
  if (const std::vector<double>& edges = input.edges; !edges.empty()) {
    const double most = std::max(-edges.front(), edges.back());
    double least = most;
    for (const double edge : edges) {
      least = edge == 0 ? least : std::min(least, std::abs(edge));
    }
    // Only if all numbers are on one side of zero is the least edge the least of them.
    return {least / (edges.front() > 0 || edges.back() < 0 ? 10 : 100), 10 * most};
  }
  // Of a column that is mostly zero only the deviation tells, and only if it was scaled.
  const double middle = std::abs(input.middle.value_or(0));
  const double typical = middle == 0 && input.mean != 0 ? input.deviation : middle;
  return typical == 0 ? UsualSizes{}
                      : UsualSizes{typical / 100, 100 * std::max(typical, input.deviation)};
}

std::size_t surprises_in(const table::Table& table, const table::Encoder& encoder) {
  if (encoder.columns().empty()) {
    return 0;
  }
  table::Table named{.columns = {}, .has_names = table.has_names};
  for (const table::Column& column : table.columns) {
    named.columns.emplace_back().name = column.name;
  }
  try {
    encoder.name_columns(named);
  } catch (const Error&) {
    return 0;  // Whoever uses the table says what is wrong with it.
  }
  std::map<std::string, UsualSizes> by_name;
  for (const table::EncodedColumn& known : encoder.columns()) {
    const auto* const input = std::get_if<table::NumberInput>(&known.input);
    if (input != nullptr && input->date_format.empty()) {
      by_name[known.name] = usual_sizes_of(*input);
    }
  }
  std::size_t count = 0;
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    if (const auto usual = by_name.find(named.columns[n].name); usual != by_name.end()) {
      for (const table::Cell cell : table.columns[n].cells) {
        const double size = cell.is_number() ? std::abs(cell.number()) : 0;
        // No number below 1 reads differently with the other sign.
        const bool is_far = size >= 1 && (size < usual->second.least || size > usual->second.most);
        count += cell.is_text() || is_far ? 1 : 0;
      }
    }
  }
  return count;
}

/// One that has the columns of numbers alone, and of these no more than usual_sizes_of() asks.
table::Encoder outline_of(const table::Table& training) {
  table::Header header{.names = {}, .targets = {}, .has_names = training.has_names};
  std::vector<table::EncodedColumn> columns;
  for (const table::Column& column : training.columns) {
    header.names.push_back(column.name);
    std::vector<double> sizes;
    std::size_t words = 0;
    for (const table::Cell cell : column.cells) {
      words += cell.is_text() ? 1 : 0;
      if (cell.is_number() && cell.number() != 0) {
        sizes.push_back(std::abs(cell.number()));
      }
    }
    if (sizes.size() > words) {
      table::NumberInput input;
      input.edges = {std::ranges::min(sizes), std::ranges::max(sizes)};
      columns.push_back({column.name, std::move(input)});
    }
  }
  return {std::move(header), std::move(columns)};
}

/// `voted` is the first reading, and has other_sign_costs.
table::Table better_reading(table::Table voted,
                            const table::Encoder& encoder,
                            const TableReading& read) {
  const std::size_t surprises = surprises_in(voted, encoder);
  if (surprises <= voted.other_sign_costs) {
    return voted;
  }
  const std::size_t rows = voted.rows();  // A slip in the first one must not make names of it.
  voted = {};                             // Else the cells would be there twice.
  if (table::Table other = read(table::DecimalSign::kOther);
      other.rows() >= rows && surprises_in(other, encoder) < surprises) {
    return other;
  }
  return read(table::DecimalSign::kVoted);
}

}  // namespace

table::Table read_as_in_training(const table::Encoder& encoder, const TableReading& read) {
  table::Table voted = read(table::DecimalSign::kVoted);
  return voted.other_sign_costs ? better_reading(std::move(voted), encoder, read)
                                : std::move(voted);
}

table::Table read_as_in_training(const table::Table& training, const TableReading& read) {
  table::Table voted = read(table::DecimalSign::kVoted);
  return voted.other_sign_costs ? better_reading(std::move(voted), outline_of(training), read)
                                : std::move(voted);
}

}  // namespace gradmill::engine
