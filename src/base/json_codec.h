// Converts values to and from JSON, by the lists of fields that base/fields.h describes. A type may
// instead define write_json(value) and read_json(source, value) in its namespace.
#pragma once

#include <algorithm>
#include <chrono>
#include <cmath>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/fields.h"
#include "base/json_text.h"

namespace gradmill {

/// Overloads for each kind of value. As members, they can call each other in any order.
///
/// The library's own conversions would truncate integers and lose non-finite numbers.
struct JsonMapping {
  using Json = nlohmann::json;

  static void require_valid(bool condition, const char* what) {
    if (!condition) {
      throw invalid_input(std::string("invalid ") + what);
    }
  }

  template <class T>
  static Json write(const T& value) {
    if constexpr (std::integral<T> || std::same_as<T, std::string>) {
      return value;
    } else if constexpr (requires { write_json(value); }) {
      return write_json(value);
    } else if constexpr (std::is_enum_v<T>) {
      return enum_names(value).at(static_cast<std::size_t>(value));
    } else if constexpr (requires { as_tuple(value); }) {
      return std::apply([](const auto&... item) { return Json::array({write(item)...}); },
                        as_tuple(value));
    } else {
      Json object = Json::object();
      visit_fields(value, [&](std::string_view key, const auto& field) {
        object[std::string(key)] = write(field);
      });
      return object;
    }
  }

  template <class T>
  static void read(const Json& source, T& value) {
    if constexpr (std::same_as<T, bool> || std::same_as<T, std::string>) {
      source.get_to(value);
    } else if constexpr (requires { read_json(source, value); }) {
      read_json(source, value);
    } else if constexpr (std::integral<T>) {
      require_valid(source.is_number_unsigned() ? std::in_range<T>(source.get<std::uint64_t>())
                                                : source.is_number_integer() &&
                                                      std::in_range<T>(source.get<std::int64_t>()),
                    "integer");
      source.get_to(value);
    } else if constexpr (std::is_enum_v<T>) {
      const auto names = enum_names(value);
      const auto found = std::find(names.begin(), names.end(), source.get<std::string>());
      require_valid(found != names.end(), "name");
      value = static_cast<T>(found - names.begin());
    } else if constexpr (requires { as_tuple(value); }) {
      require_valid(source.is_array(), "array");
      auto next = source.begin();
      std::apply(
          [&](auto&... item) { ((next == source.end() ? void() : read(*next++, item)), ...); },
          as_tuple(value));
    } else {
      require_valid(source.is_object(), "object");
      visit_fields(value, [&](std::string_view key, auto& field) {
        if (const auto found = source.find(std::string(key)); found != source.end()) {
          read(*found, field);
        }
      });
    }
  }

  static Json write(double value) {
    if (std::isfinite(value)) {
      return value;
    }
    return std::isnan(value) ? "nan" : value > 0 ? "inf" : "-inf";
  }
  static void read(const Json& source, double& value) {
    require_valid(source.is_number() || source == "nan" || source == "inf" || source == "-inf",
                  "number");
    value = source.is_number() ? source.get<double>() : std::stod(source.get<std::string>());
  }

  static Json write(const Digest& digest) { return digest.hex(); }
  static void read(const Json& source, Digest& digest) {
    const std::optional<Digest> parsed = parse_digest(source.get<std::string>());
    require_valid(parsed.has_value(), "digest");
    digest = parsed.value_or(Digest());
  }

  static Json write(std::chrono::milliseconds duration) { return duration.count(); }
  static void read(const Json& source, std::chrono::milliseconds& duration) {
    std::int64_t count = 0;
    read(source, count);
    duration = std::chrono::milliseconds(count);
  }

  static Json write(const std::pair<std::string, std::string>& pair) {
    return Json::array({pair.first, pair.second});
  }
  static void read(const Json& source, std::pair<std::string, std::string>& pair) {
    source.get_to(pair);
  }

  template <class T>
  static Json write(const std::optional<T>& value) {
    return value ? write(*value) : Json();
  }
  template <class T>
  static void read(const Json& source, std::optional<T>& value) {
    if (!source.is_null()) {
      read(source, value.emplace());
    }
  }

  template <class T>
  static Json write(const std::vector<T>& items) {
    Json array = Json::array();
    for (const T& item : items) {
      array.push_back(write(item));
    }
    return array;
  }
  template <class T>
  static void read(const Json& source, std::vector<T>& items) {
    for (const Json& item : source.get_ref<const Json::array_t&>()) {
      read(item, items.emplace_back());
    }
  }

  template <class T>
  static Json write(const std::map<std::string, T>& items) {
    Json object = Json::object();
    for (const auto& [key, item] : items) {
      object[key] = write(item);
    }
    return object;
  }
  template <class T>
  static void read(const Json& source, std::map<std::string, T>& items) {
    for (const auto& [key, item] : source.get_ref<const Json::object_t&>()) {
      read(item, items[key]);
    }
  }
};

/// Numbers round-trip exactly, keys are sorted, and invalid UTF-8 is replaced.
template <class T>
[[nodiscard]] std::string encode_json(const T& value) {
  return JsonMapping::write(value).dump(
      -1, ' ', /*ensure_ascii=*/false, nlohmann::json::error_handler_t::replace);
}

/// A missing field keeps its default value. Throws Error(kInvalidInput).
template <class T>
[[nodiscard]] T decode_json(std::string_view text) try {
  T value{};
  JsonMapping::read(parse_json(text), value);
  return value;
} catch (const nlohmann::json::exception& error) {
  throw invalid_input(std::string(error.what()).substr(0, 200));
}

}  // namespace gradmill
