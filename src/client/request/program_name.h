// The user-facing name of the client.
#pragma once

#include <string>

namespace gradmill::client {

/// Returns the program name for help texts and messages: "gradmill", even when run as `client`.
[[nodiscard]] const std::string& program_name();

}  // namespace gradmill::client
