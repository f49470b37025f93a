// Numbers as programs write them. Reading a large table is little else, so that this is inline.
#pragma once

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include "base/number.h"

namespace gradmill::table {

/// A number at the front of a text.
struct PlainNumber {
  const char* end = nullptr;  ///< Null if there is none.
  double value = 0;           ///< Finite, and never -0.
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

/// Tests eight bytes at once: Lemire, Number Parsing at a Gigabyte per Second, 2021.
inline bool are_eight_digits(const char* at) {
  std::uint64_t bytes = 0;
  std::memcpy(&bytes, at, sizeof(bytes));
  return (((bytes + 0x4646'4646'4646'4646) | (bytes - 0x3030'3030'3030'3030)) &
          0x8080'8080'8080'8080) == 0;
}

/// Reads sign, digits, decimals and exponent, and leaves it to the caller whether the field ends
/// there. A zero byte must stand at `end`.
[[gnu::always_inline]] inline PlainNumber read_plain_number(const char* at,
                                                            const char* end,
                                                            char decimal) {
  static constexpr auto kPowers = std::to_array<double>(
      {1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15});
  const auto minus = static_cast<std::int64_t>(*at == '-');  // No branch could foresee it.
  const char* scan = at + minus;
  std::uint64_t digits = 0;
  while (is_digit(*scan)) {
    digits = digits * 10 + static_cast<std::uint64_t>(*scan++ - '0');
  }
  std::ptrdiff_t count = scan - at - minus;
  std::ptrdiff_t places = 0;
  if (*scan == decimal) {
    const char* const fraction = ++scan;
    if (end - scan >= 12 && are_eight_digits(scan) && are_eight_digits(scan + 4)) {
      return read_long_number(at, end, decimal);  // Else most of these would be read twice.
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
  if (count >= std::ssize(kPowers) || *scan == 'e' || *scan == 'E') {
    return read_long_number(at, end, decimal);
  }
  // Both parts of the quotient are exact, so that it is the nearest double: Clinger, How to Read
  // Floating Point Numbers Accurately, 1990.
  const auto whole = static_cast<double>(static_cast<std::int64_t>(digits) * (1 - 2 * minus));
  return {scan, places == 0 ? whole : whole / kPowers[static_cast<std::size_t>(places)]};
}

}  // namespace gradmill::table
