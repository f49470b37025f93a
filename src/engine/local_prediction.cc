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

/// Puts the class and its probability that `likeliest` has for each row into `all`, which has the
/// probabilities of all classes.
void take_likeliest(const Predictions& likeliest,
                    const PredictionLayout& layout,
                    Predictions& all) {
  const PredictionsView said = likeliest.view({});
  for (std::size_t row = 0; row < likeliest.classes.size() / layout.class_bytes(); ++row) {
    const std::optional<RowPrediction> one = said.at(row);
    if (one && all.view(layout).at(row)) {
      likeliest.classes.copy(&all.classes[row * layout.class_bytes()],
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
  nodes_tell_likeliest_ = layout_of(network).output_bytes() == 0;
  network.tells_all = true;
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
  constexpr std::size_t kAtOnce = 1024;
  std::vector<Predictions> parts((rows.size() + kAtOnce - 1) / kAtOnce);
  ml::parallel_for(parts.size(), threads, [&](std::size_t n, int /*worker*/) {
    const ml::KeepSubnormals keep;
    const ml::Shard features = signature_.features(
        table, rows.subspan(n * kAtOnce, std::min(kAtOnce, rows.size() - n * kAtOnce)));
    ml::Predictor predictor(network_);
    parts[n] = gradmill::predict(predictor, raw_rows(features), layout_);
    if (nodes_tell_likeliest_) {
      take_likeliest(gradmill::predict(predictor, raw_rows(features), {}), layout_, parts[n]);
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
  const ml::Shard truth = signature_.truth(table, rows);
  Predictions said = predict(table, rows, threads);
  withhold(said, layout_, rows, incomplete);
  evaluation::Scores scores(signature_.labels, rows.size());
  for (std::size_t row = 0; row < rows.size(); ++row) {
    add_score(scores, truth, row, said.view(layout_).at(row));
  }
  return scores.metrics();
}

std::vector<double> LocalModel::misses(const table::Table& table,
                                       const Rows& rows,
                                       int threads) const {
  const ml::Shard truth = signature_.truth(table, rows);
  const Predictions said = predict(table, rows, threads);
  std::vector<double> all(rows.size(), std::numeric_limits<double>::infinity());
  for (std::size_t n = 0; n < rows.size(); ++n) {
    if (const std::optional<RowPrediction> answer = said.view(layout_).at(n)) {
      all[n] = 0;
      for (std::size_t k = 0; k < truth.amounts; ++k) {
        all[n] =
            std::max(all[n], std::abs(answer->amounts[k] - truth.targets[n * truth.amounts + k]));
      }
    }
  }
  return all;
}

void withhold(Predictions& predictions,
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
               const std::optional<RowPrediction>& said) {
  if (truth.amounts > 0 && said) {
    scores.add({&truth.targets[row * truth.amounts], truth.amounts}, said->amounts);
  } else if (said) {
    scores.add(truth.labels[row],
               said->index,
               std::vector<double>(said->probabilities.begin(), said->probabilities.end()));
  } else if (truth.amounts == 0) {
    scores.add(truth.labels[row], ml::kUnitsMax, {});
  }
}

void apply_threshold(Predictions& predictions,
                     const PredictionLayout& layout,
                     std::size_t label,
                     double least) {
  for (std::size_t row = 0; row < predictions.classes.size() / layout.class_bytes(); ++row) {
    if (std::optional<RowPrediction> said = predictions.view(layout).at(row)) {
      std::vector<float>& all = said->probabilities;
      all[label] =
          all[label] >= static_cast<float>(least) ? 2 : -1;  // Before all others, or behind them.
      const auto index =
          static_cast<std::uint16_t>(std::max_element(all.begin(), all.end()) - all.begin());
      std::memcpy(&predictions.classes[row * sizeof index], &index, sizeof index);
    }
  }
}

}  // namespace gradmill::engine
