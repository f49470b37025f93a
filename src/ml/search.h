// Hyperparameter search by successive halving (Jamieson and Talwalkar 2016).
//
// The first rung trains every candidate on a small budget of rows and epochs. The second trains the
// best quarter on a larger budget. Up to two candidates that beat the baseline configuration in
// both rungs join it in the ensemble. Rungs are synchronous and ties go to the lower candidate
// number, so the outcome is deterministic.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "ml/training_rule.h"

namespace gradmill::ml {

/// A configuration tried by the hyperparameter search. Its network is no larger than the job's
/// default (baseline) network, so its weights can be stored in the same tensor shapes.
struct Candidate {
  TrainingRule rule;      ///< The configuration for training a single network.
  bool uses_bins = true;  ///< Whether the inputs include the piecewise-linear encoded features.
};

/// Returns hyperparameter search candidate `number`. Candidate 0 is the baseline `rule`, 1 to 3 are
/// fixed simpler variants, and the rest are sampled randomly with `number` as the seed.
[[nodiscard]] Candidate candidate_of(const TrainingRule& rule, std::uint32_t number);

/// Returns the total number of hyperparameter search trials in both successive-halving rungs, or 0
/// if search is disabled. The first rung has one trial per candidate.
[[nodiscard]] std::uint32_t trial_count(const TrainingRule& rule);

/// The maximum number of training rows and epochs for one search trial.
struct TrialBudget {
  std::uint32_t rows_max = 0;
  std::uint32_t epochs = 0;
};
/// Returns the budget of a trial in successive-halving rung 0 or 1, for a table of `rows` rows.
[[nodiscard]] TrialBudget trial_budget(const TrainingRule& rule,
                                       std::size_t rows,
                                       std::uint32_t rung);

/// Returns the hyperparameter candidates promoted to the second successive-halving rung, in trial
/// order, given the first rung's `scores` (lower is better). The baseline, candidate 0, is always
/// promoted and comes first.
[[nodiscard]] std::vector<std::uint32_t> second_rung(const TrainingRule& rule,
                                                     std::span<const double> scores);
/// Returns the kFinalists hyperparameter candidates that form the final ensemble, given the scores
/// of all trials. A candidate must beat the baseline configuration in both successive-halving
/// rungs, and by 5 % in the second, because small wins on one fold are often noise. The baseline
/// comes first and also fills any remaining places.
[[nodiscard]] std::vector<std::uint32_t> finalists(const TrainingRule& rule,
                                                   std::span<const double> scores);

/// Embeds a ReLU network with the topology `part` in the larger topology `whole`, and returns
/// parameters that compute the same function. Extra units get zero weights, extra layers are
/// identity maps, and input k of the small network becomes input `features[k]`.
template <class T>
[[nodiscard]] std::vector<T> embed_network(std::span<const T> parameters,
                                           const Topology& part,
                                           std::span<const std::uint32_t> features,
                                           const Topology& whole);

}  // namespace gradmill::ml
