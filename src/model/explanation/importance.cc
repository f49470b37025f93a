#include "model/explanation/importance.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "ml/threads/parallel.h"
#include "model/explanation/row_mixer.h"
#include "model/explanation/sampling.h"
#include "model/scoring.h"

namespace gradmill::model {
namespace {

/// Defaults to the log loss, which unlike the error rate responds to every change of a probability.
const Metric& importance_metric(const Signature& signature, const std::string& name) {
  const bool has_classes = !signature.labels.empty();
  const bool is_multi_label = !signature.encoder.header().target_classes.empty();
  if ((has_classes || is_multi_label) && (name.empty() || name == "log_loss")) {
    return metric_by_name("log_loss", ml::Objective::kCrossEntropy);
  }
  return metric_by_name(name,
                        has_classes ? ml::Objective::kCrossEntropy : ml::Objective::kSquaredError);
}

double score_sample(const Signature& signature,
                    const Metric& metric,
                    const ml::Shard& truth,
                    const RowPredictions& predictions) {
  ml::Scores scores = make_scores(signature, predictions.size());
  for (std::size_t row = 0; row < predictions.size(); ++row) {
    add_score(scores, truth, row, predictions[row]);
  }
  const std::optional<double> value = value_of(metric, scores.metrics());
  if (!value) {
    throw invalid_input(
        fmt::format("{} is undefined on a sample of {} rows; use more rows or another metric",
                    metric.name,
                    predictions.size()));
  }
  return *value;
}

/// Returns the predictions for `rows` when `column` takes its values from `donors`. Only the rows
/// whose value changes are predicted again; the others keep their entry of `predictions`.
RowPredictions predict_shuffled(const RowMixer& mixer,
                                std::size_t column,
                                const Rows& rows,
                                const Rows& donors,
                                RowPredictions predictions) {
  const table::Cells& cells = mixer.columns()[column]->cells;
  Rows changed = rows_from(0, rows.size());
  std::erase_if(changed, [&](std::uint32_t n) { return cells[rows[n]] == cells[donors[n]]; });
  RowPredictions updated = mixer.predict(changed.size(), [&](std::size_t n, std::size_t k) {
    return (k == column ? donors : rows)[changed[n]];
  });
  for (std::size_t n = 0; n < changed.size(); ++n) {
    predictions[changed[n]] = std::move(updated[n]);
  }
  return predictions;
}

}  // namespace

ImportanceResult permutation_importance(const Model& model,
                                        const table::Table& table,
                                        const Rows& incomplete,
                                        const ImportanceOptions& options,
                                        const PredictOptions& run) {
  check_sampling(options.repeats, options.sample_rows);
  const Signature& signature = model.signature();
  const Metric& metric = importance_metric(signature, options.metric);
  const Rows usable = rows_except(signature.labelled_rows(table), incomplete);
  if (usable.size() < 2) {
    throw invalid_input(
        fmt::format("permutation importance needs at least 2 labelled rows, but the table has {}",
                    usable.size()));
  }

  const RowMixer mixer(model, table, run.stop);
  ml::SplitMix64 random(options.seed);
  RepeatedEstimate baseline;
  std::vector<RepeatedEstimate> losses(mixer.columns().size());
  for (std::size_t repeat = 0; repeat < options.repeats; ++repeat) {
    const Rows rows = random_sample(usable, options.sample_rows, random);
    const Rows donors = random_sample(rows, rows.size(), random);
    const ml::Shard truth = signature.ground_truth(table, rows);
    const RowPredictions original =
        mixer.predict(rows.size(), [&](std::size_t n, std::size_t /*column*/) { return rows[n]; });
    const double before = score_sample(signature, metric, truth, original);
    baseline.add(before);
    ml::coarse_parallel_for(losses.size(), run.threads, [&](std::size_t column, int /*worker*/) {
      const RowPredictions shuffled = predict_shuffled(mixer, column, rows, donors, original);
      const double after = score_sample(signature, metric, truth, shuffled);
      losses[column].add(metric.cost(after) - metric.cost(before));
    });
  }

  ImportanceResult result{.metric = std::string(metric.name),
                          .baseline = baseline.mean(),
                          .rows = std::min(usable.size(), options.sample_rows)};
  for (std::size_t k = 0; k < losses.size(); ++k) {
    result.columns.push_back(
        {mixer.columns()[k]->name, losses[k].mean(), losses[k].standard_deviation()});
  }
  std::ranges::stable_sort(result.columns, std::greater(), &ColumnImportance::mean);
  return result;
}

}  // namespace gradmill::model
