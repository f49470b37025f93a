// The inputs of a request of the Open Inference Protocol as rows of a table.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "coordinator/web/inference_request.h"
#include "exchange/onnx_file.h"
#include "table/encoder.h"

namespace gradmill::coordinator::web {

/// The inputs of a request, checked against those of a model.
class TensorRows {
 public:
  /// `wanted` are the inputs of the encoder in ONNX; their datatypes do not count. `binary` has
  /// Triton's binary tensors, one after the other. `encoder` must outlive it. Throws
  /// Error(kInvalidInput) that names the culprit.
  TensorRows(std::vector<InputTensor> inputs,
             std::string_view binary,
             const table::Encoder& encoder,
             std::span<const exchange::GraphInput> wanted);

  /// Throws Error(kInvalidInput) for an element that is no cell.
  [[nodiscard]] table::CellRows cells() const;
  /// With a sound row in the place of each that the encoder cannot take; `odd` gets their places.
  [[nodiscard]] table::CellRows sound_cells(std::vector<std::uint32_t>& odd) const;

 private:
  void add_row(std::size_t row, table::CellRows& to) const;

  const table::Encoder& encoder_;
  std::size_t width_;                             // Columns of each tensor.
  std::vector<nlohmann::json::array_t> tensors_;  // In the order of the encoder's columns.
  std::size_t rows_ = 0;
};

}  // namespace gradmill::coordinator::web
