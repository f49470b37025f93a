// Lossy encodings that make the messages of a round smaller. They are bit-identical everywhere.
#pragma once

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <limits>
#include <span>
#include <vector>

#include "base/error.h"

namespace gradmill::ml {

/// Blocks of 8-bit values with one scale each (absmax quantisation, Dettmers et al. 2022). A
/// value's error is at most 1/254 of the largest magnitude in its block.
template <class T>
struct Quantized {
  std::vector<T> scales{};  ///< NaN for a block with a value that is not finite.
  std::vector<std::int8_t> codes{};

  /// Appends blocks of `width` values. The last block may be shorter.
  void append(std::span<const T> values, std::size_t width) {
    for (std::size_t at = 0; at < values.size(); at += width) {
      append_block(values.subspan(at, std::min(width, values.size() - at)));
    }
  }

  /// Throws Error(kInvalidInput) unless there are `size` values in blocks of `width`.
  void check_shape(std::size_t size, std::size_t width) const {
    require_input(codes.size() == size && scales.size() == (size + width - 1) / width,
                  "a quantised array has the wrong size");
  }

  /// Adds `factor` times a block to the values at `sum`. The shape must have been checked.
  void add_block(std::size_t block, std::size_t width, T factor, T* sum) const {
    const std::int8_t* const first = &codes[block * width];
    const std::size_t size = std::min(width, codes.size() - block * width);
    const T scale = factor * scales[block];
    for (std::size_t n = 0; n < size; ++n) {
      sum[n] += scale * static_cast<T>(first[n]);
    }
  }

  /// Adds `factor` times all values to `sum`. Throws like check_shape().
  void add_to(std::span<T> sum, std::size_t width, T factor = 1) const {
    check_shape(sum.size(), width);
    for (std::size_t block = 0; block < scales.size(); ++block) {
      add_block(block, width, factor, &sum[block * width]);
    }
  }

 private:
  void append_block(std::span<const T> block) {
    constexpr T kCodeMax = 127;
    constexpr auto kNegligible = static_cast<T>(1e-30);  // Keeps the scale a normal number.
    // Magnitudes are ordered like their bits, with NaN as the largest.
    using Bits = std::conditional_t<sizeof(T) == 4, std::int32_t, std::int64_t>;
    Bits largest = 0;
    for (const T value : block) {
      largest = std::max(largest, std::bit_cast<Bits>(std::abs(value)));
    }
    const auto peak = std::bit_cast<T>(largest);
    codes.resize(codes.size() + block.size());
    if (!std::isfinite(peak) || peak < kNegligible) {
      scales.push_back(std::isfinite(peak) ? 0 : std::numeric_limits<T>::quiet_NaN());
      return;
    }
    scales.push_back(peak / kCodeMax);
    const T inverse = kCodeMax / peak;
    const T* const values = block.data();
    std::int8_t* const first = &codes[codes.size() - block.size()];
    for (std::size_t n = 0; n < block.size(); ++n) {
      first[n] = static_cast<std::int8_t>(values[n] * inverse + std::copysign(T{0.5}, values[n]));
    }
  }
};

/// Rounds to bfloat16, which keeps the range of a float and 8 bits of its precision.
template <class T>
[[nodiscard]] std::vector<std::uint16_t> to_bfloat16(const std::vector<T>& values) {
  std::vector<std::uint16_t> halves(values.size());
  std::ranges::transform(values, halves.begin(), [](T value) {
    const auto bits = std::bit_cast<std::uint32_t>(static_cast<float>(value));
    return static_cast<std::uint16_t>((bits + 0x8000U) >> 16U);
  });
  return halves;
}

template <class T>
[[nodiscard]] std::vector<T> from_bfloat16(const std::vector<std::uint16_t>& halves) {
  std::vector<T> values(halves.size());
  std::ranges::transform(halves, values.begin(), [](std::uint32_t half) {
    return static_cast<T>(std::bit_cast<float>(half << 16U));
  });
  return values;
}

}  // namespace gradmill::ml
