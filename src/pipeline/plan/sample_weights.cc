#include "pipeline/plan/sample_weights.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"

namespace gradmill::pipeline {

namespace {

Error invalid_weights(const table::Column& column, std::string_view data, std::string_view cause) {
  return invalid_input(Diagnostic{
      .code = "invalid_option",
      .option = "sample_weight",
      .column = column.name,
      .message = fmt::format("column {} of {} {}", formats::in_quotes(column.name), data, cause)});
}

}  // namespace

bool is_weightless(const table::Column& column, std::uint32_t row, std::string_view data) {
  const table::Cell cell = column.cells[row];
  if (!cell.is_number() || cell.number() < 0) {
    throw invalid_weights(column,
                          data,
                          fmt::format("has {} in {}; weights must be non-negative numbers",
                                      formats::in_quotes(column.format_cell(cell)),
                                      column.row_name(row)));
  }
  return cell.number() == 0;
}

void remove_weightless_rows(const table::Column& column, model::Rows& rows, std::string_view data) {
  const std::size_t removed =
      std::erase_if(rows, [&](std::uint32_t row) { return is_weightless(column, row, data); });
  if (removed > 0 && rows.empty()) {
    throw invalid_weights(column, data, "has only zeros; some weights must be positive");
  }
}

std::vector<double> class_factors(const std::vector<std::string>& labels,
                                  const ClassWeights& by_class,
                                  const std::vector<double>& sums) {
  std::vector<double> factors(sums.size(), 1);
  for (const auto& [label, factor] : by_class.by_label) {
    factors[model::find_class_index(labels, label, "class_weight")] = factor;
  }
  for (std::size_t label = 0; by_class.balanced && label < sums.size(); ++label) {
    factors[label] = sums[label] > 0 ? 1 / sums[label] : 1;
  }
  const double largest = std::ranges::max(factors);
  for (double& factor : factors) {
    factor = std::max(factor / largest, 1e-30);  // The floor keeps a float from underflowing.
  }
  return factors;
}

}  // namespace gradmill::pipeline
