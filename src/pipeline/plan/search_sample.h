// The labels and the halves of a sample, for the searches for crosses and derived columns.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "pipeline/plan/cross_keys.h"
#include "pipeline/plan/folds.h"
#include "pipeline/plan/recipe.h"

namespace gradmill::pipeline {

/// Returns the standardised labels of `truth`, [rows, columns], and appends their `scales`. Only
/// the first ml::kCrossLabelsMax classes or targets have a column.
[[nodiscard]] std::vector<float> search_labels(const ml::Shard& truth,
                                               const DataShape& shape,
                                               std::span<const double> weights,
                                               std::vector<ml::LabelColumn>& scales);

/// Divides the rows so that an effect must carry over from one half to the other, as it must to new
/// rows: to other groups, or to later periods.
[[nodiscard]] std::vector<std::uint8_t> search_halves(const RowGroups& groups,
                                                      const SampleKeys& keys,
                                                      std::size_t rows);

}  // namespace gradmill::pipeline
