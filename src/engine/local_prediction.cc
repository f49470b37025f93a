#include "engine/local_prediction.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <limits>
#include <utility>
#include <vector>

#include "ml/parallel.h"

namespace gradmill::engine {
namespace {

/// Overwrites each row's top class and its probability in `all` with those from `top_class`.
void copy_top_class(const Predictions& top_class,
                    const PredictionLayout& layout,
                    Predictions& all) {
  const PredictionsView predicted = top_class.view({});
  for (std::size_t row = 0; row < top_class.classes.size() / layout.class_bytes(); ++row) {
    const std::optional<RowPrediction> one = predicted.at(row);
    if (one && all.view(layout).at(row)) {
      top_class.classes.copy(&all.classes[row * layout.class_bytes()],
                             layout.class_bytes(),
                             row * layout.class_bytes());
      std::memcpy(&all.values[row * layout.value_bytes() + one->index * sizeof(float)],
                  &one->probability,
                  sizeof(float));
    }
  }
}

}  // namespace

LocalModel::LocalModel(formats::ModelFile file, const std::string& name)
    : signature_(Signature::of(file, name)) {
  ml::Network network = formats::network_of(std::move(file));
  nodes_return_top_class_only_ = layout_of(network).output_bytes() == 0;
  network.returns_all_probabilities = true;
  const std::vector<double>& deviations = network.standardization.deviation;
  for (std::size_t n = network.topology.features(); n < deviations.size(); ++n) {
    deviation_ = std::max(deviation_, deviations[n]);
  }
  layout_ = layout_of(network);
  network_ = std::make_shared<const ml::PreparedNetwork>(std::move(network));
}

Predictions LocalModel::predict(const table::Table& table,
                                std::span<const std::uint32_t> rows,
                                int threads) const {
  constexpr std::size_t kChunkRows = 1024;
  std::vector<Predictions> parts((rows.size() + kChunkRows - 1) / kChunkRows);
  ml::coarse_parallel_for(parts.size(), threads, [&](std::size_t n, int /*worker*/) {
    const ml::Shard features = signature_.features(
        table, rows.subspan(n * kChunkRows, std::min(kChunkRows, rows.size() - n * kChunkRows)));
    ml::Predictor predictor(network_);
    parts[n] = gradmill::predict(predictor, raw_rows(features), layout_);
    if (nodes_return_top_class_only_) {
      copy_top_class(gradmill::predict(predictor, raw_rows(features), {}), layout_, parts[n]);
    }
  });
  Predictions all;
  for (const Predictions& part : parts) {
    all.classes += part.classes;
    all.values += part.values;
  }
  return all;
}

Metrics LocalModel::measure(const table::Table& table, int threads, const Rows& incomplete) const {
  const Rows rows = signature_.labelled_rows(table);
  const ml::Shard truth = signature_.ground_truth(table, rows);
  Predictions predicted = predict(table, rows, threads);
  invalidate_incomplete_rows(predicted, layout_, rows, incomplete);
  evaluation::Scores scores(signature_.labels, rows.size());
  for (std::size_t row = 0; row < rows.size(); ++row) {
    add_score(scores, truth, row, predicted.view(layout_).at(row));
  }
  return scores.metrics();
}

std::vector<double> LocalModel::absolute_errors(const table::Table& table,
                                                const Rows& rows,
                                                int threads) const {
  const ml::Shard truth = signature_.ground_truth(table, rows);
  const Predictions predicted = predict(table, rows, threads);
  std::vector<double> all(rows.size(), std::numeric_limits<double>::infinity());
  for (std::size_t n = 0; n < rows.size(); ++n) {
    if (const std::optional<RowPrediction> prediction = predicted.view(layout_).at(n)) {
      all[n] = 0;
      for (std::size_t k = 0; k < truth.target_count; ++k) {
        all[n] = std::max(
            all[n], std::abs(prediction->amounts[k] - truth.targets[n * truth.target_count + k]));
      }
    }
  }
  return all;
}

void invalidate_incomplete_rows(Predictions& predictions,
                                const PredictionLayout& layout,
                                const Rows& rows,
                                const Rows& incomplete) {
  for (std::size_t n = 0; n < rows.size(); ++n) {
    if (std::binary_search(incomplete.begin(), incomplete.end(), rows[n])) {
      mark_incomplete(predictions, layout, n);
    }
  }
}

void add_score(evaluation::Scores& scores,
               const ml::Shard& truth,
               std::size_t row,
               const std::optional<RowPrediction>& predicted) {
  if (truth.target_count > 0 && predicted) {
    scores.add({&truth.targets[row * truth.target_count], truth.target_count}, predicted->amounts);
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

}  // namespace gradmill::engine
