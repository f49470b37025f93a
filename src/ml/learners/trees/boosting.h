// Stochastic gradient boosting (Friedman 2002) with early stopping.
#pragma once

#include <cstdint>
#include <string_view>

#include "ml/ensemble/fit_control.h"
#include "ml/ensemble/fit_record.h"
#include "ml/inputs/sample_rows.h"
#include "ml/learners/trees/tree_config.h"

namespace gradmill::ml {

/// Returns the number of boosting rounds in a step. Between steps, a fit validates and may yield.
[[nodiscard]] std::uint32_t rounds_per_step(const Problem& problem);

/// Implements Learner::fit() on compact `samples`, with one thread. An epoch is a boosting round.
///
/// XGBoost does not serialise all of its random state. Each step therefore starts a new booster,
/// whether or not the fit has yielded, so that a checkpoint needs only the trees.
[[nodiscard]] FitResult boost_trees(const TreeConfig& config,
                                    const SampleRows<float>& samples,
                                    const FitRequest& request,
                                    std::string_view checkpoint,
                                    const FitControl& control);

}  // namespace gradmill::ml
