// The machine and account in which the process runs.
#pragma once

#include <optional>
#include <string>

namespace gradmill {

/// Returns nullopt if the variable is unset. No other thread may be changing the environment.
[[nodiscard]] std::optional<std::string> environment_variable(const char* name);

/// Returns an XDG base directory: the value of `variable`, or else `fallback` under HOME. Returns
/// nullopt if both variables are unset or empty.
[[nodiscard]] std::optional<std::string> xdg_directory(const char* variable, const char* fallback);

/// Returns this machine's host name.
[[nodiscard]] std::string machine_name();

}  // namespace gradmill
