// The default recipe: the hyperparameters used unless the user overrides them. They depend only on
// the data, never on timing or on the number of nodes.
#pragma once

#include <cstddef>
#include <cstdint>

#include "engine/training_options.h"
#include "protocol/job_specification.h"
#include "table/encoder.h"

namespace gradmill::engine {

/// The dimensions of the encoded training data, and the training objective.
struct DataShape {
  std::size_t rows = 0;
  std::uint32_t features = 0;
  std::uint32_t outputs = 0;
  ml::Objective objective = ml::Objective::kCrossEntropy;
};

/// Chooses how to encode the columns of `table`.
///
/// Wide or large tables get fewer piecewise-linear bins. Columns that look like noise get no bins
/// and are down-weighted. `rows` are the training rows, ordered by table::canonical_row_order().
[[nodiscard]] table::EncoderOptions encoder_options(const table::Table& table,
                                                    const table::Schema& schema,
                                                    std::span<const std::uint32_t> rows,
                                                    const TrainingOptions& options);

/// Chooses a job's network architecture, hyperparameters and training method, leaving the data
/// references and standardization unset.
///
/// The job trains an ensemble, unless the user requested rounds of federated averaging or the table
/// is too large. Hyperparameters that the user set override the automatic choices.
[[nodiscard]] TrainingPlan plan_for(const DataShape& data, const TrainingOptions& options);

}  // namespace gradmill::engine
