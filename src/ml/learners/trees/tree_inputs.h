// Expands compact rows to the inputs that trees test.
#pragma once

#include <cstddef>

#include "ml/input_layout.h"

namespace gradmill::ml {

/// Throws Error(kInvalidInput) unless trees can use `layout` for rows of `row_width` values.
void check_tree_layout(const InputLayout& layout, std::uint32_t row_width);

/// The source of a row's target statistics; see TargetStatistics.
struct RowStatistics {
  const float* tables = nullptr;
  const float* cross_fitted = nullptr;  ///< If not null, the row's own, which replace the tables.
};

/// Writes the layout.dense_inputs() inputs of one compact row.
void write_tree_inputs(const InputLayout& layout,
                       const float* row,
                       RowStatistics statistics,
                       float* inputs);

}  // namespace gradmill::ml
