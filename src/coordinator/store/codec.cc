#include "coordinator/store/codec.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "coordinator/store/codec_fields.h"
#include "protocol/specification_check.h"

namespace gradmill::coordinator::storage {
namespace {

void require_valid(bool condition, const char* what) {
  if (!condition) {
    throw invalid_input(std::string("invalid ") + what);
  }
}

/// Overloads for each kind of value. As members, they can call each other in any order.
///
/// The library's own conversions would truncate integers and lose non-finite numbers.
struct JsonMapping {
  using Json = nlohmann::json;

  template <class T>
  static Json write(const T& value) {
    if constexpr (std::integral<T> || std::same_as<T, std::string>) {
      return value;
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

  static Json write(const ml::InputLayout& layout) { return layout.text(); }
  static void read(const Json& source, ml::InputLayout& layout) {
    layout = ml::InputLayout::from_text(source.get<std::string>());
  }

  static Json write(std::chrono::milliseconds duration) { return duration.count(); }
  static void read(const Json& source, std::chrono::milliseconds& duration) {
    std::int64_t count = 0;
    read(source, count);
    duration = std::chrono::milliseconds(count);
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

  static Json write(const std::shared_ptr<const JobSpecification>& job) {
    Json object = {{"shards", write(job->shards)}};
    if (const PredictionPlan* const plan = job->prediction()) {
      object["prediction"] = write(*plan);
    } else if (job->network() != nullptr) {
      object["network"] = write(*job->network());
    } else {
      object["training"] = write(job->training());
    }
    return object;
  }
  static void read(const Json& source, std::shared_ptr<const JobSpecification>& specification) {
    JobSpecification job;
    read(source.at("shards"), job.shards);
    if (source.contains("prediction")) {
      read(source.at("prediction"), job.plan.emplace<PredictionPlan>());
    } else if (source.contains("network")) {
      read(source.at("network"), job.plan.emplace<NetworkPlan>());
      check_specification(job);
    } else {
      read(source.at("training"), job.training());
      check_specification(job);
    }
    specification = std::make_shared<const JobSpecification>(std::move(job));
  }
};

}  // namespace

std::optional<Digest> parse_digest(std::string_view hex) {
  if (hex.size() != 2 * Digest::kBytes ||
      hex.find_first_not_of("0123456789abcdef") != std::string_view::npos) {
    return std::nullopt;
  }
  Digest digest;
  for (std::uint8_t& byte : digest.bytes) {
    std::from_chars(hex.data(), hex.data() + 2, byte, 16);
    hex.remove_prefix(2);
  }
  return digest;
}

template <class T>
std::string Codec<T>::encode(const T& value) {
  return JsonMapping::write(value).dump(
      -1, ' ', /*ensure_ascii=*/true, nlohmann::json::error_handler_t::replace);
}

template <class T>
T Codec<T>::decode(std::string_view text) {
  std::string cause;
  try {
    T value{};
    const nlohmann::json source = parse_json(text);
    JsonMapping::read(source, value);
    if constexpr (std::same_as<T, ModelVersion>) {
      LegacyNetworks networks;
      JsonMapping::read(source, networks);
      networks.upgrade(value);
    }
    if constexpr (std::same_as<T, JobAdded>) {
      require_valid(value.definition.specification != nullptr, "job");
    }
    return value;
  } catch (const nlohmann::json::exception& error) {
    cause = error.what();
  } catch (const Error& error) {
    cause = error.what();
  }
  throw Error(ErrorCode::kFailed, "a stored record is corrupt (" + cause + "); restore a backup");
}

template struct Codec<BlobRef>;
template struct Codec<FileVersion>;
template struct Codec<job::Entry>;
template struct Codec<JobAdded>;
template struct Codec<JobEvent>;
template struct Codec<JobProgress>;
template struct Codec<ModelAliases>;
template struct Codec<ModelVersion>;
template struct Codec<RoundReport>;
template struct Codec<StoredNode>;
template struct Codec<std::vector<FileExtent>>;
template struct Codec<std::vector<FileVersion>>;
template struct Codec<std::vector<TaskReport>>;

}  // namespace gradmill::coordinator::storage
