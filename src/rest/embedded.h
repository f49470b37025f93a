// Files embedded in the program at build time.
#pragma once

#include <string_view>

namespace gradmill::rest {

/// Returns the file with this base name, or an empty view if CMakeLists.txt does not list it.
[[nodiscard]] std::string_view embedded_file(std::string_view name);

}  // namespace gradmill::rest
