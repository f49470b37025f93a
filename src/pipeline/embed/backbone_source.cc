#include "pipeline/embed/backbone_source.h"

#include <algorithm>
#include <array>
#include <filesystem>

#include "base/error.h"
#include "base/mapped_file.h"
#include "model/formats/model_file.h"
#include "pipeline/read/data_set.h"
#include "protocol/model_name.h"

namespace gradmill::pipeline {
namespace {

bool is_model_directory(const std::string& path) {
  return std::ranges::any_of(
      std::array{"/model.safetensors", "/model.onnx", "/onnx/model.onnx"},
      [&](const char* file) { return table::local_files().is_regular_file(path + file); });
}

std::string backbone_path(const std::string& source, const model::ImportOptions& options) {
  for (const std::string& path : {source + ".safetensors", source}) {
    if (std::error_code failure; std::filesystem::is_regular_file(path, failure) &&
                                 !model::is_pretrained_source(path) &&
                                 (!is_short_name(source) || is_imported_backbone_file(path))) {
      return path;
    }
  }
  if (!model::is_pretrained_source(source)) {
    throw Error(ErrorCode::kNotFound,
                "there is no backbone " + quoted_name(source) +
                    "; name an imported model, a directory, hf:OWNER/NAME or one of " +
                    list_short_names(false));
  }
  return model::import_pretrained(source, "", options);
}

}  // namespace

std::string import_source(const std::string& name) {
  return is_model_directory(name) ? name : expand_short_name(name);
}

std::string local_backbone_source(const std::string& name) {
  for (const std::string& path : {name + ".safetensors", name}) {
    if (is_short_name(name) && is_imported_backbone_file(path)) {
      return path;
    }
  }
  return import_source(name);
}

bool is_imported_backbone_file(const std::string& path) try {
  if (!table::local_files().is_regular_file(path)) {
    return false;
  }
  const formats::ModelFile file = formats::decode_model(map_file(path), path);
  return file.backbone && file.backbone->info.embedding > 0 && file.members.empty();
} catch (const Error& error) {
  if (error.diagnostic().code == formats::kDamagedModel) {
    throw;  // Otherwise, another network of that name would silently take its place.
  }
  return false;
}

Backbone local_backbone(const std::string& source, const model::ImportOptions& options) {
  const std::string path = backbone_path(local_backbone_source(source), options);
  const SharedBytes bytes = map_file(path);
  const Blob file = {{sha256(*bytes), bytes->size()}, bytes};
  return {file, describe_backbone(file, path)};
}

BackboneInfo describe_backbone(const Blob& file, const std::string& name) {
  const formats::ModelFile decoded = formats::decode_model(file.bytes, name);
  if (!decoded.backbone || decoded.backbone->info.embedding == 0) {
    throw invalid_input("the backbone must be a pretrained model with embeddings, such as " +
                        default_image_backbone());
  }
  return decoded.backbone->info;
}

Backbone registered_backbone(const ServedModel& model) {
  static_cast<void>(as_embedder(model));
  return {{model.file, nullptr}, model.backbone.value_or(BackboneInfo())};
}

}  // namespace gradmill::pipeline
