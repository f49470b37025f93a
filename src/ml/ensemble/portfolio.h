// Decides which fits an ensemble job runs, and combines their results. All functions are pure.
//
// Pilot fits compare the candidates on a few folds. If the best one was still improving, a larger
// version is tried. The useful candidates are then trained on every fold, and weighted by greedy
// ensemble selection on their out-of-fold predictions (Caruana et al. 2004).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "ml/ensemble/fit_record.h"
#include "ml/member_spec.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// The choices of an ensemble job besides its `base` rule, which is candidate 0.
struct Portfolio {
  /// Further candidates. They share the base rule's rows, folds, objective, activation, precision
  /// and standardisation.
  std::vector<TrainingConfig> alternatives{};
  std::uint32_t pilot_folds = 1;
  bool may_grow = false;
  /// Fold 0 has the latest rows and is the only one held out. Members are refitted on all rows.
  bool is_temporal = false;

  /// Returns the number of listed candidates: the base rule and the alternatives.
  [[nodiscard]] std::uint32_t listed() const {
    return static_cast<std::uint32_t>(alternatives.size()) + 1;
  }

  friend bool operator==(const Portfolio&, const Portfolio&) = default;
};

inline constexpr std::size_t kAlternativesMax = 7;

/// With n listed candidates, [0, n) are those, [n, 2n) their larger versions, and the next
/// `base.search` are random variations that depend only on their number.
[[nodiscard]] TrainingConfig candidate_rule(const TrainingConfig& base,
                                            const Portfolio& portfolio,
                                            std::uint32_t candidate);

/// Returns an upper bound on a job's fits. It is exact for one candidate that may not grow.
[[nodiscard]] std::uint32_t fit_count_max(const TrainingConfig& base, const Portfolio& portfolio);

/// Returns the number of search trials. They are a job's first fits, and keep no network.
[[nodiscard]] std::uint32_t trial_count(const TrainingConfig& base, const Portfolio& portfolio);

/// Fits that are independent of each other.
struct Stage {
  std::vector<FitSpec> fits{};  ///< Empty if the job is complete.
  /// An upper bound on all fits of the job, which is exact from the last stage on.
  std::uint32_t fit_count = 0;
};

/// Returns the next stage, given the results of all earlier stages in order. A candidate is dropped
/// if one of its fits has diverged, which must not be the case for candidate 0.
[[nodiscard]] Stage next_stage(const TrainingConfig& base,
                               const Portfolio& portfolio,
                               std::span<const FitRecord> done);

struct CandidateResult {
  std::uint32_t candidate = 0;
  std::uint32_t folds = 0;
  double loss = 0;    ///< The log loss or RMSE on the pilot folds.
  double weight = 0;  ///< Its share of the ensemble.
  double inverse_temperature = 1;
};

struct Selection {
  std::vector<CandidateResult> candidates{};
  HeldOut out_of_fold{};  ///< Of the weighted ensemble. A classifier's outputs are probabilities.
};

/// Weights the candidates. An unfinished job uses those with the most trained networks.
/// Throws Error(kFailed) if the records do not belong to the job.
[[nodiscard]] Selection select_ensemble(const TrainingConfig& base,
                                        const Portfolio& portfolio,
                                        std::span<const FitRecord> done);

struct Ensemble {
  std::vector<MemberSpec> members{};  ///< Empty if no fit has kept its network yet.
  std::string parameters{};           ///< Concatenated, with temperatures in the last layers.
};

/// Collects the networks of the candidates to which `selection` gives weight.
[[nodiscard]] Ensemble assemble_ensemble(const TrainingConfig& base,
                                         const Portfolio& portfolio,
                                         std::span<const FitRecord> done,
                                         const Selection& selection);

/// Estimates the floating-point operations of one fit on `rows` rows, without early stopping.
[[nodiscard]] double fit_work(const TrainingConfig& rule, std::uint64_t rows);

/// Returns an upper bound on the summed fit_work() of a job, whichever candidates it selects.
[[nodiscard]] double job_work_max(const TrainingConfig& base,
                                  const Portfolio& portfolio,
                                  std::uint64_t rows);

}  // namespace gradmill::ml
