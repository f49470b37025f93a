// Starts an ONNX export from the graph of a model's image network.
#pragma once

#include <string>

#include "model/formats/model_file.h"
#include "model/onnx/onnx_graph.h"

namespace gradmill::exchange {

/// Fills the empty `file`, which must belong to an arena, with the image network of `model` and its
/// opsets. The graph has the input "pixel_values" and no outputs. Its other names have a prefix
/// that keeps them apart from later additions. Throws Error(kInvalidInput) if the graph is
/// malformed.
void load_image_network(onnx::ModelProto& file, const formats::ModelFile& model);

/// Returns the name of a float matrix in `graph`, which extends that `file`: the pooled features if
/// `model` has a head, and otherwise the logits. Throws nlohmann::json::exception for bad metadata.
[[nodiscard]] std::string add_image_network_output(OnnxGraph& graph,
                                                   const onnx::ModelProto& file,
                                                   const formats::ModelFile& model);

/// Returns the JSON object that describes how an image becomes "pixel_values". Throws likewise.
[[nodiscard]] std::string image_preprocessing(const formats::ModelFile& model);

}  // namespace gradmill::exchange
