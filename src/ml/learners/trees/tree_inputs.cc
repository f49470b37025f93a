#include "ml/learners/trees/tree_inputs.h"

#include <algorithm>

#include "base/error.h"

namespace gradmill::ml {

void check_tree_layout(const InputLayout& layout, std::uint32_t row_width) {
  const auto is_for_networks = [](const InputField& field) {
    return field.has_embeddings() || !field.edges.empty();
  };
  require_input(layout.row_width() == row_width && layout.dense_inputs() > 0 &&
                    std::ranges::none_of(layout.fields, is_for_networks),
                "the input layout does not suit trees on these rows");
}

void write_tree_inputs(const InputLayout& layout,
                       const float* row,
                       RowStatistics statistics,
                       float* inputs) {
  const std::size_t width = layout.statistics;
  for (const InputField& field : layout.fields) {
    if (field.encoding == InputEncoding::kNumber) {
      *inputs++ = *row;
    } else if (field.encoding == InputEncoding::kDense) {
      inputs = std::copy_n(row, field.width, inputs);
    } else if (field.encoding == InputEncoding::kOneHot) {
      std::fill_n(inputs, field.vocabulary, 0.0F);
      if (const std::uint32_t id = field.id_of(*row); id != 0) {
        inputs[id - 1] = 1;
      }
      inputs += field.vocabulary;
    } else if (field.has_statistics() && statistics.cross_fitted != nullptr) {
      inputs = std::copy_n(statistics.cross_fitted, width, inputs);
      statistics.cross_fitted += width;
    } else if (field.has_statistics()) {
      inputs = std::copy_n(statistics.tables + field.id_of(*row) * width, width, inputs);
      statistics.tables += (std::size_t{field.vocabulary} + 1) * width;
    }
    row += field.width;
  }
}

}  // namespace gradmill::ml
