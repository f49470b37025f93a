#include "model/evaluation/prediction_intervals.h"

#include <algorithm>
#include <cmath>
#include <span>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/formats/strict_json.h"

namespace gradmill::evaluation {
namespace {

constexpr std::size_t kCoveragePercentMax = 99;
// With this many rows, the 90% coverage of a bin has a standard error of 1.5 percentage points.
constexpr std::size_t kResidualsPerBinMin = 400;
constexpr std::size_t kResidualBinsPerTargetMax = 10;
constexpr std::size_t kResidualBinsMax = 100;  // Over all targets, to bound the model's header.

struct HeldOutResidual {
  double predicted = 0;
  double magnitude = 0;
  double weight = 1;
};

/// Returns the finite scores of one target.
std::vector<HeldOutResidual> scaled_residuals(const ml::HeldOut& held_out,
                                              std::span<const float> scales,
                                              std::size_t target,
                                              std::size_t targets) {
  const auto& [rows, actual, weights, predicted] = held_out;
  std::vector<HeldOutResidual> residuals;
  for (std::size_t n = target; n < actual.size(); n += targets) {
    const double magnitude = std::abs(actual[n] - predicted[n]) / (scales.empty() ? 1 : scales[n]);
    if (std::isfinite(magnitude)) {
      residuals.push_back({predicted[n], magnitude, weights.empty() ? 1 : weights[n / targets]});
    }
  }
  return residuals;
}

/// The stored form: the bin edges of each target, and the quantiles of all bins in target order.
struct ResidualTable {
  std::vector<std::vector<double>> edges;
  std::vector<std::vector<double>> quantiles;
};

/// Returns the half-widths for a coverage p of 1%, 2% and so on: the residual of rank
/// ceil((n + 1) p) among n. The list ends where that rank exceeds n. With weights, ranks are
/// cumulative weights, and the new row has the mean weight (Tibshirani et al. 2019).
std::vector<double> conformal_quantiles(std::span<HeldOutResidual> bin) {
  std::sort(bin.begin(), bin.end(), [](auto a, auto b) { return a.magnitude < b.magnitude; });
  double total = 0;
  for (const HeldOutResidual& residual : bin) {
    total += residual.weight;
  }
  total += total / static_cast<double>(std::max<std::size_t>(bin.size(), 1));
  std::vector<double> quantiles;
  double covered = 0;
  for (const HeldOutResidual& residual : bin) {
    covered += residual.weight;
    while (quantiles.size() < kCoveragePercentMax &&
           100 * covered >= total * static_cast<double>(quantiles.size() + 1)) {
      quantiles.push_back(residual.magnitude);
    }
  }
  return quantiles;
}

/// Appends one target's bins, which have similar sizes. Equal predictions share a bin.
void append_residual_bins(std::vector<HeldOutResidual> residuals,
                          std::size_t targets,
                          ResidualTable& to) {
  const std::size_t bins_max = std::min(kResidualBinsPerTargetMax, kResidualBinsMax / targets);
  std::span<HeldOutResidual> rest = residuals;
  std::sort(rest.begin(), rest.end(), [](auto a, auto b) { return a.predicted < b.predicted; });
  const std::size_t bins = std::clamp<std::size_t>(rest.size() / kResidualsPerBinMin, 1, bins_max);
  const std::size_t size = rest.size() / bins;
  std::vector<double>& edges = to.edges.emplace_back();
  while (edges.size() + 1 < bins) {
    std::size_t end = size;
    while (end < rest.size() && rest[end].predicted == rest[end - 1].predicted) {
      ++end;
    }
    if (end + kResidualsPerBinMin > rest.size()) {
      break;
    }
    edges.push_back(rest[end].predicted);
    to.quantiles.push_back(conformal_quantiles(rest.first(end)));
    rest = rest.subspan(end);
  }
  to.quantiles.push_back(conformal_quantiles(rest));
}

Error malformed_residuals() {
  return invalid_input("the model file's residual_quantiles are malformed; train the model again");
}

ResidualTable stored_residuals(const formats::ModelFile& model) try {
  const std::string text = model.metadata_value(kResidualQuantilesKey);
  if (text.empty()) {
    throw invalid_input(fmt::format(
        "the model has no held-out residuals, which prediction intervals need; train it again "
        "with this version of gradmill and at most {} targets",
        kResidualBinsMax));
  }
  const nlohmann::json stored =
      formats::parse_strict_json(text, "the model file's residual_quantiles");
  ResidualTable table;
  stored.at("edges").get_to(table.edges);
  stored.at("quantiles").get_to(table.quantiles);
  std::size_t bins = 0;
  for (const std::vector<double>& edges : table.edges) {
    if (!std::ranges::is_sorted(edges)) {
      throw malformed_residuals();
    }
    bins += edges.size() + 1;
  }
  if (table.edges.size() != model.problem.outputs || table.quantiles.size() != bins) {
    throw malformed_residuals();
  }
  return table;
} catch (const nlohmann::json::exception&) {
  throw malformed_residuals();
}

/// Rounds up to a whole percentage. It compares fractions, because 0.55 * 100 exceeds 55.
std::size_t coverage_percent(double coverage) {
  for (std::size_t percent = 1; coverage > 0 && percent <= kCoveragePercentMax; ++percent) {
    if (coverage <= static_cast<double>(percent) / 100) {
      return percent;
    }
  }
  throw invalid_input("the coverage of an interval must be above 0 and at most 0.99, such as 0.9");
}

}  // namespace

bool supports_intervals(const ml::Problem& problem) {
  return !ml::has_classes(problem.objective) && !problem.is_multi_label &&
         problem.outputs <= kResidualBinsMax;
}

std::string residual_quantiles(const ml::Problem& problem,
                               const ml::HeldOut& held_out,
                               std::span<const float> scales) {
  if (!supports_intervals(problem) || held_out.truth.empty()) {
    return "";
  }
  const std::size_t targets = problem.outputs;
  ResidualTable table;
  for (std::size_t target = 0; target < targets; ++target) {
    append_residual_bins(scaled_residuals(held_out, scales, target, targets), targets, table);
  }
  return nlohmann::json{{"edges", table.edges}, {"quantiles", table.quantiles}}.dump();
}

std::vector<double> interval_losses(const ml::Problem& problem,
                                    const ml::HeldOut& held_out,
                                    std::span<const float> scales,
                                    std::size_t target) {
  constexpr std::size_t kPercent = 90;
  const auto& [rows, actual, weights, predicted] = held_out;
  const std::size_t targets = problem.outputs;
  ResidualTable table;
  append_residual_bins(scaled_residuals(held_out, scales, target, targets), targets, table);
  const std::vector<double>& edges = table.edges.front();
  std::vector<double> losses;
  for (std::size_t n = target; n < actual.size(); n += targets) {
    const auto bin = std::ranges::upper_bound(edges, predicted[n]) - edges.begin();
    const std::vector<double>& quantiles = table.quantiles[static_cast<std::size_t>(bin)];
    const double quantile = quantiles.size() < kPercent ? HUGE_VAL : quantiles[kPercent - 1];
    const double miss =
        std::abs(actual[n] - predicted[n]) - quantile * (scales.empty() ? 1 : scales[n]);
    losses.push_back((weights.empty() ? 1 : weights[n / targets]) * miss *
                     (kPercent / 100.0 - (miss < 0 ? 1 : 0)));
  }
  return losses;
}

PredictionIntervals::PredictionIntervals(const formats::ModelFile& model, double coverage) {
  const std::size_t percent = coverage_percent(coverage);
  if (model.problem.target_count() == 0 || model.problem.is_multi_label) {
    throw invalid_input(
        "prediction intervals need a regression model; for a classifier, use its probabilities");
  }
  lowest_ = model.problem.target_min;
  const ResidualTable table = stored_residuals(model);
  auto quantiles = table.quantiles.begin();
  for (const std::vector<double>& edges : table.edges) {
    Bins& bins = targets_.emplace_back(Bins{edges, {}});
    for (std::size_t bin = 0; bin <= edges.size(); ++bin, ++quantiles) {
      if (quantiles->size() < percent) {
        throw invalid_input(
            fmt::format("the model has too few held-out rows for a coverage of {}; request at most "
                        "{}, or train on more rows",
                        coverage,
                        static_cast<double>(quantiles->size()) / 100));
      }
      bins.half_widths.push_back((*quantiles)[percent - 1]);
    }
  }
}

Interval PredictionIntervals::around(std::size_t target,
                                     double predicted,
                                     std::span<const float> scales) const {
  const Bins& bins = targets_.at(target);
  const auto bin = std::ranges::upper_bound(bins.edges, predicted) - bins.edges.begin();
  const double half_width =
      bins.half_widths[static_cast<std::size_t>(bin)] * (scales.empty() ? 1 : scales[target]);
  return {std::max(predicted - half_width, lowest_), predicted + half_width};
}

}  // namespace gradmill::evaluation
