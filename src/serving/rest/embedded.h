// Files embedded in the program at build time.
#pragma once

#include <map>
#include <string_view>

namespace gradmill::rest {

/// Returns the content of the files that CMakeLists.txt lists, by base name. The sample data has
/// its path in the repository instead.
[[nodiscard]] const std::map<std::string_view, std::string_view>& embedded_files();

/// Returns one of these files, or an empty view.
[[nodiscard]] std::string_view embedded_file(std::string_view name);

}  // namespace gradmill::rest
