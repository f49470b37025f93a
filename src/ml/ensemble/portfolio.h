// Decides which fits an ensemble job runs, and combines their results. All functions are pure.
//
// Pilot fits compare the candidates on a few folds. If the best one was still improving, a larger
// version is tried. The useful candidates are then trained on every fold. Any further candidates
// follow one by one, so a job with more of them first passes through the model of a job with fewer.
// All are weighted by greedy ensemble selection on their out-of-fold predictions (Caruana et al.
// 2004).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "ml/ensemble/fit_record.h"
#include "ml/ensemble/learner.h"

namespace gradmill::ml {

/// What the selection of candidates optimises.
struct SelectionGoal {
  std::string metric{};              ///< One of kMetrics. If empty, the log loss or the RMSE.
  std::uint32_t positive_class = 1;  ///< See Decision.
  bool spans_magnitudes = false;     ///< Whether the RMSE would ignore most targets as too small.
};

/// The candidates of an ensemble job, and how they are compared.
struct Portfolio {
  /// At least one listed candidate, and then the further ones. They share their problem and folds.
  std::vector<LearnerPtr> candidates{};
  std::uint32_t further = 0;  ///< The number of candidates that skip the pilots, and never grow.
  std::uint32_t pilot_folds = 1;
  bool may_grow = false;
  /// Candidates are scored and weighted by one backtest each. The members are trained, stopped and
  /// calibrated on folds of all rows: after a change in the latest rows, a backtest favours the
  /// epoch and the temperature that have learned least.
  bool is_temporal = false;
  /// If positive, growth is gradual: up to this many times, while the loss falls clearly.
  std::uint32_t growth_steps = 0;
  /// If positive, a candidate is trained for only this many of the folds. With many rows, a small
  /// fold is enough for validation, and further members gain little.
  std::uint32_t members_max = 0;
  SelectionGoal goal{};
  /// If positive, the model keeps only as many candidates and members as can predict a row in this
  /// many seconds, by the estimates of ml/inference/latency.h. It keeps at least one member.
  double latency_max = 0;

  [[nodiscard]] std::uint32_t listed() const {
    return static_cast<std::uint32_t>(candidates.size()) - further;
  }
  [[nodiscard]] std::uint32_t folds() const { return candidates.front()->folds(); }
  /// Returns the number of members of each candidate in the final model.
  [[nodiscard]] std::uint32_t members() const;
  [[nodiscard]] const Problem& problem() const { return candidates.front()->problem(); }

  /// With n listed candidates, [0, n) are those, [n, 2n) their larger versions, and the further
  /// ones are next. Each later step of growth follows, with n candidates.
  /// Returns null if the learner offers no such candidate.
  [[nodiscard]] LearnerPtr candidate(std::uint32_t index) const;
  /// Returns the position in `candidates` from which candidate() starts, and its steps of growth.
  [[nodiscard]] std::pair<std::uint32_t, std::uint32_t> origin(std::uint32_t index) const;
  [[nodiscard]] bool is_further(std::uint32_t index) const {
    return index >= 2 * listed() && index < 2 * listed() + further;
  }
};

inline constexpr std::size_t kListedCandidatesMax = 16;
inline constexpr std::uint32_t kFurtherCandidatesMax = 256;
inline constexpr std::uint32_t kGrowthStepsMax = 8;

/// Returns an upper bound on a job's fits. It is exact for one candidate that may not grow.
[[nodiscard]] std::uint32_t fit_count_max(const Portfolio& portfolio);

/// Returns whether the model may change with a fit. A further candidate joins only with its last.
[[nodiscard]] bool may_change_model(const Portfolio& portfolio, const FitSpec& spec);

/// Fits that are independent of each other.
struct Stage {
  std::vector<FitSpec> fits{};  ///< Empty if the job is complete.
  /// An upper bound on all fits of the job, which is exact from the last stage on.
  std::uint32_t fit_count = 0;
  /// Fits that the next stage may need, the most likely first. They can use idle slots.
  std::vector<FitSpec> likely_fits{};
};

/// Returns the next stage, given the results of all earlier stages in order. A candidate is dropped
/// if one of its fits has diverged, which must not be the case for candidate 0.
[[nodiscard]] Stage next_stage(const Portfolio& portfolio, std::span<const FitRecord> done);

struct CandidateResult {
  std::uint32_t candidate = 0;
  std::uint32_t folds = 0;
  double loss = 0;    ///< The log loss, RMSE, RMSLE, MAE or MAPE on the pilot folds.
  double weight = 0;  ///< Its share of the ensemble.
  double inverse_temperature = 1;
};

struct Selection {
  std::vector<CandidateResult> candidates{};
  HeldOut out_of_fold{};  ///< Of the weighted ensemble. A classifier's outputs are probabilities.
};

/// Weights the candidates. An unfinished job uses those with the most trained members.
/// Throws Error(kFailed) if the records do not belong to the job.
[[nodiscard]] Selection select_ensemble(const Portfolio& portfolio,
                                        std::span<const FitRecord> done);

/// Collects the members of the candidates to which `selection` gives weight. Under a limit on the
/// latency, each candidate has its first member, and as many others as the limit allows.
[[nodiscard]] std::vector<WeightedMember> assemble_ensemble(const Portfolio& portfolio,
                                                            std::span<const FitRecord> done,
                                                            const Selection& selection);

/// Like assemble_ensemble(), with only the first member of each candidate. Out-of-fold predictions
/// are those of such a model.
[[nodiscard]] std::vector<WeightedMember> first_members(const Portfolio& portfolio,
                                                        std::span<const FitRecord> done,
                                                        const Selection& selection);

/// Returns an upper bound on the summed FitCost::work of a job, whichever candidates it selects.
[[nodiscard]] double job_work_max(const Portfolio& portfolio, std::uint64_t rows);

}  // namespace gradmill::ml
