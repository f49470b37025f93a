#include "ml/learners/trees/tree_inputs.h"

#include <algorithm>

#include "base/error.h"

namespace gradmill::ml {
namespace {

struct InputRows {
  float* first = nullptr;
  std::size_t stride = 0;
};

/// Writes the inputs of one field, whose values are the first of `from`, to zeroed rows.
void expand_tree_field(const InputLayout& layout,
                       const InputField& field,
                       const CompactRows& from,
                       const float* table,
                       std::span<const std::uint32_t> rows,
                       InputRows to) {
  const auto for_each_row = [&](const auto& write) {
    for (std::size_t n = 0; n < rows.size(); ++n) {
      write(from.values + rows[n] * from.width, to.first + n * to.stride);
    }
  };
  if (field.encoding == InputEncoding::kNumber || field.encoding == InputEncoding::kDense) {
    for (std::size_t k = 0; k < field.width; ++k) {
      for_each_row([k](const float* values, float* inputs) { inputs[k] = values[k]; });
    }
  } else if (field.encoding == InputEncoding::kOneHot) {
    for_each_row([&](const float* value, float* inputs) {
      if (const std::uint32_t id = field.id_of(*value); id != 0) {
        inputs[id - 1] = 1;
      }
    });
  } else if (field.has_statistics()) {
    for_each_row([&](const float* value, float* inputs) {
      std::copy_n(
          table + std::size_t{field.id_of(*value)} * layout.statistics, layout.statistics, inputs);
    });
  }
}

}  // namespace

void check_tree_layout(const InputLayout& layout, std::uint32_t row_width) {
  const auto is_for_networks = [](const InputField& field) {
    return field.has_embeddings() || !field.edges.empty() ||
           field.encoding == InputEncoding::kPeriodic;
  };
  require_input(layout.row_width() == row_width && layout.dense_inputs() > 0 &&
                    std::ranges::none_of(layout.fields, is_for_networks),
                "the input layout does not suit trees on these rows");
}

std::vector<float> tree_inputs(const InputLayout& layout,
                               const CompactRows& from,
                               std::span<const std::uint32_t> rows,
                               std::span<const float> tables) {
  require_input(tables.size() == layout.statistics_size(),
                "the trees lack their target statistics");
  const std::size_t width = layout.dense_inputs();
  std::vector<float> inputs(rows.size() * width);
  constexpr std::size_t kCachedRows = 256;
  for (std::size_t first = 0; first < rows.size(); first += kCachedRows) {
    const auto block = rows.subspan(first, std::min(kCachedRows, rows.size() - first));
    const float* values = from.values;
    const float* table = tables.data();
    float* to = &inputs[first * width];
    for (const InputField& field : layout.fields) {
      expand_tree_field(layout, field, {values, from.width}, table, block, {to, width});
      values += field.width;
      to += layout.inputs_of(field);
      table += field.has_statistics() ? (std::size_t{field.vocabulary} + 1) * layout.statistics : 0;
    }
    for (std::size_t n = 0; n < block.size() && layout.cross_inputs > 0; ++n) {
      std::copy_n(from.from(block[n]).cross_inputs, layout.cross_inputs, to + n * width);
    }
  }
  return inputs;
}

}  // namespace gradmill::ml
