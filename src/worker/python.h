// Locates the Python installation that runs worker processes.
#pragma once

#include <string>
#include <vector>

namespace gradmill::worker {

/// Returns GRADMILL_PYTHON, else gradmill-python beside this program, else python3 on PATH, else
/// an empty string.
[[nodiscard]] std::string python_executable();

/// Returns the command that runs a Python module.
[[nodiscard]] std::vector<std::string> python_command(const std::string& module);

}  // namespace gradmill::worker
