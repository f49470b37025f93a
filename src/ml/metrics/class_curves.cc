#include "ml/metrics/class_curves.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>

#include "base/error.h"

namespace gradmill::ml {
namespace {

struct RankedRow {
  float probability = 0;
  float weight = 1;
  bool is_positive = false;
};

std::vector<RankedRow> by_descending_probability(std::span<const WeightedScore> positives,
                                                 std::span<const WeightedScore> negatives) {
  std::vector<RankedRow> rows;
  rows.reserve(positives.size() + negatives.size());
  for (const auto [probability, weight] : positives) {
    rows.push_back({probability, weight, true});
  }
  for (const auto [probability, weight] : negatives) {
    rows.push_back({probability, weight, false});
  }
  std::ranges::sort(rows, std::greater(), &RankedRow::probability);
  return rows;
}

std::vector<CurvePoint> calibration_curve(std::span<const RankedRow> rows, double negative_weight) {
  constexpr std::size_t kBins = 10;
  struct BinSums {
    double rows = 0;
    double positives = 0;
    double probabilities = 0;
  };
  std::array<BinSums, kBins> bins{};
  for (const RankedRow& row : rows) {
    const auto probability = static_cast<double>(row.probability);
    const double weight = row.weight * (row.is_positive ? 1 : negative_weight);
    BinSums& bin = bins.at(std::min(kBins - 1, static_cast<std::size_t>(probability * kBins)));
    bin.rows += weight;
    bin.positives += row.is_positive ? weight : 0;
    bin.probabilities += weight * probability;
  }
  std::vector<CurvePoint> curve;
  for (const BinSums& bin : bins) {
    if (bin.rows > 0) {
      curve.push_back({bin.probabilities / bin.rows, bin.positives / bin.rows});
    }
  }
  return curve;
}

}  // namespace

ClassCurves class_curves(std::span<const WeightedScore> positives,
                         std::span<const WeightedScore> negatives,
                         double negative_weight) {
  constexpr double kPointSpacing = 0.005;  // Along the ROC curve, whose Manhattan length is 2.
  if (positives.empty() || negatives.empty()) {
    throw invalid_input("the curves need validation rows both with and without this class");
  }
  const std::vector<RankedRow> rows = by_descending_probability(positives, negatives);
  ClassCurves curves = {.positives = positives.size(),
                        .roc = {CurvePoint{0, 0}},
                        .precision_recall = {CurvePoint{0, 1}},
                        .calibration = calibration_curve(rows, negative_weight)};
  const double all_positives = total_weight(positives);
  const double all_negatives = total_weight(negatives);
  double true_positives = 0;
  double false_positives = 0;
  CurvePoint previous;
  for (std::size_t n = 0; n < rows.size(); ++n) {
    (rows[n].is_positive ? true_positives : false_positives) += rows[n].weight;
    const bool is_last = n + 1 == rows.size();
    if (!is_last && rows[n + 1].probability == rows[n].probability) {
      continue;  // No threshold separates tied rows.
    }
    const CurvePoint rates = {false_positives / all_negatives, true_positives / all_positives};
    const double precision = true_positives / (true_positives + negative_weight * false_positives);
    curves.auc += (rates.x - previous.x) * (rates.y + previous.y) / 2;
    curves.average_precision += (rates.y - previous.y) * precision;
    previous = rates;
    const CurvePoint drawn = curves.roc.back();
    if (is_last || (rates.x - drawn.x) + (rates.y - drawn.y) >= kPointSpacing) {
      curves.roc.push_back(rates);
      curves.precision_recall.push_back({rates.y, precision});
    }
  }
  return curves;
}

}  // namespace gradmill::ml
