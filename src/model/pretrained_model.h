// Inference with a pretrained network, alone or under a trained head.
#pragma once

#include <memory>

#include "model/model.h"

namespace gradmill::model {

/// Loads a model file that has a backbone, given its signature. Starts no worker process.
[[nodiscard]] std::shared_ptr<const Model> load_pretrained(const formats::ModelFile& file,
                                                           Signature signature);

}  // namespace gradmill::model
