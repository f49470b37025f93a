// Natural sort order for file names, in which "part2" precedes "part10".
#pragma once

#include <string_view>

namespace gradmill::formats {

/// Returns whether `a` sorts before `b`. Runs of digits are compared numerically and other text
/// bytewise. Names that differ only in leading zeros are compared bytewise, so the order is total.
[[nodiscard]] bool natural_less(std::string_view a, std::string_view b);

}  // namespace gradmill::formats
