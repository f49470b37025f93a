// The inputs of a request of the Open Inference Protocol as rows of a table.
#pragma once

#include <string_view>

#include <nlohmann/json.hpp>

#include "table/encoder.h"

namespace gradmill::coordinator::web {

// All throw Error(kInvalidInput) that names the culprit.

/// The inputs are those of the model in ONNX, whatever their datatypes. Their data are taken out of
/// `request`, or are Triton's binary tensors, one after the other in `binary`.
[[nodiscard]] table::CellRows rows_in_tensors(nlohmann::json& request,
                                              std::string_view binary,
                                              const table::Encoder& encoder);
/// One that must be there, and of this type.
[[nodiscard]] const nlohmann::json& member_of(const nlohmann::json& object,
                                              const char* name,
                                              nlohmann::json::value_t type);

}  // namespace gradmill::coordinator::web
