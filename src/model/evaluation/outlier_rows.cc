#include "model/evaluation/outlier_rows.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <limits>

namespace gradmill::evaluation {
namespace {

constexpr double kOutlierFactor = 10;

/// Returns the error above which a row is an outlier. Infinite errors always exceed the result.
double outlier_threshold(std::span<const double> errors, double deviation) {
  std::vector<double> sorted(errors.begin(), errors.end());
  std::ranges::sort(sorted, std::greater());
  for (std::size_t count = sorted.size() / 4; count > 0; --count) {
    const double usual = std::max(sorted[count], deviation);
    if (usual > 0 && sorted[count - 1] > kOutlierFactor * usual) {
      return sorted[count];
    }
  }
  return std::numeric_limits<double>::max();
}

}  // namespace

OutlierRows classify_outlier_rows(std::span<const double> incumbent,
                                  std::span<const double> challenger,
                                  double deviation) {
  const double incumbent_threshold = outlier_threshold(incumbent, deviation);
  const double challenger_threshold = outlier_threshold(challenger, deviation);
  const auto outliers = static_cast<std::size_t>(
      std::ranges::count_if(incumbent, [&](double error) { return error > incumbent_threshold; }));
  const bool is_rare = is_small_fraction(outliers, incumbent.size());
  const double tolerance = is_rare ? kOutlierFactor : 2;
  OutlierRows found;
  for (std::size_t row = 0; row < incumbent.size(); ++row) {
    const bool is_challenger_outlier = challenger[row] > challenger_threshold;
    // A missing prediction means float overflow, which the other model may have barely avoided.
    const double error =
        std::isinf(challenger[row]) ? std::numeric_limits<float>::max() : challenger[row];
    if (incumbent[row] > incumbent_threshold &&
        (is_challenger_outlier ? error <= tolerance * incumbent[row] : is_rare)) {
      found.excluded.push_back(row);
    } else if (is_challenger_outlier) {
      found.against_challenger.push_back(row);
    } else if (incumbent[row] > incumbent_threshold) {
      found.against_incumbent.push_back(row);
    }
  }
  return found;
}

}  // namespace gradmill::evaluation
