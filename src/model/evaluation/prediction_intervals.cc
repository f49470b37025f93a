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

/// The loss that compares intervals is that of this quantile on each side.
constexpr std::size_t kComparedPercent = 90;

struct HeldOutResidual {
  double predicted = 0;
  double residual = 0;  ///< The actual minus the predicted value.
  double scale = 1;
  double weight = 1;
};

enum class Side { kUpper, kLower, kRelativeLower };

double scale_of(Side side, double predicted, double scale) {
  return side == Side::kRelativeLower ? std::max(predicted, 0.0) : scale;
}

/// Returns by how much the actual value lies on `side` of the prediction. It may be negative.
double excess_of(Side side, const HeldOutResidual& row) {
  return side == Side::kUpper ? row.residual : -row.residual;
}

double score_of(Side side, const HeldOutResidual& row) {
  const double scale = scale_of(side, row.predicted, row.scale);
  return scale > 0 ? std::max(0.0, excess_of(side, row) / scale) : 0;
}

/// Returns the rows of one target whose scores are finite.
std::vector<HeldOutResidual> residuals_of(const ml::HeldOut& held_out,
                                          std::span<const float> scales,
                                          std::size_t target,
                                          std::size_t targets) {
  const auto& [rows, actual, weights, predicted] = held_out;
  std::vector<HeldOutResidual> residuals;
  for (std::size_t n = target; n < actual.size(); n += targets) {
    const HeldOutResidual row = {predicted[n],
                                 actual[n] - predicted[n],
                                 scales.empty() ? 1.0 : scales[n],
                                 held_out.weight(n / targets)};
    if (std::isfinite(row.residual / row.scale)) {
      residuals.push_back(row);
    }
  }
  return residuals;
}

/// The stored form: the bin edges of each target, and the quantiles of all bins in target order.
struct ResidualTable {
  std::vector<std::vector<double>> edges;
  std::vector<std::vector<double>> upper;
  std::vector<std::vector<double>> lower;
  std::vector<bool> is_relative;  ///< For each target, whether `lower` is of Side::kRelativeLower.
};

/// Returns the distances on one side for a coverage p of 1%, 2% and so on: the score of rank
/// ceil((n + 1) (1 + p) / 2) among n. The list ends where that rank exceeds n. With weights, ranks
/// are cumulative weights, and the new row has the mean weight (Tibshirani et al. 2019).
std::vector<double> conformal_quantiles(std::span<const HeldOutResidual> bin, Side side) {
  std::vector<std::pair<double, double>> scores;
  double total = 0;
  for (const HeldOutResidual& row : bin) {
    total += scores.emplace_back(score_of(side, row), row.weight).second;
  }
  std::ranges::sort(scores);
  total += total / static_cast<double>(std::max<std::size_t>(bin.size(), 1));
  std::vector<double> quantiles;
  double covered = 0;
  for (const auto& [score, weight] : scores) {
    covered += weight;
    while (quantiles.size() < kCoveragePercentMax &&
           200 * covered >= total * static_cast<double>(101 + quantiles.size())) {
      quantiles.push_back(score);
    }
  }
  return quantiles;
}

/// Returns the weighted pinball loss of one bound of a row.
double pinball_loss(Side side, const HeldOutResidual& row, std::span<const double> quantiles) {
  if (quantiles.size() < kComparedPercent) {
    return HUGE_VAL;
  }
  const double miss = excess_of(side, row) -
                      quantiles[kComparedPercent - 1] * scale_of(side, row.predicted, row.scale);
  return row.weight * miss * ((100 + kComparedPercent) / 200.0 - (miss < 0 ? 1 : 0));
}

/// Appends the quantiles of one target's `bins`, with the lower side that has the smaller loss.
void append_quantiles(std::span<const std::span<HeldOutResidual>> bins, ResidualTable& to) {
  std::vector<std::vector<double>> scaled;
  std::vector<std::vector<double>> relative;
  double scaled_loss = 0;
  double relative_loss = 0;
  bool has_negatives = false;
  for (const std::span<HeldOutResidual> bin : bins) {
    to.upper.push_back(conformal_quantiles(bin, Side::kUpper));
    scaled.push_back(conformal_quantiles(bin, Side::kLower));
    relative.push_back(conformal_quantiles(bin, Side::kRelativeLower));
    for (const HeldOutResidual& row : bin) {
      scaled_loss += pinball_loss(Side::kLower, row, scaled.back());
      relative_loss += pinball_loss(Side::kRelativeLower, row, relative.back());
      has_negatives = has_negatives || row.predicted + row.residual < 0;
    }
  }
  to.is_relative.push_back(!has_negatives && relative_loss < scaled_loss);
  to.lower.append_range(to.is_relative.back() ? relative : scaled);
}

/// Appends one target's bins, which have similar sizes. Equal predictions share a bin.
void append_residual_bins(std::vector<HeldOutResidual> residuals,
                          std::size_t targets,
                          ResidualTable& to) {
  const std::size_t bins_max = std::min(kResidualBinsPerTargetMax, kResidualBinsMax / targets);
  std::span<HeldOutResidual> rest = residuals;
  std::ranges::stable_sort(rest, {}, &HeldOutResidual::predicted);
  const std::size_t bins = std::clamp<std::size_t>(rest.size() / kResidualsPerBinMin, 1, bins_max);
  const std::size_t size = rest.size() / bins;
  std::vector<double>& edges = to.edges.emplace_back();
  std::vector<std::span<HeldOutResidual>> parts;
  while (edges.size() + 1 < bins) {
    std::size_t end = size;
    while (end < rest.size() && rest[end].predicted == rest[end - 1].predicted) {
      ++end;
    }
    if (end + kResidualsPerBinMin > rest.size()) {
      break;
    }
    edges.push_back(rest[end].predicted);
    parts.push_back(rest.first(end));
    rest = rest.subspan(end);
  }
  parts.push_back(rest);
  append_quantiles(parts, to);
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
  stored.at("quantiles").get_to(table.upper);
  table.lower =
      stored.value("lower_quantiles", table.upper);  // Version 0.3 had symmetric intervals.
  table.is_relative = stored.value("relative_lower", std::vector<bool>(table.edges.size()));
  std::size_t bins = 0;
  for (const std::vector<double>& edges : table.edges) {
    if (!std::ranges::is_sorted(edges)) {
      throw malformed_residuals();
    }
    bins += edges.size() + 1;
  }
  if (table.edges.size() != model.problem.outputs || table.upper.size() != bins ||
      table.lower.size() != bins || table.is_relative.size() != table.edges.size()) {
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
    append_residual_bins(residuals_of(held_out, scales, target, targets), targets, table);
  }
  return nlohmann::json{{"edges", table.edges},
                        {"quantiles", table.upper},
                        {"lower_quantiles", table.lower},
                        {"relative_lower", table.is_relative}}
      .dump();
}

std::vector<double> interval_losses(const ml::Problem& problem,
                                    const ml::HeldOut& held_out,
                                    std::span<const float> scales,
                                    std::size_t target) {
  const std::vector<HeldOutResidual> residuals =
      residuals_of(held_out, scales, target, problem.outputs);
  ResidualTable table;
  append_residual_bins(residuals, problem.outputs, table);
  const std::vector<double>& edges = table.edges.front();
  const Side lower = table.is_relative.front() ? Side::kRelativeLower : Side::kLower;
  std::vector<double> losses;
  for (const HeldOutResidual& row : residuals) {
    const auto bin =
        static_cast<std::size_t>(std::ranges::upper_bound(edges, row.predicted) - edges.begin());
    losses.push_back(pinball_loss(Side::kUpper, row, table.upper[bin]) +
                     pinball_loss(lower, row, table.lower[bin]));
  }
  losses.resize(held_out.truth.size() / problem.outputs, HUGE_VAL);  // A score may have overflowed.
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
  for (std::size_t next = 0; const std::vector<double>& edges : table.edges) {
    const bool is_relative = table.is_relative[targets_.size()];
    Bins& bins = targets_.emplace_back(Bins{edges, is_relative});
    for (std::size_t bin = 0; bin <= edges.size(); ++bin, ++next) {
      if (const std::size_t known = std::min(table.lower[next].size(), table.upper[next].size());
          known < percent) {
        throw invalid_input(
            fmt::format("the model has too few held-out rows for a coverage of {}; request at most "
                        "{}, or train on more rows",
                        coverage,
                        static_cast<double>(known) / 100));
      }
      bins.distances.push_back({table.lower[next][percent - 1], table.upper[next][percent - 1]});
    }
  }
}

Interval PredictionIntervals::around(std::size_t target,
                                     double predicted,
                                     std::span<const float> scales) const {
  const Bins& bins = targets_.at(target);
  const auto bin = std::ranges::upper_bound(bins.edges, predicted) - bins.edges.begin();
  const auto [below, above] = bins.distances[static_cast<std::size_t>(bin)];
  const double scale = scales.empty() ? 1 : scales[target];
  const Side lower = bins.is_relative ? Side::kRelativeLower : Side::kLower;
  return {std::max(predicted - below * scale_of(lower, predicted, scale), lowest_),
          predicted + above * scale};
}

}  // namespace gradmill::evaluation
