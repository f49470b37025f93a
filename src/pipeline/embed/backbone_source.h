// Finds pretrained networks.
#pragma once

#include <string>

#include "base/blob.h"
#include "model/pretrained/runtime.h"
#include "protocol/backbone_info.h"
#include "protocol/backbone_name.h"
#include "protocol/prediction.h"

namespace gradmill::pipeline {

/// Like expand_short_name(), but a model directory of that name takes precedence.
[[nodiscard]] std::string import_source(const std::string& name);
/// Like import_source(), but an imported backbone in NAME.safetensors or NAME takes precedence too.
[[nodiscard]] std::string local_backbone_source(const std::string& name);
/// Returns whether `path` is a model file with embeddings and without a trained head. Throws
/// Error(kInvalidInput) if it is a damaged model file.
[[nodiscard]] bool is_imported_backbone_file(const std::string& path);

struct Backbone {
  Blob file;  ///< It has no bytes if it is in the store of a cluster.
  BackboneInfo info;
};

/// Maps the model file of `source`: a path, with or without .safetensors, a short name, or anything
/// that model::import_pretrained() accepts. Throws Error(kNotFound) or the importer's error.
[[nodiscard]] Backbone local_backbone(const std::string& source,
                                      const model::ImportOptions& options);

/// Describes the pretrained network in the model file `name`. Throws Error(kInvalidInput) if there
/// is none, or if it has no embeddings.
[[nodiscard]] BackboneInfo describe_backbone(const Blob& file,
                                             const std::string& name = "the backbone");

/// Describes a registered model as a backbone. Throws like as_embedder().
[[nodiscard]] Backbone registered_backbone(const ServedModel& model);

}  // namespace gradmill::pipeline
