#include "ml/metrics/class_totals.h"

#include <cmath>

#include "ml/metrics/losses.h"

namespace gradmill::ml {
namespace {

/// Returns the Matthews correlation coefficient (Gorodkin 2004), or 0 if either side is constant.
double matthews_correlation(std::span<const ClassTotals> classes, const ClassTotals& all) {
  const double total = std::max(all.rows, all.predictions);
  double covariance = all.correct * total;
  double of_labels = total * total;
  double of_predictions = total * total;
  for (const ClassTotals& own : classes) {
    covariance -= own.rows * own.predictions;
    of_labels -= own.rows * own.rows;
    of_predictions -= own.predictions * own.predictions;
  }
  const bool varies = std::min(of_labels, of_predictions) > 1e-12 * total * total;
  return varies ? covariance / std::sqrt(of_labels * of_predictions) : 0;
}

}  // namespace

double class_score(std::string_view metric,
                   std::span<const ClassTotals> classes,
                   std::uint32_t positive_class) {
  if (metric == "f1" && classes.size() == 2) {
    return classes[positive_class].f1();
  }
  ClassTotals all;
  WeightedMean recall;
  WeightedMean f1;
  for (const ClassTotals& own : classes) {
    all.rows += own.rows;
    all.predictions += own.predictions;
    all.correct += own.correct;
    if (own.rows > 0) {
      recall.add(own.correct / own.rows);
    }
    if (own.rows + own.predictions > 0) {
      f1.add(own.f1());
    }
  }
  return metric == "balanced_accuracy" ? recall.value()
         : metric.starts_with("f1")    ? f1.value()
         : metric == "mcc"             ? matthews_correlation(classes, all)
                                       : all.correct / all.rows;
}

}  // namespace gradmill::ml
