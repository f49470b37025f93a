// Selects and checks a job's validation rows.
#pragma once

#include <string>
#include <vector>

#include "model/signature.h"
#include "pipeline/plan/training_job.h"

namespace gradmill::pipeline {

/// Returns the names of the target columns, followed by those of the feature and embedded columns.
[[nodiscard]] std::vector<std::string> used_columns(const model::Signature& signature);

struct ValidationSet {
  model::Rows rows;
  std::vector<double> weights;  ///< See RowWeights::of_row. They include no class weights.
};

/// Returns the validation rows, ordered by content: the labelled rows of `data.validation`, which
/// is prepared for encoding, or else the `held_out` rows of the training table. Outliers and
/// rows of zero weight are excluded.
///
/// Records the rows' identity in the plan of `job`, and adds notes and warnings to its schema.
/// `splits_duplicates` says whether identical rows may be on both sides of the split by accident.
/// Throws Error(kInvalidInput) if the validation table does not match `signature`.
[[nodiscard]] ValidationSet select_validation_rows(DataSet& data,
                                                   const model::Signature& signature,
                                                   const model::Rows& training,
                                                   const model::Rows& held_out,
                                                   TrainingJob& job,
                                                   bool splits_duplicates);

}  // namespace gradmill::pipeline
