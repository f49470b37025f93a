// Spells and serialises diagnostics. All functions are thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gradmill/diagnostic.h"

namespace gradmill {

using Diagnostics = std::vector<Diagnostic>;

/// Returns an option as a shell user types it, such as "--class-weight balanced".
[[nodiscard]] std::string command_line_spelling(const std::string& option,
                                                const std::optional<std::string>& value = {});

/// Serialises a diagnostic as one line of JSON, so that any text field can store or send it.
/// Escapes everything that is not plain text, and truncates each member to 2,000 bytes.
[[nodiscard]] std::string encode_diagnostic(const Diagnostic& diagnostic);

/// Reverses encode_diagnostic(). Any other text becomes
/// the message of an unclassified diagnostic.
[[nodiscard]] Diagnostic decode_diagnostic(std::string_view text);

}  // namespace gradmill
