// The notation of a decimal number: what its text has in addition to its value.
#pragma once

#include <cstdint>
#include <string>

namespace gradmill::table {

/// A number format. A value is written with its shortest digits, and then padded with zeros.
struct Notation {
  static constexpr std::uint8_t kDecimalComma = 0x80;
  /// Marks a number that its format stores as a number, so that 1.234 cannot mean 1234.
  static constexpr std::uint8_t kExact = 0x02;

  std::uint8_t width = 1;    ///< The minimum number of digits before the decimal separator.
  std::uint8_t places = 0;   ///< The minimum number of digits after it.
  std::uint8_t symbols = 0;  ///< The exponent's letter or 0, plus any of the two flags.

  [[nodiscard]] constexpr char exponent() const {
    return static_cast<char>(symbols & ~(kDecimalComma | kExact));
  }
  [[nodiscard]] constexpr char decimal() const {
    return (symbols & kDecimalComma) == 0 ? '.' : ',';
  }
  [[nodiscard]] constexpr bool is_exact() const { return (symbols & kExact) != 0; }
  /// Returns the three members as the bytes of one integer, starting with the lowest.
  [[nodiscard]] constexpr unsigned code() const {
    return width + 0x100U * places + 0x10000U * symbols;
  }
  /// Returns the text of the finite number `value`.
  [[nodiscard]] std::string format(double value) const;
};

/// The layout of one number's text, as the parser found it.
struct NumberLayout {
  unsigned width = 0;    ///< The number of digits before the decimal separator.
  unsigned places = 0;   ///< The number of digits after it.
  unsigned symbols = 0;  ///< See Notation.
  bool has_leading_zero = false;
  bool has_padded_fraction = false;  ///< Whether it has more places than its value needs.
  /// Whether a notation stands for the text without a check. It does not for -0 or a 19-digit ID.
  bool is_regular = false;

  /// Returns whether the notation with this Notation::code() reproduces the text: the text has at
  /// least its digits on each side, and exactly as many where it is padded.
  [[nodiscard, gnu::always_inline]] bool fits(unsigned code) const {
    // One subtraction compares all bytes, without unpredictable branches. A borrow sets a high bit.
    const unsigned surplus = width + 0x100U * places + 0x10000U * symbols - code;
    const unsigned allowed = 0x7FU * static_cast<unsigned>(!has_leading_zero) +
                             0x7F00U * static_cast<unsigned>(!has_padded_fraction);
    return (surplus & ~allowed) == 0 && is_regular;
  }
};

}  // namespace gradmill::table
