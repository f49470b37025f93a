// A model as ONNX, for other runtimes: opset 13, IR version 7, and ai.onnx.ml 2 for categories. The
// graph has the encoder, the standardization, each member's layers, and their mean. Its output is
// `probabilities` or `amounts`, float [N, outputs]; with an encoder, classes also come as `label`,
// string [N]. ModelFile::metadata becomes metadata_props.
//
// A model of numbers alone takes `features` [N, used columns]. One with categories or dates takes
// [N, 1] a column, by its name, with an underscore behind that of an output. Categories are
// strings, dates are seconds since 1970, and NaN and "" are gaps.
//
// Numbers are float unless that costs a column its digits. Double are: dates; columns whose mean,
// or a bin, lies beyond 2^24 or over 1000 deviations, or widths of the bin, from 0; those of a
// scale outside 1e-30 to 1e30; unscaled ones with an offset; and `features` with any of these.
#pragma once

#include <string>
#include <vector>

#include "formats/model_file.h"
#include "table/encoder.h"

namespace gradmill::exchange {

/// The whole file; the same bytes for the same model. Layers compute in float: the weights of a
/// double model, and any mean and deviation, are rounded to it. Throws Error(kInvalidInput) if a
/// number is too large for that (a deviation also if too small), the model does not say its
/// activation, its encoder does not fit it, or its metadata is not UTF-8.
[[nodiscard]] std::string encode_onnx(const formats::ModelFile& model);

/// A tensor [N, columns] that the graph takes.
struct GraphInput {
  enum class Element { kFloat, kDouble, kText };
  std::string name;
  Element element = Element::kFloat;
  std::size_t columns = 1;
};

/// One for all columns of the encoder, or one for each.
[[nodiscard]] std::vector<GraphInput> graph_inputs(const table::Encoder& encoder);

}  // namespace gradmill::exchange
