// Parsing of numeric fields in text files.
#pragma once

#include <string_view>

namespace gradmill::formats {

/// The reason why a field could not be parsed as a number, or kNone on success.
enum class NumberParseError { kNone, kNotANumber, kNotFinite, kOutOfRange };

/// Parses `text`, which must have no surrounding whitespace, and stores the nearest double in
/// `value`. Underflow yields zero; overflow, NaN and infinity are reported as errors.
[[nodiscard]] NumberParseError parse_number(std::string_view text, double& value);

}  // namespace gradmill::formats
