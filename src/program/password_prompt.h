// Passwords, which have no place among arguments: all users of a machine can read those.
#pragma once

#include <atomic>
#include <ostream>
#include <string>

namespace gradmill::program {

/// At a terminal asks twice, without showing what is typed; else takes the first line of stdin.
/// Throws Error: kInvalidInput if the two differ, kCancelled once `interrupted`.
[[nodiscard]] std::string read_new_password(std::ostream& prompts,
                                            const std::atomic<bool>& interrupted);

}  // namespace gradmill::program
