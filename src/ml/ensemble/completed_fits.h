// The finished fits of an ensemble job, grouped by candidate.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "ml/ensemble/portfolio.h"

namespace gradmill::ml {

/// Returns the number of folds on which a job compares its candidates.
[[nodiscard]] std::uint32_t pilot_fold_count(const Portfolio& portfolio);

struct CandidateFits {
  std::vector<const FitRecord*> folds{};   ///< The scored fits by fold, or the backtest.
  std::vector<const FitRecord*> refits{};  ///< The members that follow a backtest.

  /// Returns the fits that become members of the model.
  [[nodiscard]] const std::vector<const FitRecord*>& members() const {
    return refits.empty() ? folds : refits;
  }
};

/// Concatenates held-out predictions. Throws Error(kFailed) if only some have weights.
[[nodiscard]] HeldOut pooled_folds(std::span<const FitRecord* const> fits);

/// Points to the portfolio and the records, which must outlive it. Omits every candidate that has
/// diverged.
class CompletedFits {
 public:
  /// Throws Error(kFailed) if the records do not belong to the job.
  CompletedFits(const Portfolio& portfolio, std::span<const FitRecord> done);

  [[nodiscard]] const std::map<std::uint32_t, CandidateFits>& candidates() const {
    return candidates_;
  }

  /// Calibrates, scores and weights the `chosen` candidates on the first `folds` folds, which all
  /// of them must have finished. `chosen` must not be empty. Losses are those of held_out_loss().
  [[nodiscard]] Selection compare(const std::vector<std::uint32_t>& chosen,
                                  std::uint32_t folds) const {
    return blend(chosen, folds, {});
  }
  /// Like compare(), but one member of each weighted candidate fits in Portfolio::latency_max.
  [[nodiscard]] Selection compare_within_limit(const std::vector<std::uint32_t>& chosen,
                                               std::uint32_t folds) const;

 private:
  [[nodiscard]] Selection blend(const std::vector<std::uint32_t>& chosen,
                                std::uint32_t folds,
                                std::span<const double> latencies) const;

  const Portfolio& portfolio_;
  std::map<std::uint32_t, CandidateFits> candidates_;
};

}  // namespace gradmill::ml
