#include "model/scoring.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <limits>
#include <vector>

namespace gradmill::model {

ml::Scores make_scores(const Signature& signature, std::uint64_t rows) {
  return {signature.labels, rows, !signature.encoder.header().target_classes.empty()};
}

Metrics measure(const Model& model,
                const table::Table& table,
                const PredictOptions& options,
                const Rows& incomplete) {
  const Rows rows = model.signature().labelled_rows(table);
  const ml::Shard truth = model.signature().ground_truth(table, rows);
  const Predictions predicted = model.predict(TableRows{&table, rows, incomplete}, options);
  ml::Scores scores = make_scores(model.signature(), rows.size());
  for (std::size_t row = 0; row < rows.size(); ++row) {
    add_score(scores, truth, row, predicted.view(model.layout()).at(row));
  }
  return scores.metrics();
}

std::vector<double> absolute_errors(const Model& model,
                                    const table::Table& table,
                                    const Rows& rows,
                                    const PredictOptions& options) {
  const ml::Shard truth = model.signature().ground_truth(table, rows);
  const Predictions predicted = model.predict(TableRows{&table, rows}, options);
  std::vector<double> all(rows.size(), std::numeric_limits<double>::infinity());
  for (std::size_t n = 0; n < rows.size(); ++n) {
    if (const std::optional<RowPrediction> prediction = predicted.view(model.layout()).at(n)) {
      all[n] = 0;
      for (std::size_t k = 0; k < truth.target_count; ++k) {
        all[n] = std::max(
            all[n], std::abs(prediction->values[k] - truth.targets[n * truth.target_count + k]));
      }
    }
  }
  return all;
}

void add_score(ml::Scores& scores,
               const ml::Shard& truth,
               std::size_t row,
               const std::optional<RowPrediction>& predicted) {
  if (truth.target_count > 0 && predicted) {
    scores.add({&truth.targets[row * truth.target_count], truth.target_count}, predicted->values);
  } else if (predicted) {
    scores.add(
        truth.labels[row],
        predicted->index,
        std::vector<double>(predicted->probabilities.begin(), predicted->probabilities.end()));
  } else if (truth.target_count == 0) {
    scores.add(truth.labels[row], ml::kUnitsMax, {});
  }
}

void apply_threshold(Predictions& predictions,
                     const PredictionLayout& layout,
                     std::size_t label,
                     double threshold) {
  for (std::size_t row = 0; row < predictions.classes.size() / layout.class_bytes(); ++row) {
    if (std::optional<RowPrediction> predicted = predictions.view(layout).at(row)) {
      std::vector<float>& all = predicted->probabilities;
      // Force the class to win or lose the argmax.
      all[label] = all[label] >= static_cast<float>(threshold) ? 2 : -1;
      const auto index =
          static_cast<std::uint16_t>(std::max_element(all.begin(), all.end()) - all.begin());
      std::memcpy(&predictions.classes[row * sizeof index], &index, sizeof index);
    }
  }
}

}  // namespace gradmill::model
