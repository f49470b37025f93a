// Files that the build has put into the program.
#pragma once

#include <string_view>

namespace gradmill::coordinator::web {

/// By its name without a folder; empty if CMakeLists.txt does not list it.
[[nodiscard]] std::string_view embedded_file(std::string_view name);

}  // namespace gradmill::coordinator::web
