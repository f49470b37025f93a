#include "ml/ensemble/portfolio.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <optional>

#include "ml/ensemble/completed_fits.h"
#include "ml/ensemble/ensemble_selection.h"
#include "ml/topology.h"

namespace gradmill::ml {
namespace {

/// A listed candidate with less weight in the pilot ensemble is not worth its remaining folds.
constexpr double kFinalistWeightMin = 3.0 / 16;
/// The limit on the work of a fit of a grown candidate.
constexpr double kGrownWorkMax = 4e11;

std::uint32_t searched_finalists_max(const Portfolio& portfolio) {
  return std::min((portfolio.search + 3) / 4, 4U);
}

/// Returns the number of fits that complete a candidate that has members for `folds` folds.
std::uint32_t remaining_fit_count(const Portfolio& portfolio, std::uint32_t folds) {
  return portfolio.folds() - (portfolio.is_temporal ? 0 : folds);
}

/// Returns the FitSpec::fold of a candidate's pilot fit with the zero-based `number`.
std::uint32_t pilot_fold(const Portfolio& portfolio, std::uint32_t number) {
  return portfolio.is_temporal ? portfolio.folds() : number;
}

/// Search trials come first, so that every later fit adds to the model.
std::vector<FitSpec> pilot_fits(const Portfolio& portfolio) {
  const std::uint32_t folds = pilot_fold_count(portfolio);
  const std::uint32_t listed = portfolio.listed();
  std::vector<FitSpec> fits;
  for (std::uint32_t n = 0; n < portfolio.search * folds; ++n) {
    fits.push_back({.candidate = 2 * listed + n / folds,
                    .fold = pilot_fold(portfolio, n % folds),
                    .keeps_member = false});
  }
  for (std::uint32_t n = 0; n < listed * folds; ++n) {
    fits.push_back({.candidate = n % listed, .fold = pilot_fold(portfolio, n / listed)});
  }
  return fits;
}

/// The decisions that follow the pilot fits.
class PilotResults {
 public:
  PilotResults(const Portfolio& portfolio, std::span<const FitRecord> done)
      : portfolio_(portfolio),
        folds_(pilot_fold_count(portfolio)),
        history_(portfolio, done),
        listed_(history_.compare(survivors(0, portfolio.listed()), folds_)) {}

  /// Returns the larger version of the best listed candidate, if that candidate seems to underfit.
  [[nodiscard]] std::optional<std::uint32_t> candidate_to_grow() const {
    const std::uint32_t best =
        std::ranges::min(listed_.candidates, {}, &CandidateResult::loss).candidate;
    const std::vector<const FitRecord*>& fits = history_.candidates().at(best).folds;
    std::uint64_t rows = 0;
    for (const FitRecord* fit : fits) {
      for (const std::uint64_t row : fit->held_out.rows) {
        rows = std::max(rows, row + 1);
      }
    }
    const std::uint32_t grown = portfolio_.listed() + best;
    const LearnerPtr larger = portfolio_.candidate(grown);
    const bool is_affordable =
        larger != nullptr && larger->cost(rows).work <= kGrownWorkMax && fits_in_model({grown});
    return portfolio_.candidate(best)->underfits(fits) && is_affordable ? std::optional(grown)
                                                                        : std::nullopt;
  }

  /// Returns the fits that complete the finalists, fold by fold.
  [[nodiscard]] std::vector<FitSpec> final_fits() const {
    std::vector<std::uint32_t> finalists = default_finalists();
    if (portfolio_.search > 0) {
      add_searched_finalists(finalists);
    }
    std::vector<FitSpec> fits;
    for (std::uint32_t fold = 0; fold < portfolio_.folds(); ++fold) {
      for (const std::uint32_t candidate : finalists) {
        const CandidateFits& done = history_.candidates().at(candidate);
        if (portfolio_.is_temporal || fold >= done.members.size()) {
          fits.push_back({candidate, fold});
        }
      }
    }
    return fits;
  }

 private:
  /// Returns the candidates in [first, end) that were tried and have not diverged.
  [[nodiscard]] std::vector<std::uint32_t> survivors(std::uint32_t first, std::uint32_t end) const {
    std::vector<std::uint32_t> found(end - first);
    std::iota(found.begin(), found.end(), first);
    std::erase_if(found, [&](std::uint32_t n) { return !history_.candidates().contains(n); });
    return found;
  }

  [[nodiscard]] bool fits_in_model(const std::vector<std::uint32_t>& candidates) const {
    std::uint64_t size = 0;
    for (const std::uint32_t candidate : candidates) {
      size += portfolio_.candidate(candidate)->cost(1).parameters;
    }
    return size * portfolio_.folds() <= kParametersMax;
  }

  /// Returns the grown candidate if it is clearly the best, or else the useful listed candidates.
  [[nodiscard]] std::vector<std::uint32_t> default_finalists() const {
    constexpr double kClearlyLower = 0.95;
    const auto first_fold_loss = [&](const std::vector<std::uint32_t>& candidates) {
      return held_out_loss(history_.compare(candidates, 1).out_of_fold,
                           portfolio_.problem().objective);
    };
    const std::uint32_t listed = portfolio_.listed();
    if (std::vector<std::uint32_t> grown = survivors(listed, 2 * listed);
        !grown.empty() &&
        first_fold_loss(grown) <= kClearlyLower * first_fold_loss(survivors(0, listed))) {
      return grown;
    }
    const double heaviest =
        std::ranges::max(listed_.candidates, {}, &CandidateResult::weight).weight;
    std::vector<std::uint32_t> finalists;
    for (const CandidateResult& result : listed_.candidates) {
      if (result.weight >= std::min(heaviest, kFinalistWeightMin)) {
        finalists.push_back(result.candidate);
      }
    }
    return finalists;
  }

  /// Appends the searched candidates with the most weight in an ensemble of all pilots.
  void add_searched_finalists(std::vector<std::uint32_t>& finalists) const {
    const std::uint32_t first = 2 * portfolio_.listed();
    std::vector<std::uint32_t> pilots = survivors(0, first + portfolio_.search);
    std::erase_if(pilots, [&](std::uint32_t n) { return n >= portfolio_.listed() && n < first; });
    std::vector<CandidateResult> ranked = history_.compare(pilots, folds_).candidates;
    std::erase_if(
        ranked, [&](const auto& member) { return member.candidate < first || member.weight == 0; });
    std::stable_sort(ranked.begin(), ranked.end(), [](const auto& a, const auto& b) {
      return a.weight > b.weight;
    });
    ranked.resize(std::min<std::size_t>(ranked.size(), searched_finalists_max(portfolio_)));
    for (const CandidateResult& result : ranked) {
      finalists.push_back(result.candidate);
      if (!fits_in_model(finalists)) {
        finalists.pop_back();
      }
    }
  }

  const Portfolio& portfolio_;
  const std::uint32_t folds_;
  const CompletedFits history_;
  const Selection listed_;
};

}  // namespace

LearnerPtr Portfolio::candidate(std::uint32_t index) const {
  const LearnerPtr& origin = candidates[index % listed()];
  return index < listed()       ? origin
         : index < 2 * listed() ? origin->larger()
                                : origin->variation(index - 2 * listed(), candidates);
}

std::uint32_t trial_count(const Portfolio& portfolio) {
  return portfolio.search * pilot_fold_count(portfolio);
}

std::uint32_t fit_count_max(const Portfolio& portfolio) {
  const std::uint32_t folds = pilot_fold_count(portfolio);
  std::uint32_t later = portfolio.listed() * remaining_fit_count(portfolio, folds);
  if (portfolio.may_grow) {
    later = 1 + std::max(later, remaining_fit_count(portfolio, 1));
  }
  return (portfolio.search + portfolio.listed()) * folds + later +
         searched_finalists_max(portfolio) * portfolio.folds();
}

Stage next_stage(const Portfolio& portfolio, std::span<const FitRecord> done) {
  Stage pilots = {pilot_fits(portfolio), fit_count_max(portfolio)};
  if (done.empty()) {
    return pilots;
  }
  const auto count = static_cast<std::uint32_t>(done.size());
  const bool follows_pilots = count == pilots.fits.size();
  const bool follows_growth =
      count == pilots.fits.size() + 1 && done.back().spec.candidate / portfolio.listed() == 1;
  if (!follows_pilots && !follows_growth) {
    return {{}, count};
  }
  const PilotResults results(portfolio, done);
  if (follows_pilots && portfolio.may_grow) {
    if (const std::optional<std::uint32_t> grown = results.candidate_to_grow()) {
      return {{FitSpec{*grown, pilot_fold(portfolio, 0)}}, pilots.fit_count};
    }
  }
  Stage last = {results.final_fits()};
  last.fit_count = count + static_cast<std::uint32_t>(last.fits.size());
  return last;
}

double job_work_max(const Portfolio& portfolio, std::uint64_t rows) {
  const auto sum_of_largest = [&](std::uint32_t first, std::uint32_t count, std::uint32_t taken) {
    std::vector<double> work(count);
    for (std::uint32_t n = 0; n < count; ++n) {
      const LearnerPtr learner = portfolio.candidate(first + n);
      work[n] = learner == nullptr ? 0 : learner->cost(rows).work;
    }
    std::sort(work.begin(), work.end(), std::greater<>());
    return std::accumulate(work.begin(), work.begin() + taken, 0.0);
  };
  const std::uint32_t listed = portfolio.listed();
  const std::uint32_t folds = pilot_fold_count(portfolio);
  const double of_listed = sum_of_largest(0, listed, listed);
  const double of_grown =
      portfolio.may_grow ? std::min(kGrownWorkMax, sum_of_largest(listed, listed, 1)) : 0;
  const double of_pilots =
      folds * (of_listed + sum_of_largest(2 * listed, portfolio.search, portfolio.search));
  const double of_finalists =
      std::max(of_listed * remaining_fit_count(portfolio, folds),
               of_grown * remaining_fit_count(portfolio, 1)) +
      portfolio.folds() *
          sum_of_largest(2 * listed, portfolio.search, searched_finalists_max(portfolio));
  return of_pilots + of_grown + of_finalists;
}

}  // namespace gradmill::ml
