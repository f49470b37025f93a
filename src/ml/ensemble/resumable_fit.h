// Fits that can yield between two optimiser steps and resume in any process.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "ml/ensemble/fit_control.h"
#include "ml/ensemble/fit_progress.h"
#include "ml/training/samples.h"
#include "ml/training/training_result.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// Runs the fit that `request`, an encoded FitRequest, describes, with its candidate's `rule`.
/// Resumes from `checkpoint` unless that is empty. The result is bit-identical wherever and however
/// often it yields.
///
/// Throws Error(kInvalidInput) if the request does not match the rule, there are no training or no
/// held-out rows, or the checkpoint is corrupt or belongs to another fit.
[[nodiscard]] FitResult run_fit(const TrainingConfig& rule,
                                const Samples& samples,
                                std::string_view request,
                                std::string_view checkpoint,
                                const FitControl& control);

/// Returns an upper bound on the size of any checkpoint of a fit under `rule`.
[[nodiscard]] std::uint64_t checkpoint_bytes_max(const TrainingConfig& rule);

}  // namespace gradmill::ml
