// What changes for the callers of a model when another version replaces it.
#pragma once

#include <string>
#include <vector>

#include "model/formats/model_file.h"

namespace gradmill::pipeline {

/// Returns one line for each kind of difference in the input columns, the classes and the
/// constraints, or none. Throws Error(kInvalidInput) if a model is malformed.
[[nodiscard]] std::vector<std::string> describe_changes(const formats::ModelFile& before,
                                                        const formats::ModelFile& after);

}  // namespace gradmill::pipeline
