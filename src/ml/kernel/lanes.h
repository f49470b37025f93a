// A portable 64-byte SIMD vector: 16 floats or 8 doubles, whatever the CPU's register width.
//
// Every operation is a single IEEE 754 operation per lane, and horizontal sums have a fixed order,
// so the AVX-512, AVX2 and baseline builds give bit-identical results.
//
// Files that include this header are compiled once per instruction set. They must define everything
// in that set's namespace and avoid standard library functions that may be emitted out of line.
// Otherwise the linker could pick, say, the AVX-512 copy of a function for the whole program.
#pragma once

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <type_traits>
#include <utility>

#include "ml/numerics/isa.h"

#if defined(__AVX512F__) || (defined(__AVX2__) && defined(__FMA__))
#include <immintrin.h>
#elif defined(__aarch64__)
#include <arm_neon.h>
#endif

namespace gradmill::ml {
inline namespace GRADMILL_ISA {

#if defined(__AVX512F__)
inline constexpr std::size_t kRegisterBytes = 64;
#elif defined(__AVX2__) && defined(__FMA__)
inline constexpr std::size_t kRegisterBytes = 32;
#else
inline constexpr std::size_t kRegisterBytes = 16;
#endif

/// The compiler's vector types: one machine register of T, and of integers as wide as T.
template <class T>
struct RegisterOf;
template <>
struct RegisterOf<float> {
  using Value [[gnu::vector_size(kRegisterBytes)]] = float;
  using Integer [[gnu::vector_size(kRegisterBytes)]] = std::int32_t;
  static constexpr int kMantissaBits = 23;
  static constexpr std::int32_t kExponentBias = 127;
};
template <>
struct RegisterOf<double> {
  using Value [[gnu::vector_size(kRegisterBytes)]] = double;
  using Integer [[gnu::vector_size(kRegisterBytes)]] = std::int64_t;
  static constexpr int kMantissaBits = 52;
  static constexpr std::int64_t kExponentBias = 1023;
};

/// Computes fused_multiply_add() element by element. Without an FMA instruction each element is a
/// library call, so inlining would only lengthen the build.
template <class T, class R>
#ifndef FP_FAST_FMA
[[gnu::noinline]]
#endif
R scalar_multiply_add(R x, R y, R z) {
  for (std::size_t i = 0; i < sizeof(R) / sizeof(T); ++i) {
    z[i] = std::fma(x[i], y[i], z[i]);
  }
  return z;
}

/// Returns x * y + z with a single rounding.
template <class R>
[[gnu::always_inline]] inline R fused_multiply_add(R x, R y, R z) {
  using T = std::remove_cvref_t<decltype(x[0])>;
#if defined(__AVX512F__)
  if constexpr (sizeof(T) == 4) {
    return _mm512_fmadd_ps(x, y, z);
  } else {
    return _mm512_fmadd_pd(x, y, z);
  }
#elif defined(__AVX2__) && defined(__FMA__)
  if constexpr (sizeof(T) == 4) {
    return _mm256_fmadd_ps(x, y, z);
  } else {
    return _mm256_fmadd_pd(x, y, z);
  }
#elif defined(__aarch64__)
  if constexpr (sizeof(T) == 4) {
    return vfmaq_f32(z, x, y);
  } else {
    return vfmaq_f64(z, x, y);
  }
#else
  return scalar_multiply_add<T>(x, y, z);
#endif
}

/// A 64-byte SIMD vector made of one or more machine registers. All operators are element-wise.
template <class T>
struct Lanes {
  using Register = typename RegisterOf<T>::Value;
  using Integer = typename RegisterOf<T>::Integer;
  static constexpr std::size_t kCount = kLaneBytes / sizeof(T);
  static constexpr std::size_t kParts = kLaneBytes / kRegisterBytes;
  static constexpr std::size_t kPerPart = kCount / kParts;

  Register part[kParts];

  /// Loads a vector from memory. Both load() and store() require 64-byte alignment.
  static Lanes load(const T* from) {
    Lanes lanes{};
    for (std::size_t p = 0; p < kParts; ++p) {
      lanes.part[p] = *reinterpret_cast<const Register*>(from + p * kPerPart);
    }
    return lanes;
  }
  void store(T* to) const {
    for (std::size_t p = 0; p < kParts; ++p) {
      *reinterpret_cast<Register*>(to + p * kPerPart) = part[p];
    }
  }
  static Lanes load_unaligned(const T* from) {
    Lanes lanes{};
    for (std::size_t p = 0; p < kParts; ++p) {
      Register value;
      __builtin_memcpy(&value, from + p * kPerPart, sizeof value);
      lanes.part[p] = value;
    }
    return lanes;
  }
  void store_unaligned(T* to) const {
    for (std::size_t p = 0; p < kParts; ++p) {
      const Register value = part[p];
      __builtin_memcpy(to + p * kPerPart, &value, sizeof value);
    }
  }
  static Lanes splat(T value) {
    Lanes lanes{};
    // Subtraction preserves the sign of zero, whereas -0 + 0 would be +0.
    for (Register& p : lanes.part) {
      p = value - Register{};
    }
    return lanes;
  }
  static Lanes zero() {
    Lanes lanes{};
    for (Register& p : lanes.part) {
      p = Register{};
    }
    return lanes;
  }

  friend Lanes operator+(Lanes a, Lanes b) {
    return each([](Register x, Register y) { return x + y; }, a, b);
  }
  friend Lanes operator-(Lanes a, Lanes b) {
    return each([](Register x, Register y) { return x - y; }, a, b);
  }
  friend Lanes operator*(Lanes a, Lanes b) {
    return each([](Register x, Register y) { return x * y; }, a, b);
  }
  friend Lanes operator/(Lanes a, Lanes b) {
    return each([](Register x, Register y) { return x / y; }, a, b);
  }
  friend Lanes fma(Lanes a, Lanes b, Lanes c) {
    for (std::size_t p = 0; p < kParts; ++p) {
      c.part[p] = fused_multiply_add(a.part[p], b.part[p], c.part[p]);
    }
    return c;
  }
  /// Returns the element-wise maximum, or `b` in lanes where either operand is NaN.
  friend Lanes max(Lanes a, Lanes b) {
    return each([](Register x, Register y) { return x > y ? x : y; }, a, b);
  }
  friend Lanes abs(Lanes a) {
    const auto sign = reinterpret_cast<Integer>(splat(T(-0.0)).part[0]);
    for (Register& p : a.part) {
      p = reinterpret_cast<Register>(reinterpret_cast<Integer>(p) & ~sign);
    }
    return a;
  }
  /// Returns `value` in lanes where x >= 0, and 0 elsewhere.
  friend Lanes where_not_negative(Lanes x, Lanes value) {
    return each([](Register c, Register v) { return c >= Register{} ? v : Register{}; }, x, value);
  }
  /// Returns `value` in lanes where the sign bit of x is clear, and 0 elsewhere.
  friend Lanes where_sign_clear(Lanes x, Lanes value) {
    for (std::size_t p = 0; p < kParts; ++p) {
      const Integer bits = reinterpret_cast<Integer>(x.part[p]);
      value.part[p] = bits >= Integer{} ? value.part[p] : Register{};
    }
    return value;
  }
  /// Returns `yes` in lanes where a > b, and `no` elsewhere.
  friend Lanes where_greater(Lanes a, Lanes b, Lanes yes, Lanes no) {
    for (std::size_t p = 0; p < kParts; ++p) {
      no.part[p] = a.part[p] > b.part[p] ? yes.part[p] : no.part[p];
    }
    return no;
  }
  /// Returns the sum of all lanes by pairwise reduction: lane i plus lane i + n/2, and so on.
  friend T tree_sum(Lanes a) {
    alignas(kLaneBytes) T values[kCount];
    a.store(values);
    for (std::size_t half = kCount / 2; half >= 1; half /= 2) {
      for (std::size_t i = 0; i < half; ++i) {
        values[i] += values[i + half];
      }
    }
    return values[0];
  }

 private:
  template <class F>
  static Lanes each(F f, Lanes a, Lanes b) {
    for (std::size_t p = 0; p < kParts; ++p) {
      a.part[p] = f(a.part[p], b.part[p]);
    }
    return a;
  }
};

/// Performs one level of pairwise summation on the SIMD vectors `a` and `b` at once. Splits their
/// lanes into groups of 2 * Half and adds the two halves of each group. For example, Half = 1 gives
/// (a0 + a1, a2 + a3, ..., b0 + b1, b2 + b3, ...).
template <std::size_t Half, class T>
[[gnu::always_inline]] inline Lanes<T> add_halves(const Lanes<T>& a, const Lanes<T>& b) {
  constexpr std::size_t kParts = Lanes<T>::kParts;
  constexpr std::size_t kPerPart = Lanes<T>::kPerPart;
  typename Lanes<T>::Register parts[2 * kParts];
  for (std::size_t p = 0; p < kParts; ++p) {
    parts[p] = a.part[p];
    parts[kParts + p] = b.part[p];
  }
  Lanes<T> sums{};
  for (std::size_t p = 0; p < kParts; ++p) {
    if constexpr (Half >= kPerPart) {
      constexpr std::size_t kHalfParts = Half / kPerPart;
      const std::size_t low = p / kHalfParts * 2 * kHalfParts + p % kHalfParts;
      sums.part[p] = parts[low] + parts[low + kHalfParts];
    } else {
      sums.part[p] = [&]<int... I>(std::integer_sequence<int, I...>) {
        constexpr int kHalf = static_cast<int>(Half);
        const auto x = parts[2 * p];
        const auto y = parts[2 * p + 1];
        return __builtin_shufflevector(x, y, (I / kHalf * 2 * kHalf + I % kHalf)...) +
               __builtin_shufflevector(x, y, (I / kHalf * 2 * kHalf + I % kHalf + kHalf)...);
      }(std::make_integer_sequence<int, static_cast<int>(kPerPart)>{});
    }
  }
  return sums;
}

/// Computes totals[k] = tree_sum(sums[k]) for N vectors at once, with bit-identical results. N must
/// be a power of two and at least the SIMD width. `totals` must be aligned to 64 bytes.
template <class T, std::size_t N, std::size_t Half = Lanes<T>::kCount / 2>
[[gnu::always_inline]] inline void tree_sums(const Lanes<T> (&sums)[N], T* totals) {
  Lanes<T> halves[N / 2];
#pragma GCC unroll 16
  for (std::size_t k = 0; k < N / 2; ++k) {
    halves[k] = add_halves<Half>(sums[2 * k], sums[2 * k + 1]);
  }
  if constexpr (Half > 1) {
    tree_sums<T, N / 2, Half / 2>(halves, totals);
  } else {
    for (std::size_t k = 0; k < N / 2; ++k) {
      halves[k].store(totals + k * Lanes<T>::kCount);
    }
  }
}

}  // namespace GRADMILL_ISA
}  // namespace gradmill::ml
