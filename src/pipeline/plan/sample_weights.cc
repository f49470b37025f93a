#include "pipeline/plan/sample_weights.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"

namespace gradmill::pipeline {
namespace {

/// Scales the weights to a maximum of 1, with a floor that avoids float underflow.
void scale_weights(std::vector<double>& weights) {
  const double largest = std::ranges::max(weights);
  for (double& weight : weights) {
    weight = weight > 0 ? std::max(weight / largest, 1e-30) : 0;
  }
}

/// Multiplies `weights` by the factor of each row's class, and returns the factors.
std::vector<double> apply_class_weights(const table::Table& table,
                                        const model::Signature& signature,
                                        const model::Rows& rows,
                                        const ClassWeights& by_class,
                                        std::vector<double>& weights) {
  const std::vector<std::uint16_t> labels = signature.ground_truth(table, rows).labels;
  std::vector<double> sums(signature.labels.size());
  for (std::size_t n = 0; n < rows.size(); ++n) {
    sums[labels[n]] += weights[rows[n]];
  }
  std::vector<double> factors = class_factors(signature.labels, by_class, sums);
  const std::vector<double> before = weights;  // `rows` may list a row several times.
  for (std::size_t n = 0; n < rows.size(); ++n) {
    weights[rows[n]] = before[rows[n]] * factors[labels[n]];
  }
  scale_weights(weights);
  return factors;
}

}  // namespace

std::vector<double> column_weights(const table::Column& column, const model::Rows& rows) {
  std::vector<double> weights(column.cells.size());
  for (const std::uint32_t row : rows) {
    weights[row] = column.cells[row].number();
  }
  scale_weights(weights);
  return weights;
}

void remove_weightless_rows(const table::Column& column, model::Rows& rows, std::string_view data) {
  const auto error = [&](const std::string& cause) {
    return invalid_input(Diagnostic{
        .code = "invalid_option",
        .option = "sample_weight",
        .column = column.name,
        .message =
            fmt::format("column {} of {} {}", formats::in_quotes(column.name), data, cause)});
  };
  const std::size_t removed = std::erase_if(rows, [&](std::uint32_t row) {
    const table::Cell cell = column.cells[row];
    if (!cell.is_number() || cell.number() < 0) {
      throw error(fmt::format("has {} in row {}; weights must be non-negative numbers",
                              formats::in_quotes(column.format_cell(cell)),
                              row + 1));
    }
    return cell.number() == 0;
  });
  if (removed > 0 && rows.empty()) {
    throw error("has only zeros; some weights must be positive");
  }
}

RowWeights sample_weights(const table::Table& table,
                          const table::Schema& schema,
                          const model::Signature& signature,
                          const model::Rows& rows,
                          const TrainingOptions& options) {
  RowWeights weights;
  if (schema.weight) {
    weights.of_row = column_weights(table.columns[*schema.weight], rows);
  } else if (!options.class_weights.empty()) {
    weights.of_row.resize(table.rows());
    for (const std::uint32_t row : rows) {
      weights.of_row[row] = 1;
    }
  }
  if (!options.class_weights.empty()) {
    weights.of_class =
        apply_class_weights(table, signature, rows, options.class_weights, weights.of_row);
  }
  return weights;
}

void set_weight_column(table::Encoder& encoder, const table::Schema& schema) {
  table::Header header = encoder.header();
  header.weight = schema.weight ? schema.columns[*schema.weight].name : "";
  encoder = table::Encoder(std::move(header), encoder.columns(), encoder.is_compact());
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
  scale_weights(factors);
  return factors;
}

}  // namespace gradmill::pipeline
