// Stateless random numbers, which depend only on a key.
#pragma once

#include <string_view>

namespace gradmill {

/// Returns a uniform number in [0, 1) from 53 bits of the key's SHA-256. Callers must delimit the
/// parts of a composite key.
[[nodiscard]] double keyed_draw(std::string_view key);

}  // namespace gradmill
