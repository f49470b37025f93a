// Single values so far from all others that they alone would decide: mostly codes for a gap, such
// as -9999 or -3.4e38. Each function returns a line that names one and says what to do, or an empty
// one.
#pragma once

#include <string>

#include "engine/signature.h"
#include "protocol/job_specification.h"

namespace gradmill::engine {

/// One of `rows` that has more weight in `weights` than all others together.
[[nodiscard]] std::string heavy_row_warning(const table::Column& weights, const Rows& rows);

/// For a regression, whose squared error one such row would be all of: takes a few `rows` of
/// `validation` out that are far beyond `learned` of `training`, in a target or in a column that
/// the encoder does not bend. Those whose targets the validation of `plan` leaves out itself are
/// named, and stay. Both tables have the columns of the encoder by their names.
[[nodiscard]] std::string leave_out_far_rows(const table::Table& training,
                                             const Rows& learned,
                                             const table::Table& validation,
                                             Rows& rows,
                                             const table::Encoder& encoder,
                                             const TrainingPlan& plan);

}  // namespace gradmill::engine
