// The fits of an ensemble, in their order: the trials of its search, if it has one, and then its
// members. The result of each has a place in the job's weights, which are thus all of its state.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string_view>

#include "ml/sample_rows.h"
#include "ml/training_result.h"
#include "ml/training_rule.h"

namespace gradmill::ml {

[[nodiscard]] std::uint32_t fit_count(const TrainingRule& rule);

/// The fit that a task is, from 0. The tasks of an ensemble are the fits that it lacks and can
/// begin, and their round has the number of the first of these, from 1.
[[nodiscard]] constexpr std::uint32_t fit_at(std::uint32_t round, std::uint32_t task) {
  return round - 1 + task;
}

/// The first fit that needs the result of this one, or fit_count(): all before it go side by side.
[[nodiscard]] std::uint32_t end_of_rung(const TrainingRule& rule, std::uint32_t fit);

/// The networks that are there after so many fits. Those of a fold follow each other.
[[nodiscard]] std::uint32_t networks_after(const TrainingRule& rule, std::uint32_t fits);

/// Bytes of the weights.
struct ResultPlace {
  std::uint64_t offset = 0;
  std::uint64_t bytes = 0;
};

/// A member gives its parameters. A trial gives one number, its score; these stand where the last
/// member comes to lie, after which nobody needs them.
[[nodiscard]] ResultPlace place_of_fit(const TrainingRule& rule, std::uint32_t fit);

/// Does one fit; `weights` have the results of the rungs before it. The delta of the result is what
/// belongs in its place, and the loss of a trial is its score. Throws Error(kInvalidInput) if there
/// is no such fit, or fewer rows than folds.
template <class T>
[[nodiscard]] TrainingResult train_fit(const TrainingRule& rule,
                                       const SampleRows<T>& samples,
                                       std::string_view weights,
                                       std::uint32_t fit,
                                       int threads,
                                       const std::stop_token& stop);

}  // namespace gradmill::ml
