#include "pipeline/predict/evaluation.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "model/scoring.h"
#include "pipeline/plan/sample_weights.h"
#include "table/encode/input_cells.h"

namespace gradmill::pipeline {
namespace {

/// `unknown` describes the rows with unknown labels, or is empty.
void add_label_warnings(GroundTruth& truth,
                        std::size_t rows,
                        const std::string& unknown,
                        const std::string& model) {
  if (truth.rows.size() < rows) {
    truth.warnings.push_back(Diagnostic{
        .code = "missing_labels",
        .message = fmt::format("rows without a label: {} of {}; they are excluded from the metrics",
                               rows - truth.rows.size(),
                               rows)});
  }
  if (!unknown.empty()) {
    truth.warnings.push_back({.code = "unknown_labels",
                              .message = "rows with a label unknown to " + model + ": " + unknown});
  }
}

}  // namespace

GroundTruth ground_truth(const PredictionInput& input,
                         const model::Signature& signature,
                         const std::string& model) {
  if (!input.is_table() || has_known_labels(input.items, signature.labels)) {
    return ground_truth(input.items, signature.labels, model);
  }
  GroundTruth truth;
  truth.rows = signature.labelled_rows(input.table);
  truth.values = signature.ground_truth(input.table, truth.rows);
  add_label_warnings(truth, input.rows(), signature.unknown_labels(input.table, truth.rows), model);
  return truth;
}

GroundTruth ground_truth(std::span<const Item> items,
                         const std::vector<std::string>& labels,
                         const std::string& model) {
  if (labels.empty()) {
    throw invalid_input(model +
                        " is not a classifier, so the labels of its input cannot be scored");
  }
  GroundTruth truth;
  model::Rows unknown;
  for (std::uint32_t row = 0; row < items.size(); ++row) {
    if (!items[row].label.empty()) {
      truth.rows.push_back(row);
      if (truth.values.labels.emplace_back(item_label(items[row], labels)) >= labels.size()) {
        unknown.push_back(row);
      }
    }
  }
  if (unknown.size() == truth.rows.size()) {
    throw invalid_input(Diagnostic{
        .code = "unknown_labels",
        .message = "no input is labelled with a class of " + model,
        .remedy = {.option = "label",
                   .advice = "put images in a folder per class, or choose a column with {}"}});
  }
  const std::string example =
      unknown.empty() ? ""
                      : fmt::format("{} of {}, e.g. row {} with {}; they count as errors",
                                    unknown.size(),
                                    truth.rows.size(),
                                    unknown.front() + 1,
                                    formats::in_quotes(items[unknown.front()].label));
  add_label_warnings(truth, items.size(), example, model);
  return truth;
}

std::vector<float> evaluation_weights(const table::Table& table,
                                      const model::Signature& signature,
                                      const std::string& name) {
  const table::Header& header = signature.encoder.header();
  const std::string& weight = name.empty() ? header.weight : name;
  const auto found = std::ranges::find(table.columns, weight, &table::Column::name);
  if (weight.empty() || found == table.columns.end()) {
    return {};
  }
  table::Column column = *found;
  table::read_numbers(column, header, table::CellOrigin::of(table));
  model::Rows rows = signature.labelled_rows(table);
  remove_weightless_rows(column, rows, "the labelled data");
  if (rows.empty()) {
    return {};
  }
  double largest = 0;
  for (const std::uint32_t row : rows) {
    largest = std::max(largest, column.cells[row].number());
  }
  std::vector<float> weights(table.rows());
  for (const std::uint32_t row : rows) {
    weights[row] = stored_weight(column.cells[row].number() / largest);
  }
  return weights;
}

Diagnostic unweighted_warning(const std::string& column) {
  return {.code = "unweighted_validation",
          .column = column,
          .message = "the data has no sample weights in column " + formats::in_quotes(column) +
                     ", so the metrics are unweighted"};
}

void score_predictions(ml::Scores& scores,
                       const GroundTruth& truth,
                       std::size_t first_row,
                       const PredictionsView& predictions) {
  const model::Rows& rows = truth.rows;
  auto n = static_cast<std::size_t>(std::ranges::lower_bound(rows, first_row) - rows.begin());
  for (; n < rows.size() && rows[n] - first_row < predictions.rows(); ++n) {
    const std::optional<RowPrediction> prediction = predictions.at(rows[n] - first_row);
    if (const double weight = truth.weights.empty() ? 1 : truth.weights[rows[n]];
        weight > 0 && prediction) {
      model::add_score(scores, truth.values, n, prediction, weight);
    }
  }
}

Metrics evaluate(const model::Model& model,
                 const PredictionInput& input,
                 std::vector<float> weights,
                 const model::PredictOptions& options) {
  GroundTruth truth = ground_truth(input, model.signature());
  truth.weights = std::move(weights);
  ml::Scores scores = model::make_scores(model.signature(), truth.rows.size());
  const Predictions predictions = predict_range(model, input, 0, input.rows(), options);
  score_predictions(scores, truth, 0, predictions.view(model.layout()));
  return scores.metrics();
}

}  // namespace gradmill::pipeline
