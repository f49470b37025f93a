// Reads the bare layers of an MLP that another tool, such as PyTorch or scikit-learn, has trained.
#pragma once

#include "model/formats/stored_model.h"

namespace gradmill::formats {

/// Returns the manifest of a file that gradmill did not write, and consumes its optional metadata
/// `activation`, `objective` and `class_labels`. `stored` must not have a backbone's tensors.
/// Throws Error(kInvalidInput) if the tensors are not the layers of one network.
[[nodiscard]] Manifest import_foreign_model(StoredModel& stored, const ImportOptions& options);

}  // namespace gradmill::formats
