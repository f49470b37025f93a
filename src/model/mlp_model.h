// In-process inference with an MLP or an ensemble of MLPs.
#pragma once

#include <memory>

#include "model/model.h"

namespace gradmill::model {

/// Loads the MLP of a model file. Predicting RawRows does not need `signature`.
[[nodiscard]] std::shared_ptr<const Model> load_mlp(formats::ModelFile file,
                                                    Signature signature,
                                                    Probabilities probabilities);

}  // namespace gradmill::model
