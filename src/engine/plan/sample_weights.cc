#include "engine/plan/sample_weights.h"

#include <algorithm>

namespace gradmill::engine {
namespace {

/// Scales the sample weights to a maximum of 1, with a floor that avoids float underflow.
void scale_weights(const model::Rows& rows, std::vector<double>& weights) {
  const double largest = *std::max_element(weights.begin(), weights.end());
  for (const std::uint32_t row : rows) {
    weights[row] = std::max(weights[row] / largest, 1e-30);
  }
}

void apply_class_weights(const table::Table& table,
                         const model::Signature& signature,
                         const model::Rows& rows,
                         const ClassWeights& by_class,
                         std::vector<double>& weights) {
  const std::vector<std::uint16_t> labels = signature.ground_truth(table, rows).labels;
  std::vector<double> sums(signature.labels.size());
  for (std::size_t n = 0; n < rows.size(); ++n) {
    sums[labels[n]] += weights[rows[n]];
  }
  std::vector<double> factors(sums.size(), 1);
  for (const auto& [label, factor] : by_class.by_label) {
    factors[model::find_class_index(signature.labels, label, "class_weight")] = factor;
  }
  for (std::size_t n = 0; n < rows.size(); ++n) {
    weights[rows[n]] *= by_class.balanced ? 1 / sums[labels[n]] : factors[labels[n]];
  }
}

}  // namespace

std::vector<double> sample_weights(const table::Table& table,
                                   const table::Schema& schema,
                                   const model::Signature& signature,
                                   const model::Rows& rows,
                                   const TrainingOptions& options) {
  if (!schema.weight && options.class_weights.empty()) {
    return {};
  }
  std::vector<double> weights(table.rows());
  for (const std::uint32_t row : rows) {
    weights[row] = schema.weight ? table.columns[*schema.weight].cells[row].number() : 1;
  }
  scale_weights(rows, weights);
  if (!options.class_weights.empty()) {
    apply_class_weights(table, signature, rows, options.class_weights, weights);
    scale_weights(rows, weights);
  }
  return weights;
}

}  // namespace gradmill::engine
