// Parsing of untrusted JSON embedded in model files.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

namespace gradmill::formats {

/// Parses `text` as a single JSON object. Throws Error(kInvalidInput), prefixed with `what`, if it
/// is malformed, has a duplicate key, nests more than three levels deep or exceeds 100,000 values.
[[nodiscard]] nlohmann::json parse_strict_json(std::string_view text, const std::string& what);

/// Converts a JSON object to a string map. Throws Error(kInvalidInput), prefixed with `what`,
/// unless `object` is an object whose values are all strings.
[[nodiscard]] std::map<std::string, std::string> to_string_map(const nlohmann::json& object,
                                                               const std::string& what);

}  // namespace gradmill::formats
