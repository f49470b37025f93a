#include "ml/metrics/scores.h"

#include <algorithm>
#include <cmath>
#include <cstddef>

#include "ml/numerics/exact_math.h"

namespace gradmill::ml {
namespace {

constexpr std::uint64_t kProbabilitiesKept = 1U << 20U;
constexpr std::uint64_t kExamplesKept = 1000;
constexpr std::size_t kExtremesPerEnd = 10;

/// Inserts an (actual, predicted) pair into `extremes` if its residual belongs at either end.
void keep_if_extreme(std::vector<std::pair<double, double>>& extremes,
                     std::pair<double, double> row) {
  const auto residual_of = [](std::pair<double, double> pair) { return pair.first - pair.second; };
  const double residual = residual_of(row);
  const bool is_full = extremes.size() == 2 * kExtremesPerEnd;
  if (!std::isfinite(residual) ||
      (is_full && residual >= residual_of(extremes[kExtremesPerEnd - 1]) &&
       residual <= residual_of(extremes[kExtremesPerEnd]))) {
    return;
  }
  extremes.insert(std::ranges::upper_bound(extremes, residual, {}, residual_of), row);
  if (is_full) {
    extremes.erase(extremes.begin() + kExtremesPerEnd);
  }
}

Metrics finite_metrics(Metrics metrics) {
  std::erase_if(metrics, [](const auto& metric) { return !std::isfinite(metric.second); });
  return metrics;
}

}  // namespace

Scores::Scores(std::vector<std::string> labels,
               std::uint64_t rows,
               bool is_multi_label,
               std::uint32_t positive_class)
    : labels_(std::move(labels)),
      is_multi_label_(is_multi_label),
      positive_class_(positive_class),
      sampled_every_(1 + rows * labels_.size() / kProbabilitiesKept),
      example_every_(1 + rows / kExamplesKept),
      classes_(labels_.size()),
      rankings_(labels_.size()) {}

void Scores::count(std::uint32_t label, std::uint32_t predicted, double weight) {
  ++rows_;
  weight_ += weight;
  count_prediction(classes_, label, predicted, weight);
}

void Scores::add(std::uint32_t label,
                 std::uint32_t predicted,
                 std::span<const double> probabilities,
                 double weight) {
  const bool is_known = label < classes_.size();
  count(label, predicted, weight);
  if (is_known && predicted < classes_.size()) {
    ++confusions_[{label, predicted}];
  }
  if (probabilities.empty()) {
    return;
  }
  const bool is_sampled = rows_with_probabilities_++ % sampled_every_ == 0;
  log_loss_.add(log_loss(is_known ? probabilities[label] : 0), weight);
  for (std::size_t k = 0; k < classes_.size(); ++k) {
    if (k == label) {
      rankings_[k].add_positive(static_cast<float>(probabilities[k]), static_cast<float>(weight));
    } else if (is_sampled) {
      rankings_[k].add_negative(static_cast<float>(probabilities[k]), static_cast<float>(weight));
    }
  }
}

void Scores::add(std::span<const double> targets,
                 std::span<const double> predicted,
                 double weight) {
  weight_ += weight;
  targets_.resize(targets.size());
  if (rows_++ % example_every_ == 0) {
    examples_.emplace_back(targets.front(), predicted.front());
  } else {
    keep_if_extreme(extremes_, {targets.front(), predicted.front()});
  }
  for (std::size_t k = 0; k < targets.size(); ++k) {
    TargetSums& sums = targets_[k];
    const long double target = targets[k];
    const long double from_mean = target - sums.mean;  // West, 1979.
    sums.mean += from_mean / (static_cast<long double>(weight_) / weight);
    sums.spread += weight * from_mean * (target - sums.mean);
    sums.squares += weight * (predicted[k] - target) * (predicted[k] - target);
    sums.absolute_errors += weight * std::abs(predicted[k] - target);
    // A sum that is not finite makes its metric undefined.
    sums.relative_errors += weight * std::abs(predicted[k] / targets[k] - 1);
    sums.log_squares +=
        targets[k] < 0 ? HUGE_VAL : weight * squared_log_error(targets[k], predicted[k]);
  }
  if (is_multi_label_) {
    add_labels(targets, predicted, weight);
  }
}

void Scores::add_labels(std::span<const double> targets,
                        std::span<const double> probabilities,
                        double weight) {
  std::uint64_t wrong = 0;
  for (std::size_t k = 0; k < targets.size(); ++k) {
    const bool is_positive = targets[k] > 0.5;
    wrong += is_positive == (probabilities[k] > 0.5) ? 0U : 1U;
    log_loss_.add(log_loss(is_positive ? probabilities[k] : 1 - probabilities[k]), weight);
  }
  wrong_labels_ += weight * static_cast<double>(wrong);
  exact_matches_ += wrong == 0 ? weight : 0;
}

ClassCurves Scores::curves(std::size_t positive) const {
  const RocAuc& roc = rankings_.at(positive);
  return class_curves(
      roc.positive_scores(), roc.negative_scores(), static_cast<double>(sampled_every_));
}

Metrics Scores::metrics() const {
  return rows_ == 0
             ? Metrics()
             : finite_metrics(classes_.empty() ? regression_metrics() : classification_metrics());
}

Metrics Scores::classification_metrics() const {
  Metrics all;
  double correct = 0;
  WeightedMean auc;
  WeightedMean precision;
  for (std::size_t k = 0; k < classes_.size(); ++k) {
    const ClassTotals& counts = classes_[k];
    correct += counts.correct;
    if (counts.rows + counts.predictions > 0 && classes_.size() <= kClassesNamed) {
      all[std::string(kF1Of) + labels_[k]] = counts.f1();
    }
    if (const std::optional<double> area = rankings_[k].value()) {
      auc.add(*area);
      if (classes_.size() != 2 || k == positive_class_) {
        precision.add(rankings_[k].average_precision(static_cast<double>(sampled_every_)).value());
      }
    }
  }
  const double rows = std::max(weight_, correct);  // The sums round differently.
  all["error"] = (rows - correct) / rows;
  all["accuracy"] = correct / rows;
  for (const char* const name : {"balanced_accuracy", "f1", "f1_macro", "mcc"}) {
    all[name] = class_score(name, classes_, positive_class_);
  }
  all["average_precision"] = precision.value();
  all["auc"] = auc.value();
  all["log_loss"] = log_loss_.value();
  return all;
}

Metrics Scores::regression_metrics() const {
  const auto count = weight_ * static_cast<long double>(targets_.size());
  long double squares = 0;
  long double absolute_errors = 0;
  WeightedMean r2;
  WeightedMean rmsle;
  WeightedMean mape;
  for (const TargetSums& sums : targets_) {
    squares += sums.squares;
    absolute_errors += sums.absolute_errors;
    r2.add(r2_score(sums.squares, sums.spread));
    rmsle.add(std::sqrt(sums.log_squares / weight_));
    mape.add(sums.relative_errors / weight_);
  }
  Metrics all = {{"rmse", static_cast<double>(std::sqrt(squares / count))},
                 {"mae", static_cast<double>(absolute_errors / count)},
                 {"r2", r2.value()}};
  if (is_multi_label_) {
    all["hamming_loss"] = wrong_labels_ / static_cast<double>(count);
    all["subset_accuracy"] = exact_matches_ / weight_;
    all["log_loss"] = log_loss_.value();
  } else {
    all["rmsle"] = rmsle.value();
    all["mape"] = mape.value();
  }
  return all;
}

double Scores::auc_null_standard_error() const {
  WeightedMean mean;
  for (const RocAuc& ranking : rankings_) {
    if (const std::optional<double> error = ranking.null_standard_error()) {
      mean.add(*error);
    }
  }
  return mean.value();
}

Metrics Scores::baseline(std::span<const double> means) const {
  const double rows = weight_;
  if (!targets_.empty()) {
    long double spread = 0;
    for (std::size_t k = 0; k < targets_.size(); ++k) {
      const TargetSums& sums = targets_[k];
      const long double bias = k < means.size() ? sums.mean - means[k] : 0.0L;
      spread += (sums.spread + rows * bias * bias) / static_cast<long double>(targets_.size());
    }
    return finite_metrics({{"rmse", static_cast<double>(std::sqrt(spread / rows))}, {"r2", 0}});
  }
  double majority = 0;
  double entropy = 0;
  double classes = 0;
  for (const ClassTotals& counts : classes_) {
    if (counts.rows > 0) {
      majority = std::max(majority, counts.rows / rows);
      entropy -= counts.rows / rows * exact_log(counts.rows / rows);
      ++classes;
    }
  }
  if (classes == 0) {
    return {};
  }
  const bool is_binary = classes_.size() == 2;
  const double prevalence = is_binary ? classes_[positive_class_].rows / rows : 1 / classes;
  const double f1_macro = 2 * majority / (1 + majority) / classes;
  return {{"error", 1 - majority},
          {"accuracy", majority},
          {"balanced_accuracy", 1 / classes},
          {"f1", is_binary ? 2 * prevalence / (1 + prevalence) : f1_macro},  // Always positive.
          {"f1_macro", f1_macro},
          {"mcc", 0},
          {"average_precision", prevalence},
          {"auc", 0.5},
          {"log_loss", entropy}};
}

}  // namespace gradmill::ml
