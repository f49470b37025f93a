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

/// Returns the zero-based index of the network that a task trains: round - 1 + task. The network is
/// a search trial or an ensemble member. `round` is the one-based index of the job's first
/// unfinished network, and `task` is the offset from that network.
[[nodiscard]] constexpr std::uint32_t fit_at(std::uint32_t round, std::uint32_t task) {
  return round - 1 + task;
}

/// Returns the end (exclusive) of the range of fits, starting at index `fit`, that are independent
/// and can run in parallel. A fit is the training of one search trial or ensemble member.
[[nodiscard]] std::uint32_t end_of_rung(const TrainingRule& rule, std::uint32_t fit);

/// Returns how many ensemble members exist once a job has trained its first `fits` networks, some
/// of which may be hyperparameter search trials. Members that hold out the same fold are
/// consecutive.
[[nodiscard]] std::uint32_t networks_after(const TrainingRule& rule, std::uint32_t fits);

/// A byte range in a job's weight buffer.
struct ResultRange {
  std::uint64_t offset = 0;
  std::uint64_t bytes = 0;
};

/// Returns the byte range of a job's weight buffer that receives the result of training network
/// number `fit`: an ensemble member's parameters, or a search trial's score. Scores borrow the last
/// member's space, and are no longer needed by the time that member overwrites them.
[[nodiscard]] ResultRange fit_result_range(const TrainingRule& rule, std::uint32_t fit);

/// Trains the hyperparameter search trial or ensemble member with the index `fit`.
///
/// `weights` must contain the results of the earlier trials that this training run depends on. The
/// result's `delta` holds the bytes to store at fit_result_range(); for a trial, `loss` is the
/// validation score. Throws Error(kInvalidInput) if `fit` is out of range or there are fewer rows
/// than folds.
template <class T>
[[nodiscard]] TrainingResult train_fit(const TrainingRule& rule,
                                       const SampleRows<T>& samples,
                                       std::string_view weights,
                                       std::uint32_t fit,
                                       int threads,
                                       const std::stop_token& stop);

}  // namespace gradmill::ml
