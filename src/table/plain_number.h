// Numbers as programs write them. Reading a large table is little else, so that this is inline.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <limits>

#include "base/number.h"

namespace gradmill::table {

/// A number at the front of a text.
struct PlainNumber {
  const char* end = nullptr;  ///< Null if there is none.
  double value = 0;           ///< Finite, and never -0.
  /// 0: no decimal sign; 1: a sure one; 2: one that might group digits, as in 1.234.
  unsigned sign = 0;
};

/// The nearest double for any digits and exponent: std::from_chars is fast_float since GCC 12.
inline PlainNumber read_long_number(const char* at, const char* end, char decimal) {
  std::array<char, 32> copy{};
  const char* from = at;
  if (decimal == ',') {
    const std::ptrdiff_t size = std::min(end - at, std::ssize(copy));
    std::copy_n(at, size, copy.data());
    // A point groups digits here, and is no part of a plain number.
    char* const sign = std::find_if(
        copy.data(), &copy.back(), [](char byte) { return byte == ',' || byte == '.'; });
    *sign = *sign == ',' ? '.' : '\0';
    from = copy.data();
    end = from + size;
  }
  double value = 0;
  const auto result = std::from_chars(from, end, value);
  return {result.ec == std::errc{} ? at + (result.ptr - from) : nullptr, value + 0.0};
}

/// Eight bytes that are read at once, without a branch on how many digits they begin with: Lemire,
/// Number Parsing at a Gigabyte per Second, 2021.
class EightBytes {
 public:
  explicit EightBytes(const char* at) {
    static_assert(std::endian::native == std::endian::little);
    std::memcpy(&values_, at, sizeof(values_));
    values_ ^= 0x3030'3030'3030'3030;
  }

  /// How many stand at the front.
  [[nodiscard, gnu::always_inline]] unsigned digits() const {
    const std::uint64_t above_nine =
        ((values_ + 0x7676'7676'7676'7676) | values_) & 0x8080'8080'8080'8080;
    return static_cast<unsigned>(std::countr_zero(above_nine)) / 8;
  }

  /// Of so many digits, at least one. Pairs are joined, then fours, then all.
  [[nodiscard, gnu::always_inline]] std::uint32_t number(unsigned count) const {
    std::uint64_t parts = values_ << (64 - 8 * count);
    parts = (parts * 10 + (parts >> 8U)) & 0x00FF'00FF'00FF'00FF;
    parts = (parts * 100 + (parts >> 16U)) & 0x0000'FFFF'0000'FFFF;
    return static_cast<std::uint32_t>(parts * 10'000 + (parts >> 32U));
  }

 private:
  std::uint64_t values_ = 0;
};

/// All of them are exact.
inline constexpr auto kPowersOfTen =
    std::to_array<double>({1,    1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,  1e8,  1e9,  1e10, 1e11,
                           1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22});

/// The double nearest to `digits` / 10^`places`, or 0 if this cannot tell. Both are exact in the 64
/// bits of x87, and to round twice does harm only if the first result is halfway between doubles.
[[gnu::always_inline]] inline double long_quotient(std::uint64_t digits, std::ptrdiff_t places) {
  if (std::numeric_limits<long double>::digits != 64 || places < 0 ||
      places >= std::ssize(kPowersOfTen)) {
    return 0;
  }
  const long double quotient =
      static_cast<long double>(digits) / kPowersOfTen[static_cast<std::size_t>(places)];
  std::uint64_t significand = 0;
  std::memcpy(&significand, &quotient, sizeof(significand));
  return significand % 2048 == 1024 ? 0 : static_cast<double>(quotient);
}

/// Takes an exponent with a sign and two digits, as printf writes it; 0 if there is no such one.
[[gnu::always_inline]] inline int take_short_exponent(const char*& at) {
  // The comma lies between the signs, and no branch could foresee which of them comes.
  const int sign = *at == 'e' || *at == 'E' ? ',' - at[1] : 0;
  if (sign * sign != 1 || !is_digit(at[2]) || !is_digit(at[3]) || is_digit(at[4])) {
    return 0;
  }
  const int size = (at[2] - '0') * 10 + (at[3] - '0');
  at += 4;
  return sign * size;
}

/// Reads sign, digits, decimals and exponent, and leaves it to the caller whether the field ends
/// there. A zero byte must stand at `end`.
[[gnu::always_inline]] inline PlainNumber read_plain_number(const char* at,
                                                            const char* end,
                                                            char decimal) {
  constexpr int kDigitsOfDouble = std::numeric_limits<double>::digits10;
  constexpr int kDigitsMax = std::numeric_limits<std::uint64_t>::digits10;
  const auto minus = static_cast<std::int64_t>(*at == '-');  // No branch could foresee it.
  const char* scan = at + minus;
  std::uint64_t digits = 0;
  if (is_digit(*scan)) {  // Nor whether a second digit follows.
    const auto second = static_cast<std::uint64_t>(scan[1] - '0');
    const auto is_there = static_cast<std::uint64_t>(second < 10);
    digits = static_cast<std::uint64_t>(*scan - '0');
    digits += is_there * (9 * digits + second);
    scan += 1 + is_there;
  }
  while (is_digit(*scan)) {
    digits = digits * 10 + static_cast<std::uint64_t>(*scan++ - '0');
  }
  std::ptrdiff_t count = scan - at - minus;
  std::ptrdiff_t places = 0;
  unsigned sign = 0;
  if (*scan == decimal) {
    const char* const fraction = ++scan;
    for (; end - scan >= 8 && EightBytes(scan).digits() == 8; scan += 8) {
      digits = digits * 100'000'000 + EightBytes(scan).number(8);
    }
    while (is_digit(*scan)) {
      digits = digits * 10 + static_cast<std::uint64_t>(*scan++ - '0');
    }
    places = scan - fraction;
    sign = 1;
    if (places == 3) {
      sign +=
          static_cast<unsigned>(count >= 1 && count <= 3) & static_cast<unsigned>(at[minus] != '0');
    }
    count += places;
  }
  if (count == 0) {
    return {};
  }
  if (count > kDigitsOfDouble || *scan == 'e' || *scan == 'E') {
    places -= take_short_exponent(scan);
    const bool is_all = count <= kDigitsMax && *scan != 'e' && *scan != 'E';
    const double size = is_all ? long_quotient(digits, places) : 0;
    PlainNumber number = size > 0 ? PlainNumber{scan, size * static_cast<double>(1 - 2 * minus)}
                                  : read_long_number(at, end, decimal);
    number.sign = sign;
    return number;
  }
  // Both parts of the quotient are exact, so that it is the nearest double: Clinger, How to Read
  // Floating Point Numbers Accurately, 1990.
  const auto whole = static_cast<double>(static_cast<std::int64_t>(digits) * (1 - 2 * minus));
  return {scan, places == 0 ? whole : whole / kPowersOfTen[static_cast<std::size_t>(places)], sign};
}

}  // namespace gradmill::table
