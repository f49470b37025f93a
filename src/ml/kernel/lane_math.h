// Vectorised elementary functions. They avoid the C library so that results are bit-identical on
// every platform.
#pragma once

#include "ml/kernel/lanes.h"

namespace gradmill::ml {
inline namespace GRADMILL_ISA {

/// Constants for the SIMD approximations of exp, log and 1 / sqrt, per floating-point type. kExp2
/// holds the polynomial coefficients of 2^r on [-1/2, 1/2], starting at r^1, from interpolating
/// (2^r - 1) / r at Chebyshev nodes. The relative error is 2e-7 for float and 1e-17 for double.
template <class T>
struct LaneMathConstants;
template <>
struct LaneMathConstants<float> {
  /// Adding this constant, 1.5 * 2^23, rounds a small float to an integer.
  static constexpr float kRounding = 12582912.0F;
  /// The lower bound to which arguments of exp are clamped, so that results are never subnormal.
  static constexpr float kExpMin = -86.0F;
  static constexpr float kLn2High = 0.693359375F;
  static constexpr float kLn2Low = -2.12194440e-4F;
  static constexpr float kExp2[] = {
      0.693147181F, 0.24022349F, 0.0555038101F, 0.00966636852F, 0.00133813025F};
  static constexpr int kLogTerms = 5;
  static constexpr int kSineTerms = 6;
  static constexpr std::int32_t kMantissaMask = 0x007FFFFF;
  static constexpr std::int32_t kSqrtHalfBits = 0x3F3504F3;
  static constexpr std::int32_t kRootMagic =
      0x5F375A86;  ///< The magic constant of the fast inverse square root algorithm (Lomont 2003).
  static constexpr int kRootSteps = 3;
};
template <>
struct LaneMathConstants<double> {
  /// Adding this constant, 1.5 * 2^52, rounds a small double to an integer.
  static constexpr double kRounding = 6755399441055744.0;
  static constexpr double kExpMin = -707.0;
  static constexpr double kLn2High = 6.93147180369123816490e-01;
  static constexpr double kLn2Low = 1.90821492927058770002e-10;
  static constexpr double kExp2[] = {0.69314718055994529,
                                     0.24022650695910097,
                                     0.055504108664821597,
                                     0.0096181291076068882,
                                     0.0013333558146416936,
                                     0.0001540353044173605,
                                     1.5252733829836119e-05,
                                     1.3215442587921689e-06,
                                     1.0178062445845774e-07,
                                     7.0725859492692234e-09,
                                     4.4549605981865186e-10};
  static constexpr int kLogTerms = 12;
  static constexpr int kSineTerms = 11;
  static constexpr std::int64_t kMantissaMask = 0x000FFFFFFFFFFFFF;
  static constexpr std::int64_t kSqrtHalfBits = 0x3FE6A09E667F3BCD;
  static constexpr std::int64_t kRootMagic = 0x5FE6EB50C7B537A9;
  static constexpr int kRootSteps = 4;
};

/// Returns exp(x) for x <= 0. Clamps x to at least kExpMin and propagates NaN.
///
/// With x = (n + r) ln 2 and |r| <= 1/2, it evaluates a polynomial for 2^r and adds n to the
/// exponent. Because log2(e) is rounded, the error grows with |x|, up to 20 ULP in float and 90 ULP
/// in double.
template <class T>
[[gnu::always_inline]] inline Lanes<T> exp_not_positive(Lanes<T> x) {
  using C = LaneMathConstants<T>;
  using R = RegisterOf<T>;
  const auto splat = [](T value) __attribute__((always_inline)) { return Lanes<T>::splat(value); };
  x = max(splat(C::kExpMin), x);
  const Lanes<T> log2_e = splat(T(1.44269504088896340736));
  const Lanes<T> rounded = fma(x, log2_e, splat(C::kRounding));
  const Lanes<T> minus_n = splat(C::kRounding) - rounded;
  const Lanes<T> r = fma(x, log2_e, minus_n);
  constexpr int kDegree = sizeof(C::kExp2) / sizeof(T);
  Lanes<T> sum = splat(C::kExp2[kDegree - 1]);
#pragma GCC unroll 12
  for (int k = kDegree - 2; k >= 0; --k) {
    sum = fma(sum, r, splat(C::kExp2[k]));
  }
  sum = fma(sum, r, splat(1));
  for (std::size_t p = 0; p < Lanes<T>::kParts; ++p) {
    using Integer = typename Lanes<T>::Integer;
    using Register = typename Lanes<T>::Register;
    // The low bits of `rounded` are n; shifted to the exponent's place they scale by 2^n.
    const Integer power = reinterpret_cast<Integer>(rounded.part[p]) << R::kMantissaBits;
    const Integer bits = reinterpret_cast<Integer>(sum.part[p]) + power;
    sum.part[p] = reinterpret_cast<Register>(bits);
  }
  return sum;
}

/// Returns exp(x) for either sign of x. Clamps |x| to at most -kExpMin and propagates NaN.
template <class T>
[[gnu::always_inline]] inline Lanes<T> exp_of(Lanes<T> x) {
  const Lanes<T> zero = Lanes<T>::zero();
  const Lanes<T> e = exp_not_positive(zero - max(x, zero - x));
  return where_greater(x, zero, Lanes<T>::splat(1) / e, e);
}

/// Returns log(y) for positive normal y, accurate to a few ULP, and propagates NaN. With y = 2^e m
/// and m in [sqrt(1/2), sqrt(2)), it sums the series of log(m) = 2 atanh((m - 1) / (m + 1)).
template <class T>
[[gnu::always_inline]] inline Lanes<T> log_positive(Lanes<T> y) {
  using C = LaneMathConstants<T>;
  using R = RegisterOf<T>;
  const auto splat = [](T value) __attribute__((always_inline)) { return Lanes<T>::splat(value); };
  Lanes<T> m{};
  Lanes<T> e{};
  for (std::size_t p = 0; p < Lanes<T>::kParts; ++p) {
    using Integer = typename Lanes<T>::Integer;
    using Register = typename Lanes<T>::Register;
    const Integer shifted = reinterpret_cast<Integer>(y.part[p]) - C::kSqrtHalfBits;
    const Integer mantissa = (shifted & C::kMantissaMask) + C::kSqrtHalfBits;
    m.part[p] = reinterpret_cast<Register>(mantissa);
    e.part[p] = __builtin_convertvector(shifted >> R::kMantissaBits, Register);
  }
  const Lanes<T> s = (m - splat(1)) / (m + splat(1));
  const Lanes<T> square = s * s;
  Lanes<T> series = splat(T(1) / T(2 * C::kLogTerms + 1));
#pragma GCC unroll 12
  for (int k = C::kLogTerms - 1; k >= 0; --k) {
    series = fma(series, square, splat(T(1) / T(2 * k + 1)));
  }
  const Lanes<T> log_m = (s + s) * series;
  // m and e are finite even if y is NaN, so add y * 0 to propagate the NaN.
  return fma(e, splat(C::kLn2High), fma(e, splat(C::kLn2Low), log_m)) + y * splat(0);
}

/// Returns 1 / sqrt(y) for positive normal y, accurate to a few ULP. Newton iterations from a
/// bit-level estimate are faster than the hardware division and square root.
template <class T>
[[gnu::always_inline]] inline Lanes<T> reciprocal_root(Lanes<T> y) {
  using C = LaneMathConstants<T>;
  Lanes<T> root{};
  for (std::size_t p = 0; p < Lanes<T>::kParts; ++p) {
    using Integer = typename Lanes<T>::Integer;
    using Register = typename Lanes<T>::Register;
    const Integer half = reinterpret_cast<Integer>(y.part[p]) >> 1;
    root.part[p] = reinterpret_cast<Register>(C::kRootMagic - half);
  }
  const Lanes<T> minus_half = y * Lanes<T>::splat(T(-0.5));
#pragma GCC unroll 4
  for (int step = 0; step < C::kRootSteps; ++step) {
    root = root * fma(minus_half * root, root, Lanes<T>::splat(T(1.5)));
  }
  return root;
}

inline constexpr double kTwoPi = 6.28318530717958647692;

/// Returns the coefficient of u^(2k + 1) in the Taylor series of sin(2 pi u).
consteval double sine_coefficient(int k) {
  return k == 0 ? kTwoPi : -sine_coefficient(k - 1) * kTwoPi * kTwoPi / (2 * k * (2 * k + 1));
}

/// Returns cos(2 pi x) with an absolute error of a few ULP of 1, for |x| < 2^22, and propagates
/// NaN. With r the distance from x to the nearest integer, it sums the series of sin(2 pi (1/4 -
/// r)).
template <class T>
[[gnu::always_inline]] inline Lanes<T> cosine_of_turns(Lanes<T> x) {
  using C = LaneMathConstants<T>;
  using V = Lanes<T>;
  const V nearest = (x + V::splat(C::kRounding)) - V::splat(C::kRounding);
  const V u = V::splat(T(0.25)) - abs(x - nearest);
  const V square = u * u;
  return [&]<int... K>(std::integer_sequence<int, K...>) __attribute__((always_inline)) {
    V sum = V::splat(T(sine_coefficient(C::kSineTerms - 1)));
    ((sum = fma(sum, square, V::splat(T(sine_coefficient(C::kSineTerms - 2 - K))))), ...);
    return sum * u;
  }(std::make_integer_sequence<int, C::kSineTerms - 1>{});
}

/// Returns tanh(x), accurate to a few ULP of max(|tanh x|, 1e-3), and propagates NaN.
template <class T>
[[gnu::always_inline]] inline Lanes<T> tanh_of(Lanes<T> x) {
  // tanh |x| = (1 - e) / (1 + e) with e = exp(-2 |x|), with the sign of x.
  const Lanes<T> minus = Lanes<T>::zero() - x;
  const Lanes<T> size = max(x, minus);
  const Lanes<T> e = exp_not_positive(Lanes<T>::splat(T(-2)) * size);
  const Lanes<T> ones = Lanes<T>::splat(1);
  const Lanes<T> value = (ones - e) / (ones + e);
  return where_greater(Lanes<T>::zero(), x, Lanes<T>::zero() - value, value);
}

/// Returns the logistic function 1 / (1 + exp(-x)) and propagates NaN.
template <class T>
[[gnu::always_inline]] inline Lanes<T> sigmoid_of(Lanes<T> x) {
  const Lanes<T> minus = Lanes<T>::zero() - x;
  const Lanes<T> e = exp_not_positive(Lanes<T>::zero() - max(x, minus));
  const Lanes<T> ones = Lanes<T>::splat(1);
  const Lanes<T> scale = ones / (ones + e);
  return where_greater(Lanes<T>::zero(), x, e * scale, scale);
}

}  // namespace GRADMILL_ISA
}  // namespace gradmill::ml
