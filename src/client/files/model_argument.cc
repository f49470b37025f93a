#include "client/files/model_argument.h"

#include <filesystem>

#include "base/error.h"
#include "client/link/lookups.h"
#include "model/exchange/model_format.h"
#include "protocol/model_name.h"

namespace gradmill::client {
namespace {

bool is_model_reference(const std::string& name) try {
  static_cast<void>(parse_model_reference(name));
  return true;
} catch (const Error&) {
  return false;
}

std::optional<std::string> find_model_path(const std::string& name,
                                           bool is_local,
                                           CoordinatorClient& link) {
  const auto exists = [](const std::string& path) {
    std::error_code failure;
    return std::filesystem::is_regular_file(path, failure);
  };
  const bool is_reference = is_model_reference(name);
  if (exists(name) && (exchange::has_model_extension(name) ||
                       (!is_reference && exchange::is_gradmill_model(name)))) {
    return name;
  }
  if (is_reference && name.contains('@')) {
    return std::nullopt;
  }
  if (exists(name + ".safetensors")) {
    return name + ".safetensors";
  }
  for (const std::string& path :
       {exchange::is_gradmill_model(name) ? name : "", is_local ? name : ""}) {
    if (exists(path)) {
      return is_reference && !is_local && find_registered(link, name) ? std::nullopt
                                                                      : std::optional(path);
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> resolve_model_file(const std::string& name,
                                              bool is_local,
                                              CoordinatorClient& link) {
  std::optional<std::string> path = find_model_path(name, is_local, link);
  if (!path && is_local) {
    throw Error(ErrorCode::kNotFound,
                "there is no model file " + quoted_name(name) +
                    "; a registered model needs gradmill up, a login or --coordinator HOST:PORT");
  }
  return path;
}

std::optional<ServedModel> find_registered(CoordinatorClient& link,
                                           const std::string& reference) try {
  return find_served_model(link, reference);
} catch (const Error& error) {
  if (error.code() != ErrorCode::kNotFound && error.code() != ErrorCode::kInvalidInput) {
    throw;
  }
  return std::nullopt;
}

}  // namespace gradmill::client
