#include "table/profile/distribution.h"

#include <algorithm>
#include <cmath>

#include "table/date_text.h"

namespace gradmill::table {

std::optional<double> number_at(const Column& column,
                                std::size_t row,
                                const std::string& date_format) {
  const Cell cell = column.cells[row];
  if (!date_format.empty() && !cell.is_missing()) {
    return parse_date(column.format_cell(cell), date_format).transform([](const DateTime& time) {
      return time.local;
    });
  }
  return cell.is_number() && std::isfinite(cell.number()) ? std::optional(cell.number())
                                                          : std::nullopt;
}

std::vector<std::int64_t> histogram(const Column& column,
                                    const std::string& date_format,
                                    std::size_t bins) {
  std::vector<double> values;
  for (std::size_t row = 0; row < column.cells.size(); ++row) {
    if (const std::optional<double> value = number_at(column, row, date_format)) {
      values.push_back(*value / 2);  // The difference of halves cannot overflow.
    }
  }
  const auto [least, largest] = std::ranges::minmax_element(values);
  if (values.empty() || *least == *largest) {
    return {};
  }
  std::vector<std::int64_t> counts(bins);
  for (const double value : values) {
    const double position = (value - *least) / (*largest - *least) * static_cast<double>(bins);
    ++counts[std::min(static_cast<std::size_t>(position), bins - 1)];
  }
  return counts;
}

}  // namespace gradmill::table
