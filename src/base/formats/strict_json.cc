#include "base/formats/strict_json.h"

#include <cstddef>
#include <set>
#include <vector>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/json_text.h"

namespace gradmill::formats {
namespace {

using nlohmann::json;

// Limits the memory that a short input with many values can make the parser allocate.
constexpr std::size_t kValuesMax = 100'000;
constexpr std::size_t kDepthMax = 3;  // A safetensors header nests root, tensor and shape.

/// A parser callback that rejects duplicate keys and enforces the size and depth limits.
class JsonValidator {
 public:
  explicit JsonValidator(const std::string& what) : what_(what) {}

  void on_event(json::parse_event_t event, const json& parsed) {
    if (++values_ > kValuesMax) {
      throw invalid_input(what_ + " has too many values");
    }
    switch (event) {
      case json::parse_event_t::object_start:
      case json::parse_event_t::array_start:
        keys_.emplace_back();
        if (keys_.size() > kDepthMax) {
          throw invalid_input(what_ + " is nested too deeply");
        }
        break;
      case json::parse_event_t::object_end:
      case json::parse_event_t::array_end:
        keys_.pop_back();
        break;
      case json::parse_event_t::key:
        if (!keys_.back().insert(parsed.get<std::string>()).second) {
          throw invalid_input(what_ + " has " + in_quotes(parsed.get_ref<const std::string&>()) +
                              " twice");
        }
        break;
      case json::parse_event_t::value:
        break;
    }
  }

 private:
  const std::string& what_;
  std::size_t values_ = 0;
  std::vector<std::set<std::string>> keys_;  ///< The keys seen so far at each nesting level.
};

}  // namespace

json parse_strict_json(std::string_view text, const std::string& what) {
  // The parser treats NUL as the end of input and would ignore anything after it.
  if (!text.starts_with('{') || text.contains('\0')) {
    throw invalid_input(what + " is not JSON");
  }
  JsonValidator guard(what);
  const auto watch = [&guard](int /*depth*/, json::parse_event_t event, const json& parsed) {
    guard.on_event(event, parsed);
    return true;
  };
  try {
    return parse_json(text, OnMalformed::kThrow, watch);
  } catch (const json::parse_error& error) {
    throw invalid_input(fmt::format("{} is not JSON: syntax error at byte {}", what, error.byte));
  } catch (const json::exception&) {
    throw invalid_input(what + " is not JSON");
  }
}

std::map<std::string, std::string> to_string_map(const json& object, const std::string& what) {
  std::map<std::string, std::string> result;
  if (!object.is_object()) {
    throw invalid_input(what + " is not a JSON object");
  }
  for (const auto& [key, value] : object.items()) {
    if (!value.is_string()) {
      throw invalid_input(what + ' ' + in_quotes(key) + " is not a string");
    }
    result.emplace(key, value.get<std::string>());
  }
  return result;
}

}  // namespace gradmill::formats
