// Fast parser for numbers without thousands separators or units. It is inline because it dominates
// the time to read a large table.
#pragma once

#include <array>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <limits>
#include <string_view>

#include <fast_float/fast_float.h>

#include "base/number.h"
#include "table/notation.h"

namespace gradmill::table {

/// The result of parsing a number at the start of a buffer.
struct PlainNumber {
  const char* end = nullptr;  ///< One past the last parsed character; null if parsing failed.
  double value = 0;           ///< The parsed value. Always finite and never -0.
};

/// Parses any number to the nearest double. This is the fallback of read_plain_number().
inline PlainNumber read_long_number(const char* at, const char* end, char decimal) {
  double value = 0;
  const auto result = fast_float::from_chars_advanced(
      at, end, value, fast_float::parse_options(fast_float::chars_format::general, decimal));
  return {result.ec == std::errc{} && std::isfinite(value) ? result.ptr : nullptr, value + 0.0};
}

/// Parses up to eight leading digits without branches, using SWAR (SIMD within a register). Eight
/// bytes must be readable. See Lemire, "Number Parsing at a Gigabyte per Second", 2021.
class EightBytes {
 public:
  explicit EightBytes(const char* at) {
    static_assert(std::endian::native == std::endian::little);
    std::memcpy(&values_, at, sizeof(values_));
    values_ ^= 0x3030'3030'3030'3030;
  }

  /// Returns the number of leading decimal digits, from 0 to 8.
  [[nodiscard, gnu::always_inline]] unsigned digits() const {
    const std::uint64_t above_nine =
        ((values_ + 0x7676'7676'7676'7676) | values_) & 0x8080'8080'8080'8080;
    return static_cast<unsigned>(std::countr_zero(above_nine)) / 8;
  }

  /// Returns the integer value of the first `count` digits, where 1 <= `count` <= digits().
  [[nodiscard, gnu::always_inline]] std::uint32_t number(unsigned count) const {
    std::uint64_t parts = values_ << (64 - 8 * count);
    // Each product adds a lane, times its weight, to the next lane.
    parts = (parts * (1 + (10U << 8U)) >> 8U) & 0x00FF'00FF'00FF'00FF;
    parts = (parts * (1 + (100U << 16U)) >> 16U) & 0x0000'FFFF'0000'FFFF;
    return static_cast<std::uint32_t>(parts * (1 + (10'000ULL << 32U)) >> 32U);
  }

  /// Returns number(4), with fewer instructions.
  [[nodiscard, gnu::always_inline]] std::uint32_t first_four() const {
    const std::uint32_t pairs =
        (static_cast<std::uint32_t>(values_) * (1 + (10U << 8U)) >> 8U) & 0x00FF'00FFU;
    return pairs * (1 + (100U << 16U)) >> 16U;
  }

 private:
  std::uint64_t values_ = 0;
};

inline constexpr auto kPowersOfTen = std::to_array<double>(
    {1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15});

/// Returns the double nearest to `digits` / 10^`places`, or 0 if the caller must use the fallback
/// parser. Calls fast_float's Eisel-Lemire conversion directly, to avoid scanning the digits twice.
[[gnu::always_inline]] inline double long_quotient(std::uint64_t digits, std::ptrdiff_t places) {
  const auto rounded =
      fast_float::compute_float<fast_float::binary_format<double>>(-places, digits);
  double value = 0;
  if (rounded.power2 >= 0) {
    fast_float::to_float(/*negative=*/false, rounded, value);
  }
  return value;
}

/// Parses a printf-style exponent with a sign and two digits ("e+05") and advances `at` past it.
/// Returns 0 and leaves `at` unchanged if there is no such exponent.
[[gnu::always_inline]] inline int take_short_exponent(const char*& at) {
  // In ASCII ',' lies between '+' and '-', which yields the sign without an unpredictable branch.
  const int sign = *at == 'e' || *at == 'E' ? ',' - at[1] : 0;
  if (sign * sign != 1 || !is_digit(at[2]) || !is_digit(at[3]) || is_digit(at[4])) {
    return 0;
  }
  const int size = (at[2] - '0') * 10 + (at[3] - '0');
  at += 4;
  return sign * size;
}

/// Completes read_plain_number() for a number with an exponent or over 15 digits. `digits` and
/// `layout` describe its `mantissa`.
[[gnu::always_inline]] inline PlainNumber finish_long_number(std::string_view mantissa,
                                                             const char* end,
                                                             char decimal,
                                                             std::uint64_t digits,
                                                             NumberLayout layout,
                                                             const auto& on_layout) {
  constexpr unsigned kDigitsMax = std::numeric_limits<std::uint64_t>::digits10;
  constexpr unsigned kRoundTripDigits = std::numeric_limits<double>::max_digits10;
  const char* const at = mantissa.data();
  const char* scan = at + mantissa.size();
  const unsigned count = layout.width + layout.places;
  // Programs print measurements like this. Checking their text would cost more than parsing it.
  if (*scan == 'e' || *scan == 'E') {
    layout.symbols |= static_cast<unsigned>(*scan);
    layout.is_regular = layout.width == 1 && count > 4 && count <= kDigitsMax;
    layout.has_padded_fraction |= count > kRoundTripDigits;
  } else {
    const bool is_below_one = layout.has_leading_zero && layout.width == 1;
    const bool is_short = count <= kRoundTripDigits + (is_below_one ? 4 : 0);
    layout.is_regular = layout.width < 8 && is_short;
    layout.has_padded_fraction |= !is_short;
  }
  on_layout(layout);
  const std::ptrdiff_t places = std::ptrdiff_t{layout.places} - take_short_exponent(scan);
  const bool is_all = count <= kDigitsMax && *scan != 'e' && *scan != 'E';
  const double size = is_all ? long_quotient(digits, places) : 0;
  return size > 0 ? PlainNumber{scan, size * (1 - 2 * static_cast<int>(*at == '-'))}
                  : read_long_number(at, end, decimal);
}

/// Parses a number with an optional minus sign, fraction and exponent from the start of [at, end).
/// The caller must check that the field ends after the number. `*end` must be a NUL byte.
/// `on_layout` receives the NumberLayout; returning it would spill the result from the registers.
[[gnu::always_inline]] inline PlainNumber read_plain_number(const char* at,
                                                            const char* end,
                                                            char decimal,
                                                            const auto& on_layout) {
  constexpr int kDigitsOfDouble = std::numeric_limits<double>::digits10;
  const auto minus = static_cast<std::int64_t>(*at == '-');  // Avoids an unpredictable branch.
  const char* scan = at + minus;
  std::uint64_t digits = 0;
  if (is_digit(*scan)) {  // The optional second digit is also handled without a branch.
    const auto second = static_cast<std::uint64_t>(scan[1] - '0');
    const auto has_second = static_cast<std::uint64_t>(second < 10);
    digits = static_cast<std::uint64_t>(*scan - '0');
    digits += has_second * (9 * digits + second);
    scan += 1 + has_second;
  }
  while (is_digit(*scan)) {
    digits = digits * 10 + static_cast<std::uint64_t>(*scan++ - '0');
  }
  std::ptrdiff_t count = scan - at - minus;
  std::ptrdiff_t places = 0;
  if (*scan == decimal) {
    const char* const fraction = ++scan;
    while (end - scan >= 8) {
      const EightBytes bytes(scan);
      const unsigned available = bytes.digits();
      if (available < 8) {
        if (available >= 4) {
          digits = digits * 10'000 + bytes.first_four();
          scan += 4;
        }
        break;
      }
      digits = digits * 100'000'000 + bytes.number(8);
      scan += 8;
    }
    while (is_digit(*scan)) {
      digits = digits * 10 + static_cast<std::uint64_t>(*scan++ - '0');
    }
    places = scan - fraction;
    count += places;
  }
  if (count == 0) {
    return {};
  }
  const NumberLayout layout = {
      .width = static_cast<unsigned>(count - places),
      .places = static_cast<unsigned>(places),
      .symbols = decimal == ',' ? Notation::kDecimalComma : 0U,
      .has_leading_zero = at[minus] == '0',
      .has_padded_fraction = scan[-1] == '0',
      .is_regular = scan[-1] != decimal && digits >= static_cast<std::uint64_t>(minus)};
  if (count > kDigitsOfDouble || *scan == 'e' || *scan == 'E') {
    return finish_long_number({at, scan}, end, decimal, digits, layout, on_layout);
  }
  on_layout(layout);
  // Both operands are exact, so the quotient is correctly rounded. See Clinger, "How to Read
  // Floating Point Numbers Accurately", 1990.
  const auto whole = static_cast<double>(static_cast<std::int64_t>(digits) * (1 - 2 * minus));
  return {scan, places == 0 ? whole : whole / kPowersOfTen[static_cast<std::size_t>(places)]};
}

}  // namespace gradmill::table
