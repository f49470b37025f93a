// Computes the target statistics of a table from its encoded partitions.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "ml/crosses/cross.h"
#include "pipeline/split/stage_runner.h"

namespace gradmill::pipeline {

/// Returns the sums over the `stripes` of one partition, in a part for each task of merge_cells().
[[nodiscard]] std::vector<std::string> count_cells(const ml::CrossPlan& plan,
                                                   std::span<const std::string> stripes);

/// Returns EnsemblePlan::cell_sums, which may have no bytes. `counts` has the count_cells() of each
/// partition, which have `rows` rows in all.
[[nodiscard]] std::vector<Blob> merge_cells(const ml::CrossPlan& plan,
                                            std::span<const std::vector<Blob>> counts,
                                            std::uint64_t rows,
                                            StageRunner& runner);

void register_cross_stages();

}  // namespace gradmill::pipeline
