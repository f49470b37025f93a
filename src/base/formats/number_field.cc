#include "base/formats/number_field.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <system_error>

#include "base/number.h"

namespace gradmill::formats {
namespace {

bool is_nan_or_infinity(std::string_view unsigned_text) {
  std::string start(unsigned_text.substr(0, 3));
  std::transform(start.begin(), start.end(), start.begin(), [](char byte) {
    return byte >= 'A' && byte <= 'Z' ? static_cast<char>(byte - 'A' + 'a') : byte;
  });
  return start == "nan" || start == "inf";
}

/// Returns whether the decimal number in `unsigned_text` is less than 1.
bool is_below_one(std::string_view unsigned_text) {
  const std::size_t mark = std::min(unsigned_text.find_first_of("eE"), unsigned_text.size());
  const std::string_view digits = unsigned_text.substr(0, mark);
  const auto point = static_cast<std::int64_t>(std::min(digits.find('.'), digits.size()));
  const auto first = static_cast<std::int64_t>(digits.find_first_of("123456789"));
  // The number of significant digits before the decimal point; negative for values below 0.1.
  const std::int64_t places = point - first + (first > point ? 1 : 0);
  std::string_view power = unsigned_text.substr(std::min(mark + 1, unsigned_text.size()));
  if (power.starts_with('+')) {
    power.remove_prefix(1);
  }
  const std::optional<std::int32_t> exponent = parse_integer<std::int32_t>(power);
  return exponent || power.empty() ? places + exponent.value_or(0) <= 0 : power.starts_with('-');
}

template <class Number>
NumberParseError parse(std::string_view text, Number& value) {
  if (text.starts_with('+')) {
    text.remove_prefix(1);
    if (text.starts_with('-')) {
      return NumberParseError::kNotANumber;
    }
  }
  const std::string_view unsigned_text = text.substr(text.starts_with('-') ? 1 : 0);
  if (is_nan_or_infinity(unsigned_text)) {
    return NumberParseError::kNotFinite;
  }
  const char* const end = text.data() + text.size();
  const auto result = std::from_chars(text.data(), end, value);
  if (result.ec == std::errc::result_out_of_range && result.ptr == end) {
    // from_chars does not distinguish overflow from underflow.
    value = 0;
    return is_below_one(unsigned_text) ? NumberParseError::kNone : NumberParseError::kOutOfRange;
  }
  return result.ec == std::errc{} && result.ptr == end ? NumberParseError::kNone
                                                       : NumberParseError::kNotANumber;
}

}  // namespace

NumberParseError parse_number(std::string_view text, double& value) { return parse(text, value); }

}  // namespace gradmill::formats
