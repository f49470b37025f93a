// Permutation importance (Breiman, "Random Forests", 2001) of a table's original columns.
#pragma once

#include "gradmill/explanation.h"
#include "model/model.h"

namespace gradmill::model {

/// Measures how much the metric worsens when each input column is shuffled.
///
/// `table` and `incomplete` come from Signature::prepare_table(). Incomplete and unlabelled rows
/// are skipped. A classifier must return all probabilities. The cost is at most
/// repeats * sample_rows * (columns + 1) predictions, and the result does not depend on `run`.
/// Throws Error(kInvalidInput) for invalid options, too few rows or an undefined metric.
[[nodiscard]] ImportanceResult permutation_importance(const Model& model,
                                                      const table::Table& table,
                                                      const Rows& incomplete,
                                                      const ImportanceOptions& options,
                                                      const PredictOptions& run);

/// Estimates the importance from a small sample of an encoded, labelled `shard`, cheaply enough for
/// every training, and reproducibly. Returns nullopt for too few rows or more than 200 columns.
[[nodiscard]] std::optional<ImportanceResult> sampled_importance(const formats::ModelFile& file,
                                                                 std::string_view shard,
                                                                 const std::stop_token& stop);

}  // namespace gradmill::model
