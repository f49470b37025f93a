#include "ml/inputs/input_relevance.h"

#include <algorithm>
#include <cmath>

#include "ml/numerics/exact_math.h"

namespace gradmill::ml {
namespace {

struct ColumnRelevance {
  double value;
  std::size_t inputs;
  std::size_t periodic_outputs = 0;
};

std::vector<ColumnRelevance> column_relevance(const InputLayout& layout,
                                              const LabelVariance& labels) {
  const std::size_t rows = labels.rows().size();
  const std::size_t quantiles = std::clamp<std::size_t>(rows / 100, 3, 16);
  const std::vector<FieldOffsets> offsets = layout.offsets();
  std::vector<ColumnRelevance> columns;
  const auto add = [&](const RowGroups& groups, std::size_t inputs) {
    const ExplainedVariance explained = labels.explained_by(groups);
    const double degrees = explained.groups - 1;
    const double chance = (degrees + 2 * std::sqrt(2 * degrees)) / labels.effective_rows();
    const double share = degrees > 0 ? explained.squares / labels.total_squares() : 0;
    columns.push_back({std::max(0.0, share - chance), inputs});
  };
  for (std::size_t n = 0; n < layout.fields.size(); ++n) {
    const InputField& field = layout.fields[n];
    const std::size_t inputs = layout.inputs_of(field);
    const bool is_id = field.has_statistics() || field.encoding == InputEncoding::kOneHot;
    for (std::size_t at = offsets[n].value; at < offsets[n + 1].value && inputs > 0; ++at) {
      add(is_id ? labels.by_id(field, at) : labels.by_quantile(at, quantiles),
          inputs / field.width);
    }
    if (field.encoding == InputEncoding::kPeriodic) {
      columns.back().periodic_outputs = layout.periodic_width;
    }
  }
  for (std::size_t n = 0; n < layout.cross_inputs; ++n) {
    add(labels.by_quantile(layout.row_width() + n, quantiles), 1);
  }
  return columns;
}

}  // namespace

std::vector<float> input_relevance(const InputLayout& layout,
                                   const LabelVariance& labels,
                                   double power) {
  constexpr double kFactorMin = 0.05;  // A column may still matter in an interaction.
  if (labels.total_squares() == 0) {
    return {};
  }
  std::vector<ColumnRelevance> columns = column_relevance(layout, labels);
  double largest = 0;
  for (const ColumnRelevance& column : columns) {
    largest = std::max(largest, column.value);
  }
  if (largest == 0) {
    return {};
  }
  double squares = 0;
  for (ColumnRelevance& column : columns) {
    double& value = column.value;
    value = std::max(kFactorMin, value > 0 ? exact_exp(power * exact_log(value / largest)) : 0);
    squares += value * value;
  }
  const double norm = std::max(0.5, std::sqrt(squares / static_cast<double>(columns.size())));
  std::vector<float> factors;
  for (const auto count : {&ColumnRelevance::periodic_outputs, &ColumnRelevance::inputs}) {
    for (const ColumnRelevance& column : columns) {
      factors.insert(factors.end(), column.*count, static_cast<float>(column.value / norm));
    }
  }
  return factors;
}

}  // namespace gradmill::ml
