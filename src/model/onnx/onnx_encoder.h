// Translates a table::Encoder into equivalent ONNX graph nodes.
#pragma once

#include <string>

#include "model/onnx/onnx_graph.h"
#include "table/encode/encoder.h"

namespace gradmill::exchange {

/// Adds the inputs and feature-encoding nodes of `encoder` to an empty graph. Returns the name of
/// the encoded tensor, float [N, encoder.features()]. onnx_file.h describes the inputs. The
/// encoder must have columns, and none with free text.
[[nodiscard]] std::string add_encoder(OnnxGraph& graph, const table::Encoder& encoder);

}  // namespace gradmill::exchange
