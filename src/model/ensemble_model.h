// In-process inference with the weighted members of a model.
#pragma once

#include <memory>

#include "model/model.h"

namespace gradmill::model {

/// Loads the members of a model file. Predicting RawRows does not need `signature`.
[[nodiscard]] std::shared_ptr<const Model> load_ensemble(const formats::ModelFile& file,
                                                         Signature signature,
                                                         Probabilities probabilities);

}  // namespace gradmill::model
