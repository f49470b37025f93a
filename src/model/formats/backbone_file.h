// The part of a model file that holds a pretrained network. `name` is the file name for messages.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "model/formats/model_file.h"

namespace gradmill::formats {

/// Removes the backbone's tensors from `header` and their bytes from the end of `data`, and returns
/// them. Throws Error(kInvalidInput).
[[nodiscard]] std::map<std::string, std::string_view> take_backbone_tensors(
    nlohmann::json& header, std::string_view& data, const std::string& name);

/// Completes `model.backbone`, which has its tensors, from the metadata. Throws
/// Error(kInvalidInput) if the metadata is malformed or the head does not fit.
void describe_backbone(ModelFile& model, const std::string& name);

}  // namespace gradmill::formats
