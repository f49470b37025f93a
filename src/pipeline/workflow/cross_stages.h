// The stages that sum the labels of a table's rows by the cells of its crosses.
#pragma once

#include <span>
#include <vector>

#include "ml/crosses/cross.h"
#include "pipeline/split/stage_runner.h"

namespace gradmill::pipeline {

/// An output of the encode stage.
struct EncodedRows {
  BlobRef blob;
  std::uint64_t rows = 0;
};

/// Counts the cells of each partition, and merges the counts of each cross. Returns
/// EnsemblePlan::cell_sums, which is empty if `plan` has no crosses.
[[nodiscard]] std::vector<Blob> sum_cells(const ml::CrossPlan& plan,
                                          std::span<const EncodedRows> partitions,
                                          StageRunner& runner);

void register_cross_stages();

}  // namespace gradmill::pipeline
