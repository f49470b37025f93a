#include "ml/numerics/exact_math.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <type_traits>

#include "ml/numerics/cpu_dispatch.h"

namespace gradmill::ml {

// Scalar versions of the algorithms in kernel/lane_math.h. IEEE 754 fixes the result of every
// operation used here, including std::fma.

namespace {

[[gnu::always_inline]] inline double exp_of(double x) {
  // Polynomial coefficients of 2^r on [-1/2, 1/2], starting at r^1.
  constexpr double kExp2[] = {0.69314718055994529,
                              0.24022650695910097,
                              0.055504108664821597,
                              0.0096181291076068882,
                              0.0013333558146416936,
                              0.0001540353044173605,
                              1.5252733829836119e-05,
                              1.3215442587921689e-06,
                              1.0178062445845774e-07,
                              7.0725859692492234e-09,
                              4.4549605981865186e-10};
  constexpr double kLog2E = 1.44269504088896340736;
  constexpr double kLeast = -700;
  constexpr double kOverflow = 710;
  x = std::min(std::max(x, kLeast), kOverflow);
  const double whole = std::nearbyint(x * kLog2E);
  const double r = std::fma(x, kLog2E, -whole);
  double sum = 0;
#pragma GCC unroll 16
  for (std::size_t k = std::extent_v<decltype(kExp2)>; k-- > 0;) {
    sum = std::fma(sum, r, kExp2[k]);
  }
  // Like std::ldexp, which would take longer than all the rest. The sum has the biased exponent in
  // its lowest bits.
  const auto power =
      std::bit_cast<double>(std::bit_cast<std::uint64_t>(whole + (0x1p52 + 1023)) << 52U);
  return std::fma(sum, r, 1.0) * power;
}

}  // namespace

GRADMILL_CPU_DISPATCH("fma")
double exact_exp(double x) { return exp_of(x); }

GRADMILL_CPU_DISPATCH("fma")
void exact_exp(std::span<double> values) {
  for (double& value : values) {
    value = exp_of(value);
  }
}

GRADMILL_CPU_DISPATCH("fma")
double exact_log(double y) {
  constexpr double kRootOfHalf = 0.70710678118654752440;
  constexpr double kLn2 = 0.69314718055994530942;
  constexpr int kTerms = 12;
  int exponent = 0;
  double m = std::frexp(y, &exponent);  // in [1/2, 1)
  if (m < kRootOfHalf) {
    m *= 2;
    --exponent;
  }
  const double s = (m - 1) / (m + 1);  // log m = 2 atanh s
  double series = 0;
  for (int k = kTerms; k >= 0; --k) {
    series = std::fma(series, s * s, 1.0 / (2 * k + 1));
  }
  return std::fma(exponent, kLn2, 2 * s * series);
}

bool exact_softmax(std::span<double> logits) {
  if (!std::all_of(
          logits.begin(), logits.end(), [](double value) { return std::isfinite(value); })) {
    return false;
  }
  const double largest = *std::max_element(logits.begin(), logits.end());
  double sum = 0;
  for (double& value : logits) {
    value = exact_exp(value - largest);
    sum += value;
  }
  for (double& value : logits) {
    value /= sum;
  }
  return true;
}

}  // namespace gradmill::ml
