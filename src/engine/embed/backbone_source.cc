#include "engine/embed/backbone_source.h"

#include <filesystem>

#include "base/error.h"
#include "base/mapped_file.h"
#include "engine/read/data_set.h"
#include "protocol/model_name.h"

namespace gradmill::engine {
namespace {

constexpr const char* kBackboneFileName = "the backbone";

std::string backbone_path(const std::string& source, const model::ImportOptions& options) {
  for (const std::string& path : {source + ".safetensors", source}) {
    if (std::error_code failure;
        std::filesystem::is_regular_file(path, failure) && !model::is_pretrained_source(path)) {
      return path;
    }
  }
  if (!model::is_pretrained_source(source)) {
    throw Error(ErrorCode::kNotFound,
                "there is no backbone " + quoted_name(source) +
                    "; name an imported model, a directory or hf:OWNER/NAME");
  }
  return model::import_pretrained(source, "", options);
}

}  // namespace

std::string default_image_backbone() { return "hf:facebook/dinov2-small"; }

std::string backbone_model_name(const std::string& source) {
  if (!source.starts_with("hf:")) {
    return default_model_name(source);
  }
  const std::string repository = source.substr(0, source.find('@'));
  return repository.substr(repository.find_last_of(":/") + 1);
}

bool matches_hub_source(const std::string& wanted,
                        const std::string& source,
                        const std::string& commit) {
  constexpr std::size_t kShortCommit = 7;
  return wanted == source || (wanted.size() > source.size() + kShortCommit &&
                              (source + '@' + commit).starts_with(wanted));
}

Backbone local_backbone(const std::string& source, const model::ImportOptions& options) {
  const SharedBytes bytes = map_file(backbone_path(source, options));
  const Blob file = {{sha256(*bytes), bytes->size()}, bytes};
  return {file, describe_backbone(file)};
}

BackboneInfo describe_backbone(const Blob& file) {
  const formats::ModelFile decoded = formats::decode_model(file.bytes, kBackboneFileName);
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

}  // namespace gradmill::engine
