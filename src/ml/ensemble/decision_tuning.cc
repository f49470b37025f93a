#include "ml/ensemble/decision_tuning.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "ml/metrics/class_totals.h"
#include "ml/numerics/exact_math.h"

namespace gradmill::ml {
namespace {

/// Returns the factors that are tried: those of the offsets from -10 to 10, in steps of 0.05.
std::vector<double> factor_grid() {
  std::vector<double> grid;
  for (int step = -200; step <= 200; ++step) {
    grid.push_back(exact_exp(0.05 * step));
  }
  return grid;
}

/// Returns the position of the maximum under a triangular kernel. Ties go towards the middle,
/// which is also the result unless the maximum exceeds it by `margin`.
std::size_t smoothed_peak(std::span<const double> scores, double margin) {
  constexpr std::size_t kRadius = 6;
  const auto smoothed = [&](std::size_t at) {
    double sum = kRadius * scores[at];
    for (std::size_t n = 1; n < kRadius; ++n) {
      sum += static_cast<double>(kRadius - n) * (scores[at - n] + scores[at + n]);
    }
    return sum / (kRadius * kRadius);
  };
  const std::size_t middle = scores.size() / 2;
  std::size_t best = middle;
  for (std::size_t distance = 1; distance + kRadius <= middle; ++distance) {
    for (const std::size_t at : {middle - distance, middle + distance}) {
      best = smoothed(at) > smoothed(best) ? at : best;
    }
  }
  return smoothed(best) > smoothed(middle) + margin ? best : middle;
}

/// Returns the inverse priors, with which calibrated probabilities maximise balanced accuracy.
std::vector<double> inverse_priors(const HeldOut& rows, std::size_t classes) {
  constexpr double kFactorMax = 1e12;
  std::vector<double> factors(classes);
  for (std::size_t row = 0; row < rows.truth.size(); ++row) {
    if (const auto label = static_cast<std::size_t>(rows.truth[row]); label < classes) {
      factors[label] += rows.weight(row);
    }
  }
  const double largest = std::ranges::max(factors);
  for (double& factor : factors) {
    factor = factor > 0 ? std::min(largest / factor, kFactorMax) : 1;
  }
  return factors;
}

/// Optimises one class's factor at a time. Its arguments must outlive it.
class DecisionTuner {
 public:
  DecisionTuner(const HeldOut& rows, std::string_view metric, Decision& decision)
      : rows_(rows), metric_(metric), decision_(decision) {
    for (std::size_t row = 0; row < rows.truth.size(); ++row) {
      predicted_.push_back(decision.choose(probabilities(row)));
    }
  }

  /// Takes all rows from the class `tuned`, and returns them in the order of a growing factor.
  void tune(std::uint32_t tuned) {
    std::vector<double>& factors = decision_.factors;
    const double start = std::exchange(factors[tuned], -1);
    std::vector<ClassTotals> totals(factors.size());
    std::vector<std::vector<std::size_t>> won_at(grid_.size() + 1);
    for (std::size_t row = 0; row < predicted_.size(); ++row) {
      const std::span<const double> own = probabilities(row);
      std::uint32_t& rival = predicted_[row];
      rival = rival == tuned ? decision_.choose(own) : rival;
      count(totals, row, rival, 1);
      const auto first =
          std::ranges::upper_bound(grid_, own[rival] * factors[rival] / (own[tuned] * start));
      won_at[static_cast<std::size_t>(first - grid_.begin())].push_back(row);
    }
    const bool has_rows = totals[tuned].rows > 0;
    const std::vector<ClassTotals> without = totals;
    std::vector<double> scores(grid_.size());
    for (std::size_t at = 0; has_rows && at < grid_.size(); ++at) {
      for (const std::size_t row : won_at[at]) {
        reassign(totals, row, tuned, 1);
      }
      scores[at] = score(totals);
    }
    // About the standard error of one class's part in the score.
    const double noise = 0.5 / std::sqrt(static_cast<double>(rows_.outputs.size()));
    const std::size_t middle = grid_.size() / 2;
    std::size_t best = smoothed_peak(scores, noise);
    // A threshold of one half has no merit for f1 or mcc, so leaving it needs no more evidence.
    if ((factors.size() > 2 || metric_ == "balanced_accuracy") &&
        scores[best] - scores[middle] <= 2 * gain_error(without, won_at, tuned, best)) {
      best = middle;
    }
    factors[tuned] = start * grid_[best];
    for (std::size_t at = 0; at <= best; ++at) {
      for (const std::size_t row : won_at[at]) {
        predicted_[row] = tuned;
      }
    }
  }

 private:
  /// Returns the standard error of the gain from the middle of the grid to `best`, from the
  /// influence of each row that changes its class. In `totals`, no row is predicted as `tuned`.
  [[nodiscard]] double gain_error(std::vector<ClassTotals> totals,
                                  std::span<const std::vector<std::size_t>> won_at,
                                  std::uint32_t tuned,
                                  std::size_t best) const {
    for (const std::vector<std::size_t>& rows : won_at.first(best + 1)) {
      for (const std::size_t row : rows) {
        reassign(totals, row, tuned, 1);
      }
    }
    const std::size_t middle = grid_.size() / 2;
    const double reached = score(totals);
    const double undo = best > middle ? -1 : 1;
    double variance = 0;
    for (std::size_t at = std::min(best, middle) + 1; at <= std::max(best, middle); ++at) {
      for (const std::size_t row : won_at[at]) {
        reassign(totals, row, tuned, undo);
        const double influence = score(totals) - reached;
        variance += influence * influence;
        reassign(totals, row, tuned, -undo);
      }
    }
    return std::sqrt(variance);
  }

  [[nodiscard]] double score(std::span<const ClassTotals> totals) const {
    return class_score(metric_, totals, decision_.positive_class);
  }
  /// Moves a row from its predicted class to the class `to`, or back if `sign` is -1.
  void reassign(std::span<ClassTotals> totals,
                std::size_t row,
                std::uint32_t to,
                double sign) const {
    count(totals, row, predicted_[row], -sign);
    count(totals, row, to, sign);
  }
  [[nodiscard]] std::span<const double> probabilities(std::size_t row) const {
    return {&rows_.outputs[row * decision_.factors.size()], decision_.factors.size()};
  }
  void count(std::span<ClassTotals> totals, std::size_t row, std::uint32_t as, double sign) const {
    count_prediction(
        totals, static_cast<std::uint32_t>(rows_.truth[row]), as, sign * rows_.weight(row));
  }

  const HeldOut& rows_;
  std::string_view metric_;
  Decision& decision_;
  const std::vector<double> grid_ = factor_grid();
  std::vector<std::uint32_t> predicted_;
};

}  // namespace

Decision tune_decision(const HeldOut& classifier,
                       std::string_view metric,
                       std::uint32_t positive_class) {
  constexpr std::size_t kTunedClassesMax = 256;
  constexpr std::size_t kSweeps = 2;
  const std::size_t classes =
      classifier.outputs.size() / std::max<std::size_t>(classifier.truth.size(), 1);
  if (classes < 2 || classes > kTunedClassesMax) {
    return {positive_class};
  }
  Decision decision = {positive_class,
                       metric == "balanced_accuracy" ? inverse_priors(classifier, classes)
                                                     : std::vector<double>(classes, 1)};
  DecisionTuner tuner(classifier, metric, decision);
  for (std::size_t n = 0; n < (classes == 2 ? 1 : kSweeps * classes); ++n) {
    tuner.tune(static_cast<std::uint32_t>(n % classes));
  }
  return decision;
}

}  // namespace gradmill::ml
