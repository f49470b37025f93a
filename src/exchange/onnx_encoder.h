// What table::Encoder::encode() does, as nodes of an ONNX graph.
#pragma once

#include <string>

#include "exchange/onnx_graph.h"
#include "table/encoder.h"

namespace gradmill::exchange {

/// Gives an empty graph the inputs that onnx_file.h describes. Returns the name of the features,
/// float [N, encoder.features()].
[[nodiscard]] std::string add_encoder(OnnxGraph& graph, const table::Encoder& encoder);

}  // namespace gradmill::exchange
