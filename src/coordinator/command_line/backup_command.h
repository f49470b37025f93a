// Implements `gradmill backup` and `gradmill restore`. The client links no SQL, so it delegates
// them to the coordinator program.
#pragma once

#include <string>
#include <vector>

namespace gradmill::coordinator {

/// Returns whether a command line, without the program name, starts with `backup` or `restore`.
[[nodiscard]] bool is_backup_command(const std::vector<std::string>& words);

/// Runs such a command line and returns the exit code. Throws Error if the command fails.
[[nodiscard]] int run_backup_command(const std::vector<std::string>& words);

}  // namespace gradmill::coordinator
