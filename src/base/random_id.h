// Unique identifiers.
#pragma once

#include <string>

namespace gradmill {

/// Returns `digits` random hexadecimal digits. They are not reproducible, so results must never
/// depend on them.
[[nodiscard]] std::string random_id(unsigned digits);

}  // namespace gradmill
