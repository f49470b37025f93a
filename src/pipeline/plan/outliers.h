// Detects outliers that would dominate training or validation. Most are sentinels for missing
// values, such as -9999 or -3.4e38.
#pragma once

#include <string>

#include "model/signature.h"
#include "protocol/job_specification.h"

namespace gradmill::pipeline {

/// Returns a warning if one row's sample weight exceeds that of all other `rows` combined, and an
/// empty string otherwise.
[[nodiscard]] std::string dominant_weight_warning(const table::Column& weights,
                                                  const model::Rows& rows);

/// Returns a phrase such as "column 'x' has 999 in row 7".
[[nodiscard]] std::string describe_cell_location(const table::Column& column, std::uint32_t row);

/// Returns the warning about `outliers` among `rows` validation rows.
[[nodiscard]] std::string outliers_message(std::uint64_t outliers,
                                           std::uint64_t rows,
                                           const std::string& example,
                                           bool are_excluded);

/// Excludes the validation outliers that would dominate a regression's squared error. Returns a
/// warning that describes them, or an empty string if there are none.
///
/// `rows` indexes the table `validation`, and the outliers are erased from it.
/// `training_rows` indexes the table `training`, and gives each column's normal range [min, max].
/// Both tables must use the column names of `encoder`.
///
/// An outlier has a target or unclipped feature more than 10 * (max - min) outside that range.
/// Outliers are reported but kept in two cases:
///   - More than a quarter of the rows would be erased.
///   - The job (`plan`; null for an ensemble) already skips the row because its target overflows a
///   float.
[[nodiscard]] std::string exclude_validation_outliers(const table::Table& training,
                                                      const model::Rows& training_rows,
                                                      const table::Table& validation,
                                                      model::Rows& rows,
                                                      const table::Encoder& encoder,
                                                      const RoundsPlan* plan);

/// Returns the range of each column outside which exclude_validation_outliers() finds outliers.
[[nodiscard]] std::map<std::string, std::array<double, 2>> inlier_bounds(
    const table::Table& training, const model::Rows& rows, const table::Encoder& encoder);

}  // namespace gradmill::pipeline
