// Printing JSON that is safe to display on a terminal.
#pragma once

#include <iosfwd>
#include <string>

#include <nlohmann/json_fwd.hpp>

namespace gradmill::client {

/// Serialises `json` with `indent` spaces per level, or on one line if `indent` is -1. Control
/// characters in strings are escaped and invalid UTF-8 is replaced.
[[nodiscard]] std::string json_text(const nlohmann::ordered_json& json, int indent);
/// Pretty-prints `json` followed by a newline, and flushes the stream.
void write_json(std::ostream& to, const nlohmann::ordered_json& json);
/// Returns a copy of a JSON object without its top-level null members.
[[nodiscard]] nlohmann::ordered_json without_nulls(const nlohmann::ordered_json& object);
/// Prints `json` as a single line (JSON Lines), and flushes the stream.
void write_json_line(std::ostream& to, const nlohmann::ordered_json& json);

}  // namespace gradmill::client
