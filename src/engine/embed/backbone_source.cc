#include "engine/embed/backbone_source.h"

#include <filesystem>

#include "base/error.h"
#include "base/mapped_file.h"
#include "engine/embed/feature_cache.h"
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

Blob local_backbone(const std::string& source, const model::ImportOptions& options) {
  const SharedBytes bytes = map_file(backbone_path(source, options));
  return {{sha256(*bytes), bytes->size()}, bytes};
}

BackboneInfo describe_backbone(const Blob& file) {
  const formats::ModelFile decoded = formats::decode_model(file.bytes, kBackboneFileName);
  if (!decoded.backbone || decoded.backbone->info.embedding == 0) {
    throw invalid_input("the backbone must be a pretrained model with embeddings, such as " +
                        default_image_backbone());
  }
  return decoded.backbone->info;
}

FeatureExtractor local_extractor(const Blob& file, const model::PredictOptions& options) {
  // Loading is cheap, and the model keeps its worker processes between calls.
  const auto loaded = model::load_model(formats::decode_model(file.bytes, kBackboneFileName),
                                        kBackboneFileName,
                                        model::Probabilities::kAsServed);
  const auto embed = [loaded, options](std::span<const Item> items) {
    return predict_items(*loaded->embedder(), items, options);
  };
  return {.file = file.ref,
          .backbone = describe_backbone(file),
          .runtime = model::pretrained_runtime(),
          .cache_directory = default_feature_cache(),
          .embed = embed};
}

}  // namespace gradmill::engine
