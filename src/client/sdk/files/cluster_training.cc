#include "client/sdk/files/cluster_training.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <vector>

#include <fmt/core.h>

#include "client/sdk/files/download.h"
#include "client/sdk/files/model_argument.h"
#include "client/sdk/link/cluster_buckets.h"
#include "client/sdk/link/lookups.h"
#include "pipeline/embed/backbone_source.h"
#include "protocol/model_name.h"
#include "table/profile/table_codec.h"
#include "wire/description.h"
#include "wire/imported_backbone.h"
#include "wire/job_convert.h"
#include "wire/node_slots.h"
#include "wire/prediction_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

/// Returns the version of model `name` whose model file is `file`, if there is one.
std::optional<ServedModel> find_version_with_file(CoordinatorClient& link,
                                                  const std::string& name,
                                                  const BlobRef& file) {
  for (const wire::ModelSummary& version : find_versions(link, name)) {
    ServedModel served = find_served_model(link, version_reference(name, version.version));
    if (served.file == file) {
      return served;
    }
  }
  return std::nullopt;
}

std::vector<pipeline::StoredFile> open_stored_files(CoordinatorClient& link,
                                                    const std::vector<FileDownload>& files) {
  std::vector<pipeline::StoredFile> opened;
  for (const wire::FileManifest& manifest : fetch_manifests(link, files)) {
    opened.push_back({{manifest.file.name, manifest.file.version}, {}});
    for (const wire::FileExtent& extent : manifest.extents) {
      opened.back().content.push_back({wire::blob_from(extent.chunk, "a file's chunk"),
                                       static_cast<std::uint64_t>(extent.offset),
                                       static_cast<std::uint64_t>(extent.bytes)});
    }
  }
  return opened;
}

/// Finds `wanted` in the registry, unless it means a file. Otherwise imports it like
/// pipeline::local_backbone() and registers it.
ServedModel resolve_backbone(CoordinatorClient& link,
                             const std::string& wanted,
                             const model::ImportOptions& options) {
  const std::string backbone = pipeline::local_backbone_source(wanted);
  if (is_hub_source(expand_short_name(wanted))) {
    if (const auto found = wire::find_imported_backbone(find_models(link, ""), wanted, backbone)) {
      return find_served_model(link, *found);
    }
  } else if (!resolve_model_file(wanted, /*is_local=*/false, link)) {
    if (const auto registered = find_registered(link, wanted)) {
      return *registered;
    }
    if (!find_versions(link, wanted).empty()) {
      return find_served_model(link, wanted);  // It reports that there is no champion.
    }
  }
  const Blob file = pipeline::local_backbone(backbone, options).file;
  const std::string name = is_hub_source(backbone) ? backbone_model_name(backbone)
                                                   : pipeline::default_model_name(backbone);
  if (const auto registered = find_version_with_file(link, name, file.ref)) {
    return *registered;
  }
  const auto imported = link.call_with_blob(file, &Service::importModel, [&](auto& request) {
    request.model = name;
    request.file = wire::to_wire(file.ref);
  });
  const std::string reference = version_reference(name, imported.version);
  if (options.on_message) {
    options.on_message("the backbone is registered as " + reference);
  }
  return find_served_model(link, reference);
}

}  // namespace

pipeline::Resolvers cluster_resolvers(CoordinatorClient& link,
                                      const model::ImportOptions& options,
                                      const NodeFilter& nodes) {
  pipeline::Resolvers resolvers;
  resolvers.stored_file = [&link](const FileRef& file) {
    return open_stored_files(link, {{file, ""}}).front();
  };
  resolvers.stored_directory = [&link](const std::string& prefix) {
    return open_stored_files(link, directory_downloads(link, {.prefix = prefix}, ""));
  };
  resolvers.stored_blob = [&link](const BlobRef& chunk) { return link.get_blob(chunk); };
  resolvers.buckets = std::make_shared<ClusterBuckets>(link);
  resolvers.backbone = [&link, options](const std::string& name) {
    return pipeline::registered_backbone(resolve_backbone(link, name, options));
  };
  resolvers.model = [&link](const std::string& name) {
    return read_model_argument(name, /*is_local=*/false, link);
  };
  resolvers.check_finetune = [&link, nodes] {
    wire::check_finetune_nodes(find_nodes(link), nodes);
  };
  return resolvers;
}

pipeline::TrainingJob fetch_plan(CoordinatorClient& link, const std::string& id) {
  pipeline::TrainingJob planned = {decode_specification(find_job(link, id).specification)};
  const std::optional<BlobRef> schema = planned.specification.is_training()
                                            ? planned.specification.training().table.schema
                                            : std::nullopt;
  if (!schema) {
    throw mismatched_response();
  }
  planned.schema = table::decode_schema(*link.get_blob(*schema).bytes);
  return planned;
}

}  // namespace gradmill::client
