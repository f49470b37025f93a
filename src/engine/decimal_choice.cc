#include "engine/decimal_choice.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <variant>
#include <vector>

#include "base/error.h"

namespace gradmill::engine {
namespace {

/// The median of the amounts; 0 if there are none.
double usual_size_in(const table::Column& column) {
  std::vector<double> sizes;
  for (const table::Cell cell : column.cells) {
    if (cell.is_number()) {
      sizes.push_back(std::abs(cell.number()));
    }
  }
  const auto middle = sizes.begin() + static_cast<std::ptrdiff_t>(sizes.size() / 2);
  std::nth_element(sizes.begin(), middle, sizes.end());
  return sizes.empty() ? 0 : *middle;
}

/// By how many powers of e the other scale brings the column nearer to the sizes of the fit. Those
/// reach from its median to its deviation, which is the larger one of numbers around zero.
double gain_of_other_scale(const table::Column& column, const table::EncodedColumn& known) {
  const auto* const input = std::get_if<table::NumberInput>(&known.input);
  const double least = input == nullptr ? 0 : std::abs(input->middle.value_or(0));
  const double size = least > 0 ? usual_size_in(column) : 0;
  if (size == 0) {
    return 0;
  }
  const auto distance = [&](double x) {
    return std::abs(std::log(x / std::clamp(x, least, std::max(least, input->deviation))));
  };
  return distance(size) - distance(size * column.other_scale);
}

bool suits_other_decimal(const table::Encoder& encoder, const table::Table& table) {
  table::Table named{.columns = {}, .has_names = table.has_names};
  for (const table::Column& column : table.columns) {
    named.columns.emplace_back().name = column.name;
  }
  try {
    encoder.name_columns(named);
  } catch (const Error&) {
    return false;  // Whoever uses the table says what is wrong with it.
  }
  double gain = 0;
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    if (table.columns[n].other_scale != 1) {
      const auto known =
          std::ranges::find(encoder.columns(), named.columns[n].name, &table::EncodedColumn::name);
      gain += known == encoder.columns().end() ? 0 : gain_of_other_scale(table.columns[n], *known);
    }
  }
  return gain > 0;
}

}  // namespace

table::Table read_as_in_training(const table::Encoder& encoder,
                                 const std::function<table::Table(table::FewNumbers)>& read) {
  if (table::Table table = read(table::FewNumbers::kDecide); !suits_other_decimal(encoder, table)) {
    return table;
  }
  return read(table::FewNumbers::kAreSlips);
}

}  // namespace gradmill::engine
