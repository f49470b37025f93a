#include "pipeline/evaluate/report.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/formats/natural_order.h"
#include "base/json_text.h"
#include "base/stop.h"
#include "ml/threads/parallel.h"
#include "model/evaluation/plots.h"
#include "model/evaluation/shareable_warning.h"
#include "pipeline/evaluate/bootstrap.h"

namespace gradmill::pipeline {
namespace {

using ReportJson = nlohmann::ordered_json;

/// The outputs that the bootstrap scores per model: a few seconds' work. Groups get as many again.
constexpr std::size_t kBootstrapOutputsMax = 40'000'000;
/// With more classes, resampling the metrics of probabilities would take too long.
constexpr std::size_t kResampledClassesMax = 100;

/// One model's predictions, in the classes of the comparison.
class ModelScorer {
 public:
  ModelScorer(const Comparison& comparison, const ComparedModel& compared)
      : all_(comparison), own_(compared), view_(compared.predictions.view(compared.layout)) {}

  /// Returns the predicted class of each of `rows` if only that is resampled, or else nothing.
  [[nodiscard]] std::vector<std::uint32_t> resampled_classes(const model::Rows& rows) const {
    std::vector<std::uint32_t> classes;
    for (std::size_t n = 0; n < rows.size() && all_.labels.size() > kResampledClassesMax; ++n) {
      classes.push_back(own_.classes[view_.at(rows[n]).value().index]);
    }
    return classes;
  }

  [[nodiscard]] ml::Scores scores(const model::Rows& rows) const {
    ml::Scores scores = empty_scores(rows.size());
    std::vector<double> probabilities(all_.labels.size());
    for (const std::uint32_t row : rows) {
      add(scores, row, 1, probabilities);
    }
    return scores;
  }

  /// `drawn` has indices into `rows` with their multiplicities. See resampled_classes().
  [[nodiscard]] ml::Scores resampled_scores(
      const model::Rows& rows,
      std::span<const std::uint32_t> classes,
      std::span<const std::pair<std::uint32_t, std::uint32_t>> drawn) const {
    ml::Scores scores = empty_scores(drawn.size());
    std::vector<double> probabilities(all_.labels.size());
    for (const auto& [index, count] : drawn) {
      const std::uint32_t row = rows[index];
      if (classes.empty()) {
        add(scores, row, count, probabilities);
      } else {
        scores.count(
            static_cast<std::uint32_t>(all_.truth[row]), classes[index], count * weight(row));
      }
    }
    return scores;
  }

  /// Returns the fields of a ModelEvaluation that describe classes, targets and plots.
  [[nodiscard]] ReportJson details(const model::Rows& rows,
                                   const ml::Scores& scores,
                                   bool has_plots) const {
    ReportJson result = {{"classes", ReportJson::array()},
                         {"confusion", nullptr},
                         {"residuals", ReportJson::array()},
                         {"curves", ReportJson::array()},
                         {"residual_sample", nullptr}};
    if (!all_.labels.empty()) {
      add_class_details(scores, all_.labels, 0, has_plots, result);
      result["confusion"] = {{"classes", all_.labels.size()}, {"counts", ReportJson::array()}};
      for (const auto& [cell, count] : scores.confusions()) {
        result["confusion"]["counts"].push_back(
            {{"label", cell.first}, {"predicted", cell.second}, {"rows", count}});
      }
    } else if (has_plots && !all_.is_multi_label) {
      result["residual_sample"] = evaluation::residuals_json(evaluation::plots_of(scores, 0));
    }
    for (std::size_t k = 0; k < all_.targets.size(); ++k) {
      if (all_.is_multi_label) {
        const bool is_plotted = has_plots && k < evaluation::kPlottedClassesMax;
        add_class_details(label_scores(rows, k), {"", all_.targets[k]}, 1, is_plotted, result);
      } else {
        result["residuals"].push_back(residual_statistics(rows, k));
      }
    }
    return result;
  }

 private:
  [[nodiscard]] double weight(std::uint32_t row) const {
    return all_.weights.empty() ? 1 : all_.weights[row];
  }
  [[nodiscard]] std::span<const double> targets(std::uint32_t row) const {
    return std::span(all_.truth).subspan(row * all_.targets.size(), all_.targets.size());
  }

  [[nodiscard]] ml::Scores empty_scores(std::size_t rows) const {
    // Announcing no rows keeps a classifier's areas exact, because nothing is then subsampled.
    return {all_.labels, all_.labels.empty() ? rows : 0, all_.is_multi_label, all_.positive_class};
  }

  /// `probabilities` is a buffer for all classes.
  void add(ml::Scores& scores,
           std::uint32_t row,
           double count,
           std::vector<double>& probabilities) const {
    const RowPrediction predicted = view_.at(row).value();
    if (all_.labels.empty()) {
      scores.add(targets(row), predicted.values, count * weight(row));
      return;
    }
    std::ranges::fill(probabilities, 0);
    for (std::size_t k = 0; k < predicted.probabilities.size(); ++k) {
      probabilities[own_.classes[k]] += predicted.probabilities[k];
    }
    scores.add(static_cast<std::uint32_t>(all_.truth[row]),
               own_.classes[predicted.index],
               probabilities,
               count * weight(row));
  }

  /// Scores one target of a multi-label task as a binary classification.
  [[nodiscard]] ml::Scores label_scores(const model::Rows& rows, std::size_t target) const {
    ml::Scores scores({"0", "1"}, 0);
    for (const std::uint32_t row : rows) {
      const double probability = view_.at(row).value().values[target];
      scores.add(targets(row)[target] > 0.5 ? 1 : 0,
                 probability > 0.5 ? 1 : 0,
                 std::array{1 - probability, probability},
                 weight(row));
    }
    return scores;
  }

  /// Describes the classes from `first` on, unless they neither occur nor are predicted.
  static void add_class_details(const ml::Scores& scores,
                                const std::vector<std::string>& labels,
                                std::size_t first,
                                bool has_plots,
                                ReportJson& result) {
    std::vector<ml::ClassTotals> counts(labels.size());
    for (const auto& [cell, rows] : scores.confusions()) {
      ml::count_prediction(counts, cell.first, cell.second, static_cast<double>(rows));
    }
    const evaluation::Plots plots = evaluation::plots_of(scores, has_plots ? labels.size() : 0);
    for (std::size_t k = first; k < labels.size(); ++k) {
      const ml::ClassTotals& own = scores.class_totals()[k];
      const auto share = [&](double total) {
        return total > 0 ? ReportJson(own.correct / total) : ReportJson();
      };
      if (own.rows + own.predictions > 0) {
        result["classes"].push_back(
            {{"label", labels[k]},
             {"rows", std::llround(counts[k].rows)},
             {"precision", share(own.predictions)},
             {"recall", share(own.rows)},
             {"f1", own.f1()},
             {"false_positives", std::llround(counts[k].predictions - counts[k].correct)},
             {"false_negatives", std::llround(counts[k].rows - counts[k].correct)}});
      }
      if (plots.curves.contains(k)) {
        result["curves"].push_back(evaluation::curves_json(plots, k, labels[k]));
      }
    }
  }

  [[nodiscard]] ReportJson residual_statistics(const model::Rows& rows, std::size_t target) const {
    std::vector<std::pair<double, double>> residuals;  // With their weights.
    ml::WeightedMean mean;
    for (const std::uint32_t row : rows) {
      residuals.emplace_back(targets(row)[target] - view_.at(row).value().values[target],
                             weight(row));
      mean.add(residuals.back().first, weight(row));
    }
    std::ranges::sort(residuals);
    long double squares = 0;
    double total = 0;
    for (auto& [residual, cumulative] : residuals) {
      const long double deviation = residual - mean.value();
      squares += cumulative * deviation * deviation;
      cumulative = total += cumulative;
    }
    const auto quantile = [&](double share) {
      return std::ranges::lower_bound(
                 residuals, share * total, {}, &std::pair<double, double>::second)
          ->first;
    };
    return {{"target", all_.targets[target]},
            {"mean", mean.value()},
            {"sd", static_cast<double>(std::sqrt(squares / total))},
            {"minimum", residuals.front().first},
            {"p5", quantile(0.05)},
            {"median", quantile(0.5)},
            {"p95", quantile(0.95)},
            {"maximum", residuals.back().first}};
  }

  const Comparison& all_;
  const ComparedModel& own_;
  PredictionsView view_;
};

Metrics overall_metrics(const ml::Scores& scores) {
  Metrics metrics = scores.metrics();
  std::erase_if(metrics, [](const auto& metric) { return metric.first.starts_with(kF1Of); });
  return metrics;
}

/// Metrics on each resample, and finally on all rows.
using MetricSamples = std::vector<Metrics>;

MetricSamples paired_differences(const MetricSamples& samples, const MetricSamples& reference) {
  MetricSamples differences(samples.size());
  for (std::size_t n = 0; n < samples.size(); ++n) {
    for (const auto& [name, value] : samples[n]) {
      if (const auto other = reference[n].find(name); other != reference[n].end()) {
        differences[n][name] = value - other->second;
      }
    }
  }
  return differences;
}

ReportJson estimates_json(const MetricSamples& samples, const Bootstrap& bootstrap) {
  ReportJson estimates = ReportJson::object();
  for (const auto& [name, value] : samples.back()) {
    std::vector<double> replicates;
    for (const Metrics& sample : std::span(samples).first(bootstrap.resamples())) {
      if (sample.contains(name)) {
        replicates.push_back(sample.at(name));
      }
    }
    const auto bounds = bootstrap.interval(value, std::move(replicates));
    estimates[name] = {{"value", value},
                       {"lower", bounds ? ReportJson(bounds->first) : ReportJson()},
                       {"upper", bounds ? ReportJson(bounds->second) : ReportJson()}};
  }
  return estimates;
}

/// Returns a ModelEvaluation of each model on `rows`.
ReportJson evaluated_models(const Comparison& comparison,
                            const model::Rows& rows,
                            const Bootstrap& bootstrap,
                            bool has_plots,
                            const model::PredictOptions& run) {
  ReportJson models = ReportJson::array();
  MetricSamples reference;
  for (const ComparedModel& compared : comparison.models) {
    const ModelScorer scorer(comparison, compared);
    const std::vector<std::uint32_t> classes = scorer.resampled_classes(rows);
    MetricSamples samples(bootstrap.resamples());
    ml::coarse_parallel_for(samples.size(), run.threads, [&](std::size_t n, int /*worker*/) {
      throw_if_stopped(run.stop);
      samples[n] = overall_metrics(scorer.resampled_scores(rows, classes, bootstrap.draw(n)));
    });
    const ml::Scores scores = scorer.scores(rows);
    samples.push_back(overall_metrics(scores));
    models.push_back(
        {{"model", compared.name},
         {"threshold", compared.threshold ? ReportJson(*compared.threshold) : ReportJson()},
         {"metrics", estimates_json(samples, bootstrap)},
         {"difference",
          reference.empty() ? ReportJson::object()
                            : estimates_json(paired_differences(samples, reference), bootstrap)}});
    models.back().update(scorer.details(rows, scores, has_plots));
    models.back()["training"] = has_plots ? parse_ordered_json(compared.training) : ReportJson();
    if (reference.empty()) {
      reference = std::move(samples);
    }
  }
  return models;
}

}  // namespace

Metrics compared_metrics(const Comparison& comparison, const ComparedModel& compared) {
  return overall_metrics(ModelScorer(comparison, compared).scores(comparison.rows));
}

ReportJson evaluation_report(const Comparison& comparison,
                             const std::string& data,
                             const EvaluationOptions& options,
                             const model::PredictOptions& run) {
  const std::vector<std::string>& labels = comparison.labels;
  const std::size_t row_cost =
      (labels.size() <= kResampledClassesMax ? labels.size() : 4) + 2 * comparison.targets.size();
  const auto bootstrap_of = [&](const model::Rows& rows) {
    const std::size_t draws =
        kBootstrapOutputsMax / row_cost * rows.size() / comparison.rows.size();
    std::vector<std::uint64_t> subjects;
    for (std::size_t n = 0; n < rows.size() && !comparison.subjects.empty(); ++n) {
      subjects.push_back(comparison.subjects[rows[n]]);
    }
    return Bootstrap(rows.size(), options.resamples, draws, options.seed, subjects);
  };
  const Bootstrap bootstrap = bootstrap_of(comparison.rows);
  ReportJson report = {
      {"data", data},
      {"task",
       comparison.is_multi_label ? "multi_label"
       : labels.empty()          ? "regression"
                                 : "classification"},
      {"rows", comparison.rows.size()},
      {"weighted", !comparison.weights.empty()},
      {"labels", labels},
      {"positive_class",
       labels.size() == 2 ? ReportJson(labels[comparison.positive_class]) : ReportJson()},
      {"confidence", kBootstrapConfidence},
      {"resamples", bootstrap.resamples()},
      {"resample_rows", bootstrap.resample_rows()},
      {"resampled_by", comparison.subject_column},
      {"baseline",
       ModelScorer(comparison, comparison.models.front()).scores(comparison.rows).baseline()},
      {"models", evaluated_models(comparison, comparison.rows, bootstrap, true, run)},
      {"by", options.by},
      {"groups", ReportJson::array()},
      {"warnings", ReportJson::array()}};
  std::vector<std::string> groups;
  groups.reserve(comparison.groups.size());
  for (const auto& group : comparison.groups) {
    groups.push_back(group.first);
  }
  std::ranges::sort(groups, formats::natural_less);
  for (const std::string& group : groups) {
    const model::Rows& rows = comparison.groups.at(group);
    report["groups"].push_back(
        {{"group", group},
         {"rows", rows.size()},
         {"models", evaluated_models(comparison, rows, bootstrap_of(rows), false, run)}});
  }
  for (const Diagnostic& warning : comparison.warnings) {
    // The remedies are options of the command line, which prints them itself.
    report["warnings"].push_back({{"code", warning.code},
                                  {"option", warning.option},
                                  {"column", warning.column},
                                  {"message", evaluation::shareable_warning(warning).message},
                                  {"remedy", nullptr}});
  }
  return report;
}

std::string report_text(const ReportJson& report) {
  return report.dump(-1, ' ', false, ReportJson::error_handler_t::replace);
}

}  // namespace gradmill::pipeline
