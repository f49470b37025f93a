// Ensemble training as a numbered sequence of fits, each of which trains one network. The trials of
// the hyperparameter search, if any, come first, followed by the ensemble members. Every result is
// stored in the job's weight buffer, so that buffer is the complete state of the job.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string_view>

#include "ml/sample_rows.h"
#include "ml/training_result.h"
#include "ml/training_rule.h"

namespace gradmill::ml {

/// Returns the number of networks to train: search trials plus ensemble members.
[[nodiscard]] std::uint32_t fit_count(const TrainingRule& rule);

/// Returns the zero-based index of the fit (search trial or member) that an ensemble task trains.
/// In an ensemble job, `round` is the one-based index of the first unfinished fit, and `task` is
/// the offset from that fit.
[[nodiscard]] constexpr std::uint32_t fit_at(std::uint32_t round, std::uint32_t task) {
  return round - 1 + task;
}

/// Returns the index of the first fit that depends on the result of `fit`, or fit_count() if none
/// does. The fits from `fit` up to that index can run in parallel.
[[nodiscard]] std::uint32_t end_of_rung(const TrainingRule& rule, std::uint32_t fit);

/// Returns how many ensemble members exist once the first `fits` fits have finished. Search trials
/// do not count. Members that hold out the same fold are consecutive.
[[nodiscard]] std::uint32_t networks_after(const TrainingRule& rule, std::uint32_t fits);

/// A byte range in a job's weight buffer.
struct ResultRange {
  std::uint64_t offset = 0;
  std::uint64_t bytes = 0;
};

/// Returns where the result of a fit is stored in the weight buffer. A member stores its
/// parameters. A search trial stores its score in the space reserved for the last member, which
/// overwrites the scores only when they are no longer needed.
[[nodiscard]] ResultRange fit_result_range(const TrainingRule& rule, std::uint32_t fit);

/// Trains one search trial or ensemble member.
///
/// `weights` must contain the results of all fits that this fit depends on. The result's `delta`
/// holds the bytes to store at fit_result_range(); for a trial, `loss` is the validation score.
/// Throws Error(kInvalidInput) if `fit` is out of range or there are fewer rows than folds.
template <class T>
[[nodiscard]] TrainingResult train_fit(const TrainingRule& rule,
                                       const SampleRows<T>& samples,
                                       std::string_view weights,
                                       std::uint32_t fit,
                                       int threads,
                                       const std::stop_token& stop);

}  // namespace gradmill::ml
