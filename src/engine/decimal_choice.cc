#include "engine/decimal_choice.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <variant>
#include <vector>

#include "base/error.h"

namespace gradmill::engine {
namespace {

/// The median size of the numbers that the other decimal sign would change. 0 unless they are most
/// of those that are not 0: the largest of a column say little of its unit.
double usual_size_in(const table::Column& column) {
  const double least = column.other_scale < 1 ? 1000 : 1;
  std::vector<double> sizes;
  std::size_t others = 0;
  for (const table::Cell cell : column.cells) {
    const double size = cell.is_number() ? std::abs(cell.number()) : 0;
    if (size >= least && size < 1000 * least) {
      sizes.push_back(size);
    } else if (size > 0) {
      ++others;
    }
  }
  const auto middle = sizes.begin() + static_cast<std::ptrdiff_t>(sizes.size() / 2);
  std::nth_element(sizes.begin(), middle, sizes.end());
  return sizes.empty() || sizes.size() < others ? 0 : *middle;
}

/// By how many powers of ten the other scale brings the column nearer to the sizes of the fit.
/// Those reach from its median to its deviation, which is the larger one of numbers around zero,
/// and all that there is to tell by if most were zero.
double gain_of_other_scale(const table::Column& column, const table::EncodedColumn& known) {
  const auto* const input = std::get_if<table::NumberInput>(&known.input);
  if (input == nullptr || !input->middle || (*input->middle == 0 && input->mean == 0)) {
    return 0;
  }
  const double least = *input->middle == 0 ? input->deviation : std::abs(*input->middle);
  const auto distance = [&](double x) {
    return std::abs(std::log10(x / std::clamp(x, least, std::max(least, input->deviation))));
  };
  const double size = usual_size_in(column);
  return size == 0 ? 0 : distance(size) - distance(size * column.other_scale);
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
  return gain > 1;  // What a file says of itself gives way only to clear evidence.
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
