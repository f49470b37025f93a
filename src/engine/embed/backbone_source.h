// Finds pretrained networks on this machine and computes their embeddings here.
#pragma once

#include <string>

#include "engine/embed/head_training.h"
#include "model/pretrained/runtime.h"

namespace gradmill::engine {

/// Maps the model file of `source`: a path, with or without .safetensors, or anything that
/// model::import_pretrained() accepts. Throws Error(kNotFound) or the importer's error.
[[nodiscard]] Blob local_backbone(const std::string& source, const model::ImportOptions& options);

/// Describes the pretrained network in a model file. Throws Error(kInvalidInput) if there is none,
/// or if it has no embeddings.
[[nodiscard]] BackboneInfo describe_backbone(const Blob& file);

/// Returns an extractor that uses local worker processes and the user's feature cache. Throws like
/// describe_backbone().
[[nodiscard]] FeatureExtractor local_extractor(const Blob& file,
                                               const model::PredictOptions& options);

}  // namespace gradmill::engine
