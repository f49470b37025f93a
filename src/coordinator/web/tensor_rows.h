// The inputs of a request of the Open Inference Protocol as rows of a table.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "coordinator/web/inference_request.h"
#include "exchange/onnx_file.h"
#include "table/encoder.h"

namespace gradmill::coordinator::web {

/// `wanted` are the inputs of the encoder in ONNX; their datatypes do not count. `binary` has
/// Triton's binary tensors, one after the other. Throws Error(kInvalidInput) that names the
/// culprit.
[[nodiscard]] table::CellRows rows_in_tensors(std::vector<InputTensor> inputs,
                                              std::string_view binary,
                                              const table::Encoder& encoder,
                                              std::span<const exchange::GraphInput> wanted);

/// Puts a sound row in the place of each that has a cell which the encoder cannot take, and returns
/// their places.
[[nodiscard]] std::vector<std::uint32_t> replace_odd_rows(table::CellRows& rows,
                                                          const table::Encoder& encoder);

}  // namespace gradmill::coordinator::web
