// JSON of strangers, as a tree or part by part.
#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

namespace gradmill::coordinator::web {

/// Hears the parts of a JSON text in their order.
class JsonListener {
 public:
  virtual ~JsonListener() = default;
  /// What is neither an object nor an array. `key` is its name in an object, else of no meaning.
  virtual void scalar(const std::string& key, nlohmann::json value) = 0;
  /// An object or an array, whose parts follow up to end().
  virtual void begin(const std::string& key, nlohmann::json::value_t type) = 0;
  virtual void end() = 0;
};

/// Tells `listener` of the object that all of `text` is, nested no deeper than the Thrift port
/// allows. Throws Error(kInvalidInput) that names the culprit, and what the listener throws.
void read_object(std::string_view text, JsonListener& listener);
/// As read_object(), into a tree.
[[nodiscard]] nlohmann::json parse_object(std::string_view text);

/// On one line that is fit for a terminal, whatever its strings hold.
[[nodiscard]] std::string json_line(const nlohmann::ordered_json& json);

}  // namespace gradmill::coordinator::web
