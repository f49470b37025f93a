// Numbers in the fields of text files.
#pragma once

#include <string_view>

namespace gradmill::formats {

enum class NumberFault { kNone, kNotANumber, kNotFinite, kOutOfRange };

/// The double nearest to what `text` spells, without blanks around it; a number too small
/// for one becomes zero.
[[nodiscard]] NumberFault parse_number(std::string_view text, double& value);

}  // namespace gradmill::formats
