// Finds the model file that a name means on this machine.
#pragma once

#include <optional>
#include <string>

#include "model/formats/model_file.h"

namespace gradmill::exchange {

/// Returns the path of the model file `name`, whose .safetensors is optional, or nullopt if there
/// is none. Throws ambiguous_model() if the files with and without it hold different models.
[[nodiscard]] std::optional<std::string> find_model_file(const std::string& name);

/// Returns whether two files hold the same model. The same training gives the same model, whichever
/// job ran it.
[[nodiscard]] bool is_same_model(formats::ModelFile first, formats::ModelFile second);

/// Returns a spelling of `path` that can mean nothing but this file.
[[nodiscard]] std::string exact_path(const std::string& path);

/// Creates the Error(kInvalidInput) for a `name` that could mean two models, which `first` and
/// `second` spell exactly.
[[nodiscard]] Error ambiguous_model(const std::string& name,
                                    const std::string& reason,
                                    const std::string& first,
                                    const std::string& second);

}  // namespace gradmill::exchange
