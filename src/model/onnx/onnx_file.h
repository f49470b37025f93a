// ONNX export: opset 13, IR version 7, and ai.onnx.ml 2 for categorical columns.
//
// The graph contains the encoder, the standardization, and the average of the ensemble members. Its
// output is "probabilities" (classification) or "predictions" (regression), float [N, outputs]. A
// classifier with an encoder or a tuned decision also outputs "label", string [N].
// Metadata becomes metadata_props.
//
// A purely numeric model has one input, "features" [N, used columns]. A model with categories or
// dates has one [N, 1] input per column, named after the column; an underscore is appended if that
// name belongs to an output. Categories are strings and dates are Unix times in seconds. NaN,
// infinity and "" denote missing values. A category may have a space on either side or both. If its
// column has at most 16 categories, it may have up to 64 spaces on one side, and else fewer.
//
// Numeric inputs are float, except that an input is double if any of its columns:
// - holds dates, or codes whose magnitude exceeds 2^24;
// - has a mean or bin edge whose magnitude exceeds 2^24, or 1000 standard deviations or bin widths;
// - has a scale outside [1e-30, 1e30]; or
// - is unscaled but has an offset.
//
// An image classifier extends the graph of its network and keeps that graph's opset. It maps
// "pixel_values" to "probabilities" and "label", and has the metadata "labels" and "preprocessing".
#pragma once

#include <string>
#include <vector>

#include "model/formats/model_file.h"
#include "table/encode/encoder.h"

namespace gradmill::exchange {

/// Serialises `model` as an ONNX file, deterministically.
///
/// Weights and standardization are rounded to float. Throws Error(kInvalidInput) if a value is out
/// of float range, the encoder does not match the members, or the metadata is not UTF-8, and as
/// check_onnx_support() does.
[[nodiscard]] std::string encode_onnx(const formats::ModelFile& model);

/// Throws Error(kInvalidInput) if the model has free text, an image network without classes, or a
/// member whose learner has no exporter. Does not read the parameters.
void check_onnx_support(const formats::ModelFile& model);

/// Describes one input tensor of an exported graph, with shape [N, columns].
struct GraphInput {
  enum class Element { kFloat, kDouble, kText };
  std::string name;
  Element element = Element::kFloat;
  std::size_t columns = 1;
};

/// Returns the graph's inputs: one matrix if all columns are numeric, otherwise one per column.
[[nodiscard]] std::vector<GraphInput> graph_inputs(const table::Encoder& encoder);

/// Lets write_model_file() export to ONNX. Thread-safe and idempotent.
void register_onnx_format();

}  // namespace gradmill::exchange
