// The part of a model file that holds a pretrained network. The functions throw
// Error(kInvalidInput) with a reason for not_a_model().
#pragma once

#include <optional>
#include <vector>

#include "model/formats/model_file.h"

namespace gradmill::formats {

/// The name of the tensor that stores Backbone::weights.
inline constexpr const char* kBackboneWeightsTensor = "backbone.weights";

/// Moves the backbone's tensors, if there are any, from `tensors` to the result.
[[nodiscard]] std::optional<Backbone> take_backbone(std::vector<ml::Tensor>& tensors);

/// Completes `model.backbone`, which has its tensors, from the metadata, and checks the head.
void describe_backbone(ModelFile& model);

}  // namespace gradmill::formats
