#include "model/explanation/importance.h"

#include <algorithm>
#include <functional>
#include <type_traits>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/stop.h"
#include "ml/inference/predictor.h"
#include "ml/threads/parallel.h"
#include "model/explanation/row_mixer.h"
#include "model/explanation/sampling.h"
#include "model/formats/shard_blob.h"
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

/// Returns the log loss or RMSE of `sample` when a half-open range of the `features` of each row
/// are those of its donor. The result is NaN after an overflow.
double shuffled_loss(ml::Predictor& predictor,
                     const ml::Problem& problem,
                     const table::Encoder& encoder,
                     const ml::Shard& sample,
                     const Rows& donors,
                     std::pair<std::size_t, std::size_t> features) {
  const auto [first, end] = features;
  const std::size_t width = problem.outputs;
  std::vector<double> outputs(sample.rows * width);
  std::visit(
      [&](const auto& values) {
        auto mixed = values;
        for (std::size_t row = 0; row < sample.rows; ++row) {
          std::copy_n(values.data() + std::size_t{donors[row]} * sample.features + first,
                      end - first,
                      mixed.data() + row * sample.features + first);
        }
        if constexpr (std::is_same_v<decltype(mixed), std::vector<float>>) {
          encoder.update_derived(mixed);
        }
        predictor.predict_outputs({sample.rows, sample.features, mixed.data()}, outputs.data());
      },
      sample.values);
  ml::WeightedMean loss;
  for (std::size_t n = 0; n < outputs.size(); ++n) {
    const double weight = sample.weights.empty() ? 1 : sample.weights[n / width];
    if (std::isnan(outputs[n])) {
      return outputs[n];
    }
    if (sample.target_count > 0) {
      const double error = std::abs(sample.targets[n] - outputs[n]);
      loss.add(problem.is_multi_label ? ml::log_loss(1 - error) : error * error, weight);
    } else if (sample.labels[n / width] == n % width) {
      loss.add(ml::log_loss(outputs[n]), weight);
    }
  }
  return sample.target_count > 0 && !problem.is_multi_label ? std::sqrt(loss.value())
                                                            : loss.value();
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

std::optional<ImportanceResult> sampled_importance(const formats::ModelFile& file,
                                                   std::string_view shard,
                                                   const std::stop_token& stop) try {
  constexpr std::uint32_t kRepeats = 3;  // Each has rows of its own.
  constexpr std::uint32_t kCellsPerRepeat = 6000;
  constexpr std::uint32_t kShuffledColumnsMax = 200;
  const Signature signature = Signature::of(file, "the model");
  const auto columns = static_cast<std::uint32_t>(signature.encoder.columns().size());
  const formats::ShardView view = formats::view_shard(shard);
  if (columns == 0 || columns > kShuffledColumnsMax || view.rows < 2 * kRepeats) {
    return std::nullopt;
  }
  const std::uint32_t rows =
      std::min(view.rows / kRepeats, std::clamp(kCellsPerRepeat / columns, 32U, 300U));
  std::vector<std::size_t> offsets = signature.encoder.offsets();
  offsets.push_back(signature.encoder.derived().empty() ? view.features
                                                        : signature.encoder.derived_offset());
  ml::Predictor predictor(file.problem, file.members, file.crosses);
  ml::SplitMix64 random(1);
  std::vector<RepeatedEstimate> losses(columns);
  for (std::uint32_t repeat = 0; repeat < kRepeats; ++repeat) {
    const ml::Shard sample = formats::decode_rows(view, repeat, rows, view.rows / rows);
    const Rows donors = random_sample(rows_from(0, rows), rows, random);
    const auto loss = [&](std::size_t first, std::size_t end) {
      return shuffled_loss(
          predictor, file.problem, signature.encoder, sample, donors, {first, end});
    };
    const double before = loss(0, 0);
    for (std::size_t k = 0; k < columns; ++k) {
      throw_if_stopped(stop);
      losses[k].add(loss(offsets[k], offsets[k + 1]) - before);
    }
  }
  ImportanceResult result{.metric = std::string(importance_metric(signature, "").name),
                          .rows = std::size_t{kRepeats} * rows};
  for (std::size_t k = 0; k < columns; ++k) {
    if (!std::isfinite(losses[k].standard_deviation())) {
      return std::nullopt;
    }
    result.columns.push_back(
        {signature.encoder.columns()[k].name, losses[k].mean(), losses[k].standard_deviation()});
  }
  std::ranges::stable_sort(result.columns, std::greater(), &ColumnImportance::mean);
  return result;
} catch (const Error& error) {
  if (error.code() != ErrorCode::kInvalidInput) {
    throw;
  }
  return std::nullopt;  // A job's encoder comes from its client, and training never reads it.
}

}  // namespace gradmill::model
