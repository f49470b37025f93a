#include "client/commands/model_source.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <utility>

#include "base/error.h"
#include "base/plain_text.h"
#include "client/link/lookups.h"
#include "client/request/program_name.h"
#include "model/evaluation/prediction_intervals.h"
#include "model/exchange/model_format.h"
#include "protocol/model_name.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

bool is_file(const std::string& path) {
  std::error_code failure;
  return std::filesystem::is_regular_file(path, failure);
}

void report_missing_champion(const std::string& model,
                             std::int64_t version,
                             const Console& console) {
  const std::string newest = as_argument(version_reference(model, version));
  console.notify(model,
                 " has no champion, so its newest version is used; see why with: ",
                 program_name(),
                 " model show ",
                 newest);
}

}  // namespace

std::string local_model_file(const std::string& name) {
  for (const std::string& path : {exchange::is_gradmill_model(name) ? name : "",
                                  name + ".safetensors",
                                  name + ".npz",
                                  name}) {
    if (is_file(path)) {
      return path;
    }
  }
  throw Error(ErrorCode::kNotFound,
              "there is no model file " + quoted_name(name) +
                  "; a registered model needs gradmill up, a login or --coordinator HOST:PORT");
}

std::optional<std::string> resolve_model_file(CoordinatorClient& link, const std::string& name) {
  if (is_file(name) && exchange::has_model_extension(name)) {
    return name;
  }
  if (!exchange::is_gradmill_model(name) && !is_file(name + ".safetensors") &&
      !is_file(name + ".npz")) {
    return std::nullopt;
  }
  try {
    static_cast<void>(parse_model_reference(name));
    static_cast<void>(find_served_model(link, name));
    return std::nullopt;
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kNotFound && error.code() != ErrorCode::kInvalidInput) {
      throw;
    }
    return local_model_file(name);
  }
}

wire::ModelDetails resolve_model(CoordinatorClient& link,
                                 const std::string& reference,
                                 const Console& console) {
  static_cast<void>(parse_model_reference(reference));
  wire::ModelDetails model = find_model(link, reference);
  if (reference == model.model &&
      std::count(model.aliases.begin(), model.aliases.end(), kChampion) == 0) {
    report_missing_champion(model.model, model.version, console);
  }
  return model;
}

ServedModel resolve_served_model(CoordinatorClient& link,
                                 const std::string& reference,
                                 const Console& console) {
  ServedModel model = find_served_model(link, reference);
  if (model.is_fallback) {
    report_missing_champion(model.model, model.version, console);
  }
  return model;
}

NamedModel read_named_model(const std::string& name,
                            bool is_local,
                            CoordinatorClient& link,
                            const Console& console) {
  if (const auto file = is_local ? local_model_file(name) : resolve_model_file(link, name)) {
    return {console.label_paths(name), exchange::read_model_file(*file)};
  }
  const ServedModel version = resolve_served_model(link, name, console);
  return {reference_of(version), fetch_model(link, version.file)};
}

BlobRef file_of(const wire::ModelDetails& model) {
  return {wire::digest_from(model.file_sha256, "the model file's digest"),
          static_cast<std::uint64_t>(model.file_bytes)};
}

}  // namespace gradmill::client
