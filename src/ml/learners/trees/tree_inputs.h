// Expands compact rows to the inputs that trees test.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "ml/input_layout.h"

namespace gradmill::ml {

/// Throws Error(kInvalidInput) unless trees can use `layout` for rows of `row_width` values.
void check_tree_layout(const InputLayout& layout, std::uint32_t row_width);

/// Returns the inputs of some `rows` of `from`, [rows, layout.dense_inputs()]. `tables` has
/// InputLayout::statistics_size() values.
[[nodiscard]] std::vector<float> tree_inputs(const InputLayout& layout,
                                             const CompactRows& from,
                                             std::span<const std::uint32_t> rows,
                                             std::span<const float> tables = {});

}  // namespace gradmill::ml
