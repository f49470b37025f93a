// Fits that can yield between two optimiser steps and resume in any process.
#pragma once

#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <string_view>

#include "ml/fit_progress.h"
#include "ml/samples.h"
#include "ml/training_result.h"
#include "ml/training_rule.h"

namespace gradmill::ml {

/// Controls a running fit. Nothing here affects the trained weights.
struct FitControl {
  int threads = 1;
  std::stop_token stop{};  ///< Cancels the fit, possibly within a step.
  /// Requests a checkpoint after the current step. Every call takes at least one step.
  std::stop_token yield{};
  /// If set, is called on the calling thread after each epoch, and within long epochs after a fixed
  /// amount of work (roughly 0.1 s).
  std::function<void(const FitProgress&)> on_progress{};
};

struct FitResult {
  /// Non-empty if the fit yielded: its weights, optimiser state, position, early-stopping state and
  /// curve, followed by a checksum. It does not depend on the CPU or the thread count.
  std::string checkpoint;
  /// Valid unless the fit yielded. `delta` holds the bytes to store at fit_result_range(), and a
  /// trial's `loss` is its validation score. A cancelled fit returns its best epoch so far, if any.
  TrainingResult training;
  FitProgress progress;
};

/// Trains the search trial or ensemble member with index `fit` (see ensemble.h), resuming from
/// `checkpoint` unless that is empty. The result is bit-identical wherever and however often it
/// yields.
///
/// `weights` is the job's weight buffer with the results of all earlier rungs. Throws
/// Error(kInvalidInput) if `fit` is out of range, there are fewer rows than folds, or the
/// checkpoint is corrupt or belongs to another fit.
[[nodiscard]] FitResult run_fit(const TrainingRule& rule,
                                const Samples& samples,
                                std::string_view weights,
                                std::uint32_t fit,
                                std::string_view checkpoint,
                                const FitControl& control);

/// Returns an upper bound on the size of any checkpoint of a job's fits.
[[nodiscard]] std::uint64_t checkpoint_bytes_max(const TrainingRule& rule);

/// Returns whether `checkpoint` matches its own checksum.
[[nodiscard]] bool is_intact_checkpoint(std::string_view checkpoint);

}  // namespace gradmill::ml
