// Runs a command that prints credentials.
#pragma once

#include <chrono>
#include <string>

namespace gradmill::blob {

struct CommandOutput {
  std::string text{};     ///< Its standard output.
  std::string failure{};  ///< Such as "exited with status 1", or empty.
};

/// Runs `command` with /bin/sh. It shares this process's standard error and terminal, on which it
/// may ask for a password, and is killed after `timeout`. Thread-safe.
[[nodiscard]] CommandOutput run_shell_command(const std::string& command,
                                              std::chrono::seconds timeout);

}  // namespace gradmill::blob
