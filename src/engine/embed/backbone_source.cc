#include "engine/embed/backbone_source.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <string_view>

#include "base/error.h"
#include "base/mapped_file.h"
#include "engine/read/data_set.h"
#include "protocol/model_name.h"

namespace gradmill::engine {
namespace {

constexpr const char* kBackboneFileName = "the backbone";

struct ShortName {
  std::string_view name;
  std::string_view source;
  bool is_fine_tunable;
};

constexpr auto kShortNames = std::to_array<ShortName>({
    {"resnet18", "hf:timm/resnet18.a1_in1k", true},
    {"resnet50", "hf:timm/resnet50.a1_in1k", true},
    {"mobilenet", "hf:timm/mobilenetv2_100.ra_in1k", true},
    {"efficientnet", "hf:timm/efficientnet_b0.ra_in1k", true},
    {"inception", "hf:timm/inception_v3.tv_in1k", false},
    {"dinov2", "hf:facebook/dinov2-small", false},
    {"minilm", "hf:Xenova/all-MiniLM-L6-v2", false},
});

std::string list_short_names(bool only_fine_tunable) {
  std::string names;
  for (const ShortName& known : kShortNames) {
    if (known.is_fine_tunable || !only_fine_tunable) {
      names.append(names.empty() ? "" : ", ").append(known.name);
    }
  }
  return names;
}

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

std::string expand_short_name(const std::string& name) {
  const auto* const known = std::ranges::find(kShortNames, name, &ShortName::name);
  return known == kShortNames.end() ? name : std::string(known->source);
}

bool is_short_name(const std::string& name) { return expand_short_name(name) != name; }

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
} catch (const Error&) {
  return false;
}

void check_fine_tunable(const std::string& backbone_name) {
  const auto* const known =
      std::ranges::find(kShortNames, expand_short_name(backbone_name), &ShortName::source);
  if (known != kShortNames.end() && !known->is_fine_tunable) {
    throw invalid_input(Diagnostic{.code = "invalid_option",
                                   .option = "backbone",
                                   .message = quoted_name(backbone_name) +
                                              " cannot be fine-tuned; choose one of " +
                                              list_short_names(true)});
  }
}

std::string default_image_backbone() { return expand_short_name("dinov2"); }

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
  const SharedBytes bytes = map_file(backbone_path(local_backbone_source(source), options));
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
