// The locations of the checkout and of the build. Only paths.cc is compiled with them, so that all
// checkouts share the other objects through ccache.
#pragma once

#include <string>
#include <string_view>

namespace gradmill {

/// Returns the absolute path of a file in the repository.
[[nodiscard]] std::string source_path(std::string_view relative);

/// Returns the absolute path of a file in the build directory, such as "bin/client".
[[nodiscard]] std::string build_path(std::string_view relative);

/// Returns the absolute path of data/letters.
[[nodiscard]] inline std::string letters_directory() { return source_path("data/letters"); }

}  // namespace gradmill
