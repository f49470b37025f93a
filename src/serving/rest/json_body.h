// Parses untrusted JSON, as a tree or as a stream of events.
#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

namespace gradmill::rest {

/// Receives the values of a JSON text in order.
class JsonListener {
 public:
  virtual ~JsonListener() = default;
  /// Reports a scalar. `key` is meaningful only within an object.
  virtual void scalar(const std::string& key, nlohmann::json value) = 0;
  /// Reports an object or an array. Its elements follow, up to the matching end().
  virtual void begin(const std::string& key, nlohmann::json::value_t type) = 0;
  virtual void end() = 0;
};

/// Parses `text`, which must be an object within the RPC depth limit. Throws Error(kInvalidInput),
/// and propagates the listener's exceptions.
void read_object(std::string_view text, JsonListener& listener);
/// Parses like read_object() and returns the tree.
[[nodiscard]] nlohmann::json parse_object(std::string_view text);
/// Like parse_object(), but also accepts an array.
[[nodiscard]] nlohmann::json parse_object_or_array(std::string_view text);

/// Serialises JSON on one line, with terminal control characters escaped.
[[nodiscard]] std::string json_line(const nlohmann::ordered_json& json);

}  // namespace gradmill::rest
