#include "table/notation.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

namespace gradmill::table {

std::string Notation::format(double value) const {
  const double size = std::abs(value);
  const bool is_fixed = exponent() == 0 && size < 1e21 && (size == 0 || size > 1e-21);
  const auto style = is_fixed ? std::chars_format::fixed : std::chars_format::scientific;
  std::array<char, 32 + UINT8_MAX> buffer{};
  std::string text(buffer.begin(), std::to_chars(buffer.begin(), buffer.end(), size, style).ptr);
  const std::size_t digits_end = std::min(text.find('e'), text.size());
  const std::size_t point = std::min(text.find('.'), digits_end);
  if (places > 0 && digits_end - point <= places) {
    text.assign(buffer.begin(),
                std::to_chars(buffer.begin(), buffer.end(), size, style, places).ptr);
  }
  if (width > point) {
    text.insert(0, width - point, '0');
  } else if (width == 0 && text.starts_with("0.")) {
    text.erase(0, 1);
  }
  std::ranges::replace(text, 'e', exponent() == 0 ? 'e' : exponent());
  std::ranges::replace(text, '.', decimal());
  return value < 0 ? '-' + text : text;
}

}  // namespace gradmill::table
