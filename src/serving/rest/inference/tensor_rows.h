// The inputs of a request of the Open Inference Protocol as rows of a table.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "model/onnx/onnx_file.h"
#include "serving/rest/inference/inference_request.h"
#include "serving/rest/inference/item_rows.h"
#include "serving/rest/inference/json_rows.h"
#include "table/encode/encoder.h"

namespace gradmill::rest {

/// The inputs of a request, checked against those of a model.
class TensorRows {
 public:
  /// `wanted` lists the encoder's inputs, whose data types are ignored. `binary` holds the
  /// concatenated binary tensors. `encoder` must outlive this object. Throws Error(kInvalidInput).
  TensorRows(std::vector<InputTensor> inputs,
             std::string_view binary,
             const table::Encoder& encoder,
             std::span<const exchange::GraphInput> wanted,
             const ItemColumns& item_columns = {});

  [[nodiscard]] std::size_t rows() const { return rows_; }
  /// Moves out the images or texts, as [rows, item columns].
  [[nodiscard]] std::vector<std::string> release_items() { return std::move(items_); }

  /// Converts the tensors to cells, as decode_rows() does. `items` are those of release_items().
  [[nodiscard]] DecodedRows cells(const model::Signature& signature,
                                  std::span<const std::string> items) const;

 private:
  void add_row(std::size_t row, table::CellRows& to) const;

  const table::Encoder& encoder_;
  std::size_t width_;                             // Columns of each tensor.
  std::vector<nlohmann::json::array_t> tensors_;  // In the order of the encoder's columns.
  std::vector<std::string> items_;
  std::size_t rows_ = 0;
};

}  // namespace gradmill::rest
