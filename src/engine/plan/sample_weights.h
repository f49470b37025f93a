// Combines a weight column and class weights into one weight per row.
#pragma once

#include <vector>

#include "engine/options/training_options.h"
#include "model/signature.h"

namespace gradmill::engine {

/// Returns a weight for each row of `table`: in (0, 1] for the training `rows`, and 0 for the
/// others. Returns nothing if the job is unweighted. Throws Error(kInvalidInput) if it cannot use
/// weights.
[[nodiscard]] std::vector<double> sample_weights(const table::Table& table,
                                                 const table::Schema& schema,
                                                 const model::Signature& signature,
                                                 const model::Rows& rows,
                                                 const TrainingOptions& options);

}  // namespace gradmill::engine
