#include "serving/rest/json_body.h"

#include <charconv>
#include <iterator>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "base/error.h"
#include "base/json_text.h"
#include "base/plain_text.h"
#include "net/rpc/limits.h"

namespace gradmill::rest {
namespace {

using nlohmann::json;

/// A SAX handler that limits the depth. The library's own callback takes quadratic time.
/// `Listener` has the methods of JsonListener.
template <class Listener>
class BoundedEvents final : public json::json_sax_t {
 public:
  explicit BoundedEvents(Listener& listener) : listener_(listener) {}

  bool null() override { return scalar(nullptr); }
  bool boolean(bool value) override { return scalar(value); }
  bool number_integer(std::int64_t value) override { return scalar(value); }
  bool number_unsigned(std::uint64_t value) override { return scalar(value); }
  bool number_float(double value, const std::string& /*text*/) override { return scalar(value); }
  bool string(std::string& value) override { return scalar(value); }
  bool binary(json::binary_t& /*bytes*/) override { return false; }  // Never occurs in JSON text.
  bool key(std::string& name) override {
    key_.swap(name);
    return true;
  }
  bool start_object(std::size_t /*size*/) override { return begin(json::value_t::object); }
  bool start_array(std::size_t /*size*/) override { return begin(json::value_t::array); }
  bool end_object() override { return end_array(); }
  bool end_array() override {
    --depth_;
    listener_.end();
    return true;
  }
  bool parse_error(std::size_t byte,
                   const std::string& token,
                   const json::exception& error) override {
    if (dynamic_cast<const json::out_of_range*>(&error) != nullptr) {
      throw invalid_input(fmt::format(
          "the number {} at byte {} is out of range for a double; use null for a missing value",
          quoted_value(token, 40),
          byte));
    }
    const bool is_no_number = token.ends_with('N') || token.ends_with('I');
    throw invalid_input(fmt::format(
        "the request body is not valid JSON at byte {}{}",
        byte,
        is_no_number ? "; JSON has no NaN or Infinity, so use null for a missing value" : ""));
  }
  [[nodiscard]] json::value_t root() const { return root_; }

 private:
  template <class Value>
  bool scalar(const Value& value) {
    listener_.scalar(key_, value);
    return true;
  }

  bool begin(json::value_t type) {
    if (++depth_ > rpc::kRecursionMax) {
      throw invalid_input("the request body is nested too deeply");
    }
    root_ = depth_ == 1 ? type : root_;
    listener_.begin(key_, type);
    return true;
  }

  Listener& listener_;
  std::string key_;
  int depth_ = 0;
  json::value_t root_ = json::value_t::null;
};

/// Constructs scalars in place, because the destructor of a temporary json is slow.
class TreeBuilder {
 public:
  explicit TreeBuilder(json& root) : root_(root) {
    constexpr std::size_t kUsualDepth = 4;
    open_.reserve(kUsualDepth);
    elements_.reserve(kBufferedElementsMax);
  }

  template <class Value>
  void scalar(const std::string& key, const Value& value) {
    if (open_.empty() || !open_.back()->is_array()) {
      put(key, value);
      return;
    }
    elements_.emplace_back(value);
    if (elements_.size() == kBufferedElementsMax) {
      append_elements();
    }
  }
  void begin(const std::string& key, json::value_t type) {
    append_elements();
    open_.push_back(&put(key, json(type)));
  }
  void end() {
    append_elements();
    open_.pop_back();
  }

 private:
  static constexpr std::size_t kBufferedElementsMax = 32;

  void append_elements() {
    if (!elements_.empty()) {
      auto& array = open_.back()->get_ref<json::array_t&>();
      array.insert(array.end(),
                   std::make_move_iterator(elements_.begin()),
                   std::make_move_iterator(elements_.end()));
      elements_.clear();
    }
  }

  json& put(const std::string& key, json value) {
    if (open_.empty()) {
      return root_ = std::move(value);
    }
    json& outer = *open_.back();
    return outer.is_array() ? outer.get_ref<json::array_t&>().emplace_back(std::move(value))
                            : outer[key] = std::move(value);
  }

  json& root_;
  std::vector<json*> open_;  // From the root inwards.
  // Buffers the innermost array's elements, so that a short row needs only one allocation.
  std::vector<json> elements_;
};

/// Returns the UTF-16 code unit of an escape at the start of `text`, or 0.
unsigned escaped_unit(std::string_view text) {
  unsigned unit = 0;
  if (text.size() >= 6 && text.starts_with("\\u")) {
    std::from_chars(text.data() + 2, text.data() + 6, unit, 16);
  }
  return unit;
}

/// Replaces unpaired surrogates with U+FFFD. JavaScript and Python write them for a truncated
/// emoji, and the parser would reject the whole request.
std::string replace_lone_surrogates(std::string text) {
  const auto half_at = [&](std::size_t at) {
    return escaped_unit(std::string_view(text).substr(at)) & 0xFC00U;
  };
  for (std::size_t at = 0; (at = text.find('\\', at)) != std::string::npos; at += 2) {
    const unsigned half = half_at(at);
    if (half == 0xD800 && half_at(at + 6) == 0xDC00) {
      at += 6;
    } else if (half == 0xD800 || half == 0xDC00) {
      text.replace(at + 2, 4, "fffd");
    }
  }
  return text;
}

/// Returns the type of the outermost value, which is null for any scalar.
json::value_t read_value(std::string_view text, auto& listener) {
  std::string repaired;
  if (text.contains("\\u")) {
    text = repaired = replace_lone_surrogates(std::string(text));
  }
  BoundedEvents events(listener);
  parse_json_events(text, events);
  return events.root();
}

void require_object(json::value_t root) {
  if (root != json::value_t::object) {
    throw invalid_input("the request body must be a JSON object");
  }
}

}  // namespace

void read_object(std::string_view text, JsonListener& listener) {
  require_object(read_value(text, listener));
}

json parse_object(std::string_view text) {
  json value;
  TreeBuilder builder(value);
  require_object(read_value(text, builder));
  return value;
}

json parse_object_or_array(std::string_view text) {
  json value;
  TreeBuilder builder(value);
  if (read_value(text, builder) == json::value_t::null) {
    throw invalid_input("the request body must be a JSON object or array");
  }
  return value;
}

std::string json_line(const nlohmann::ordered_json& json) {
  return plain_line(json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
}

}  // namespace gradmill::rest
