// Compares the distributions of a model's inputs and predictions with those of training. Batch and
// online predictions share this code.
//
// A histogram has drifted if its population stability index (PSI) exceeds 0.25, the usual bound for
// a major shift (Siddiqi 2006), and if a two-sample G-test rules out chance.
#pragma once

#include <string_view>

#include "base/diagnostic.h"
#include "model/training_profile.h"

namespace gradmill::model {

/// The most warnings about the columns of one table or request.
inline constexpr std::size_t kInputWarningsMax = 5;
/// A batch with fewer rows is not worth testing for drift.
inline constexpr std::size_t kDriftRowsMin = 10;

/// Returns the sum over all bins of (a - e) ln(a / e), where the shares a and e are at least 0.001.
/// Both histograms must have values.
[[nodiscard]] double population_stability_index(const InputCounts::Column& expected,
                                                const InputCounts::Column& actual);

/// Adds a warning for each column that has drifted and has none among `warnings`, the largest shift
/// first, up to kInputWarningsMax in all. `adjective`, such as "recent ", describes the values.
void add_drift_warnings(const TrainingProfile& training,
                        const InputCounts& actual,
                        std::string_view adjective,
                        Diagnostics& warnings);

/// Likewise for the result of count_predictions().
void add_prediction_drift_warning(const TrainingProfile& training,
                                  const InputCounts::Column& actual,
                                  std::string_view adjective,
                                  Diagnostics& warnings);

}  // namespace gradmill::model
