// Translates a model's tables of target statistics into equivalent ONNX graph nodes.
#pragma once

#include <string>

#include "ml/crosses/cross_tables.h"
#include "model/onnx/onnx_graph.h"

namespace gradmill::exchange {

/// Adds the equivalent of ml::CrossTables::look_up() for the float tensor `rows`, whose ids are
/// valid or 0. Returns the name of the result, float [N, crosses.inputs()].
[[nodiscard]] std::string add_cross_inputs(OnnxGraph& graph,
                                           const ml::CrossTables& crosses,
                                           const std::string& rows);

}  // namespace gradmill::exchange
