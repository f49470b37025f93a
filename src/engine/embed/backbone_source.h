// Finds pretrained networks.
#pragma once

#include <string>

#include "base/blob.h"
#include "model/pretrained/runtime.h"
#include "protocol/backbone_info.h"
#include "protocol/prediction.h"

namespace gradmill::engine {

/// Returns the source of the backbone that is used for images unless the user chooses another.
[[nodiscard]] std::string default_image_backbone();
/// Returns the model name under which a source such as hf:OWNER/NAME is registered by default.
[[nodiscard]] std::string backbone_model_name(const std::string& source);

/// Returns whether a backbone that was imported from `source` at `commit` satisfies `wanted`, which
/// is hf:OWNER/NAME[@REVISION]. Only the hub can resolve a branch or a tag, so these never match.
[[nodiscard]] bool matches_hub_source(const std::string& wanted,
                                      const std::string& source,
                                      const std::string& commit);

struct Backbone {
  Blob file;  ///< It has no bytes if it is in the store of a cluster.
  BackboneInfo info;
};

/// Maps the model file of `source`: a path, with or without .safetensors, or anything that
/// model::import_pretrained() accepts. Throws Error(kNotFound) or the importer's error.
[[nodiscard]] Backbone local_backbone(const std::string& source,
                                      const model::ImportOptions& options);

/// Describes the pretrained network in a model file. Throws Error(kInvalidInput) if there is none,
/// or if it has no embeddings.
[[nodiscard]] BackboneInfo describe_backbone(const Blob& file);

/// Describes a registered model as a backbone. Throws like as_embedder().
[[nodiscard]] Backbone registered_backbone(const ServedModel& model);

}  // namespace gradmill::engine
