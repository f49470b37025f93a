#include "evaluation/deciding_rows.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <limits>

namespace gradmill::evaluation {
namespace {

constexpr double kTimesOfFarOff = 10;

/// Misses above it are far off; infinity is, however many there are.
double largest_usual_miss(std::span<const double> misses, double deviation) {
  std::vector<double> sorted(misses.begin(), misses.end());
  std::ranges::sort(sorted, std::greater());
  for (std::size_t count = sorted.size() / 4; count > 0; --count) {
    const double usual = std::max(sorted[count], deviation);
    if (usual > 0 && sorted[count - 1] > kTimesOfFarOff * usual) {
      return sorted[count];
    }
  }
  return std::numeric_limits<double>::max();
}

}  // namespace

DecidingRows deciding_rows(std::span<const double> holder,
                           std::span<const double> challenger,
                           double deviation) {
  const double usual_of_holder = largest_usual_miss(holder, deviation);
  const double usual_of_challenger = largest_usual_miss(challenger, deviation);
  const auto far_off = static_cast<std::size_t>(
      std::ranges::count_if(holder, [&](double miss) { return miss > usual_of_holder; }));
  const bool is_rare = are_a_few(far_off, holder.size());
  const double times_spared = is_rare ? kTimesOfFarOff : 2;
  DecidingRows found;
  for (std::size_t row = 0; row < holder.size(); ++row) {
    const bool is_challenger_far = challenger[row] > usual_of_challenger;
    // Who has no answer has overflowed, which the other one may just have escaped.
    const double miss =
        std::isinf(challenger[row]) ? std::numeric_limits<float>::max() : challenger[row];
    if (holder[row] > usual_of_holder &&
        (is_challenger_far ? miss <= times_spared * holder[row] : is_rare)) {
      found.left_out.push_back(row);
    } else if (is_challenger_far) {
      found.against_challenger.push_back(row);
    } else if (holder[row] > usual_of_holder) {
      found.against_holder.push_back(row);
    }
  }
  return found;
}

}  // namespace gradmill::evaluation
