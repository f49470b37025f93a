// Ensemble training as a numbered sequence of fits, each of which trains one network. The trials of
// the hyperparameter search, if any, come first, followed by the ensemble members. Every result is
// stored in the job's weight buffer, so that buffer is the complete state of the job.
#pragma once

#include <cstdint>

#include "ml/training_rule.h"

namespace gradmill::ml {

/// Returns the number of networks to train: search trials plus ensemble members.
[[nodiscard]] std::uint32_t fit_count(const TrainingRule& rule);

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

}  // namespace gradmill::ml
