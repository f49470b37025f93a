// The only code that knows the model files of releases 0.1 and 0.2. Their members are all MLPs:
//   gradmill 1  one network, with `activation`, `objective` and comma-separated `class_labels`
//   gradmill 3  also equally weighted ensembles, `encoder` and `labels`
//   gradmill 4  also a pretrained network
//   gradmill 5  also `member_specs` and `input_layout.K`, for members that differ
// The bare layers that other tools write are read like `gradmill 1`.
#pragma once

#include <string>

#include "model/formats/stored_model.h"

namespace gradmill::formats {

/// Returns the manifest of a file of an earlier or foreign `format`, and brings its remaining
/// metadata and its tensors up to date. `stored` must not have a backbone's tensors. Throws
/// Error(kInvalidInput) or nlohmann::json::exception if the file is unsupported or malformed.
[[nodiscard]] Manifest upgrade_model(const std::string& format,
                                     StoredModel& stored,
                                     const ImportOptions& options);

}  // namespace gradmill::formats
