// Detects outliers that would dominate training or validation. Most are sentinels for missing
// values, such as -9999 or -3.4e38.
#pragma once

#include <string>

#include "engine/signature.h"
#include "protocol/job_specification.h"

namespace gradmill::engine {

/// Returns a warning if one row's sample weight exceeds that of all other `rows` combined, and an
/// empty string otherwise.
[[nodiscard]] std::string dominant_weight_warning(const table::Column& weights, const Rows& rows);

/// Removes from `rows` the validation outliers that would dominate a regression's squared error.
/// Returns a warning that describes them, or an empty string if there are none.
///
/// An outlier has a target or an unclipped feature far outside the range of the rows
/// `training_rows` of `training`. Nothing is removed if over a quarter of the rows are outliers.
/// Rows whose targets overflow a float are reported but kept if validation under `plan` skips them
/// anyway. Both tables must use the encoder's column names.
[[nodiscard]] std::string exclude_validation_outliers(const table::Table& training,
                                                      const Rows& training_rows,
                                                      const table::Table& validation,
                                                      Rows& rows,
                                                      const table::Encoder& encoder,
                                                      const TrainingPlan& plan);

}  // namespace gradmill::engine
