// Univariate screening of the inputs of wide tables.
#pragma once

#include <vector>

#include "ml/input_layout.h"
#include "ml/inputs/label_variance.h"

namespace gradmill::ml {

/// Returns a factor in [0.05, 2] for each dense input, or nothing if no column is relevant.
///
/// A column's relevance is the share of the labels' variance that its categories or quantiles
/// explain, less two standard deviations above the share that noise would. The factors are
/// proportional to the relevance raised to `power`.
[[nodiscard]] std::vector<float> input_relevance(const InputLayout& layout,
                                                 const LabelVariance& labels,
                                                 double power);

}  // namespace gradmill::ml
