// Password input. Passwords are never arguments, which every user of the machine can read.
#pragma once

#include <atomic>
#include <ostream>
#include <string>

namespace gradmill::program {

/// Reads a new password. On a terminal, prompts twice with echo disabled; otherwise reads the first
/// line of stdin. Throws Error(kInvalidInput) if the two entries differ, and Error(kCancelled) if
/// `interrupted` becomes true.
[[nodiscard]] std::string read_new_password(std::ostream& prompts,
                                            const std::atomic<bool>& interrupted);

}  // namespace gradmill::program
