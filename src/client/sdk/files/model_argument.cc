#include "client/sdk/files/model_argument.h"

#include <algorithm>
#include <filesystem>

#include <fmt/core.h>

#include "base/environment.h"
#include "base/error.h"
#include "base/mapped_file.h"
#include "base/plain_text.h"
#include "client/sdk/link/cluster_model.h"
#include "client/sdk/link/lookups.h"
#include "model/exchange/model_format.h"
#include "model/exchange/model_lookup.h"
#include "protocol/model_name.h"

namespace gradmill::client {
namespace {

bool is_model_reference(const std::string& name) try {
  static_cast<void>(parse_model_reference(name));
  return true;
} catch (const Error&) {
  return false;
}

bool is_existing_file(const std::string& path) {
  std::error_code failure;
  return std::filesystem::is_regular_file(path, failure);
}

/// Returns the result of `find`, or an empty value if it names nothing in the registry.
template <class Find>
auto unless_unregistered(const Find& find) -> decltype(find()) try {
  return find();
} catch (const Error& error) {
  if (error.code() != ErrorCode::kNotFound && error.code() != ErrorCode::kInvalidInput) {
    throw;
  }
  return {};
}

std::optional<formats::ModelFile> read_unless_damaged(const std::string& path) try {
  return exchange::read_model_file(path);
} catch (const Error&) {
  return std::nullopt;
}

/// Returns true if the file at `path` holds the champion of `name`, and false if there is no such
/// registered model. Throws otherwise.
bool holds_champion(const std::string& path, const std::string& name, CoordinatorClient& link) {
  const std::optional<ServedModel> champion = find_registered(link, name);
  if (champion && champion->file.digest == sha256(*map_file(path))) {
    return true;
  }
  const std::vector<wire::ModelSummary> versions = find_versions(link, name);
  if (versions.empty()) {
    return false;
  }
  const std::optional<formats::ModelFile> model = read_unless_damaged(path);
  if (model && champion && exchange::is_same_model(*model, fetch_model(link, champion->file))) {
    return true;
  }
  const std::string job = model ? model->metadata_value("job") : "";
  const auto origin =
      job.empty() ? versions.end() : std::ranges::find(versions, job, &wire::ModelSummary::job_id);
  const std::string file =
      origin == versions.end() ? "the file" : fmt::format("the file (version {})", origin->version);
  if (!champion) {
    throw exchange::ambiguous_model(
        name,
        "it is both a file and a registered model that has no champion",
        exchange::exact_path(path),
        version_reference(name, (origin == versions.end() ? versions.front() : *origin).version));
  }
  throw exchange::ambiguous_model(
      name,
      fmt::format("{} is not the registered champion (version {})", file, champion->version),
      exchange::exact_path(path),
      name + '@' + std::string(kChampion));
}

/// Returns whether a `gradmill up` of this account, which the command does not use, may have
/// registered the file at `path`.
bool may_be_in_unused_registry(const std::string& path) {
  const std::optional<std::string> home = xdg_directory("XDG_STATE_HOME", ".local/state");
  std::error_code failure;
  if (environment_variable("GRADMILL_COORDINATOR") || !home ||
      !std::filesystem::exists(*home + "/gradmill/local-nodes", failure)) {
    return false;
  }
  const std::optional<formats::ModelFile> model = read_unless_damaged(path);
  return model && !model->metadata_value("job").empty();
}

}  // namespace

ModelArgument resolve_model_argument(const std::string& name,
                                     bool is_local,
                                     CoordinatorClient& link) {
  if (is_existing_file(name) && exchange::has_model_extension(name)) {
    return {name};
  }
  const bool is_reference = is_model_reference(name);
  const bool is_version = is_reference && name.contains('@');
  const std::optional<std::string> file =
      is_version ? std::nullopt : exchange::find_model_file(name);
  if (!file && is_local) {
    if (!is_version && is_existing_file(name)) {
      return {name};  // Another tool wrote it, or reading it reports why it is no model.
    }
    throw Error(ErrorCode::kNotFound,
                "there is no model file " + quoted_name(name) +
                    "; a registered model needs gradmill up, a login or --coordinator HOST:PORT");
  }
  if (file && is_local && is_reference && may_be_in_unused_registry(*file)) {
    throw exchange::ambiguous_model(name,
                                    "the file was also registered, and without the cluster its "
                                    "champion is unknown",
                                    exchange::exact_path(*file),
                                    name + '@' + std::string(kChampion));
  }
  if (!file || is_local || !is_reference) {
    return {file};
  }
  try {
    return {file, holds_champion(*file, name, link)};
  } catch (const Error& error) {
    if (error.code() == ErrorCode::kInvalidInput) {
      throw;
    }
    throw Error(error.code(),
                fmt::format("{}; {} may also be a registered model, so write {} to use the file",
                            error.what(),
                            quoted_name(name),
                            as_argument(exchange::exact_path(*file))));
  }
}

std::optional<std::string> resolve_model_file(const std::string& name,
                                              bool is_local,
                                              CoordinatorClient& link) {
  return resolve_model_argument(name, is_local, link).file;
}

ServedModel resolve_served_model(CoordinatorClient& link, const std::string& name) {
  const ModelArgument found = resolve_model_argument(name, /*is_local=*/false, link);
  if (found.file && !found.is_champion) {
    throw Error(ErrorCode::kNotFound,
                fmt::format("a job needs a registered model, but {0} is a file; register it with: "
                            "gradmill model import {0} --model NAME",
                            as_argument(*found.file)));
  }
  return find_served_model(link, name);
}

formats::ModelFile read_model_argument(const std::string& name,
                                       bool is_local,
                                       CoordinatorClient& link) {
  const std::optional<std::string> file = resolve_model_file(name, is_local, link);
  return file ? exchange::read_model_snapshot(*file)
              : fetch_model(link, find_served_model(link, name).file);
}

std::optional<ServedModel> find_registered(CoordinatorClient& link, const std::string& reference) {
  return unless_unregistered([&] { return std::optional(find_served_model(link, reference)); });
}

std::vector<wire::ModelSummary> find_versions(CoordinatorClient& link, const std::string& model) {
  return unless_unregistered([&] { return find_models(link, model); });
}

}  // namespace gradmill::client
