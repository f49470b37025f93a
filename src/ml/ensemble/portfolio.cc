#include "ml/ensemble/portfolio.h"

#include <algorithm>
#include <functional>
#include <map>
#include <numeric>
#include <optional>

#include "ml/ensemble/completed_fits.h"
#include "ml/ensemble/ensemble_selection.h"
#include "ml/ensemble/fold_metrics.h"
#include "ml/topology.h"

namespace gradmill::ml {
namespace {

/// The limit on the work of a fit of a candidate that has grown at once.
constexpr double kGrownWorkMax = 4e11;
/// Each step of gradual growth triples the work, and gains at most about half as much as the step
/// before. Growth therefore ends with the first step that lowers the loss by less than this share,
/// which doubles with each step.
constexpr double kGrowthGainMin = 0.02;

/// Returns the number of fits that complete a candidate that has members for `folds` folds.
std::uint32_t remaining_fit_count(const Portfolio& portfolio, std::uint32_t folds) {
  return portfolio.members() - (portfolio.is_temporal ? 0 : folds);
}

/// Returns the FitSpec::fold of a candidate's pilot fit with the zero-based `number`.
std::uint32_t pilot_fold(const Portfolio& portfolio, std::uint32_t number) {
  return portfolio.is_temporal ? portfolio.folds() : number;
}

Growth growth_of(const Portfolio& portfolio) {
  return portfolio.growth_steps > 0 ? Growth::kGradual : Growth::kAtOnce;
}

std::uint32_t growth_step_count(const Portfolio& portfolio) {
  return portfolio.may_grow ? std::max(1U, portfolio.growth_steps) : 0;
}

/// Returns the number of folds on which a grown candidate is tried.
std::uint32_t growth_fold_count(const Portfolio& portfolio) {
  return growth_of(portfolio) == Growth::kGradual ? pilot_fold_count(portfolio) : 1;
}

/// Returns the index of the listed candidate `origin` after `steps` steps of growth.
std::uint32_t grown_index(const Portfolio& portfolio, std::uint32_t origin, std::uint32_t steps) {
  return origin + steps * portfolio.listed() + (steps > 1 ? portfolio.further : 0);
}

bool tries_growth(const Portfolio& portfolio, const FitSpec& spec) {
  return spec.candidate >= portfolio.listed() && !portfolio.is_further(spec.candidate) &&
         (portfolio.is_temporal ? spec.fold == portfolio.folds()
                                : spec.fold < growth_fold_count(portfolio));
}

/// Returns the fits that complete the candidates [first, end) after `folds` pilot folds.
std::vector<FitSpec> completing_fits(const Portfolio& portfolio,
                                     std::uint32_t first,
                                     std::uint32_t end,
                                     std::uint32_t folds) {
  std::vector<FitSpec> fits;
  for (std::uint32_t fold = portfolio.is_temporal ? 0 : folds; fold < portfolio.members(); ++fold) {
    for (std::uint32_t candidate = first; candidate < end; ++candidate) {
      fits.push_back({candidate, fold});
    }
  }
  return fits;
}

/// Appends the fits of the further candidates to `fits`.
std::vector<FitSpec> with_further_fits(const Portfolio& portfolio, std::vector<FitSpec> fits) {
  for (std::uint32_t candidate = 2 * portfolio.listed(); portfolio.is_further(candidate);
       ++candidate) {
    if (portfolio.is_temporal) {
      fits.push_back({candidate, portfolio.folds()});
    }
    fits.append_range(completing_fits(portfolio, candidate, candidate + 1, 0));
  }
  return fits;
}

/// The fits of a candidate take equally long, so starting them together leaves the fewest slots
/// idle at the end.
std::vector<FitSpec> pilot_fits(const Portfolio& portfolio) {
  const std::uint32_t folds = pilot_fold_count(portfolio);
  const std::uint32_t listed = portfolio.listed();
  std::vector<FitSpec> fits;
  fits.reserve(std::size_t{listed} * folds);
  for (std::uint32_t n = 0; n < listed * folds; ++n) {
    fits.push_back({.candidate = n / folds, .fold = pilot_fold(portfolio, n % folds)});
  }
  return fits;
}

/// The decisions that follow the pilot fits.
class PilotResults {
 public:
  /// `done` includes `steps` steps of growth.
  PilotResults(const Portfolio& portfolio, std::span<const FitRecord> done, std::uint32_t steps)
      : portfolio_(portfolio),
        folds_(pilot_fold_count(portfolio)),
        steps_(steps),
        history_(portfolio, done),
        listed_(history_.compare(survivors(0, portfolio.listed()), folds_)),
        best_listed_(origin_of_growth()) {}

  /// Returns the next larger version of the best listed candidate, if the last seems to underfit.
  [[nodiscard]] std::optional<std::uint32_t> candidate_to_grow() const {
    if (steps_ == growth_step_count(portfolio_) || (steps_ == 0 && is_limited_by_noise()) ||
        (steps_ > 0 &&
         !clearly_beats(
             grown(steps_), {grown(steps_ - 1)}, kGrowthGainMin * (1U << (steps_ - 1))))) {
      return std::nullopt;
    }
    const std::vector<const FitRecord*>& fits = history_.candidates().at(grown(steps_)).folds;
    std::uint64_t rows = 0;
    for (const FitRecord* fit : fits) {
      for (const std::uint64_t row : fit->held_out.rows) {
        rows = std::max(rows, row + 1);
      }
    }
    const Growth growth = growth_of(portfolio_);
    const std::uint32_t next = grown(steps_ + 1);
    const LearnerPtr larger = portfolio_.candidate(next);
    const bool is_affordable =
        larger != nullptr && fits_in_model(*larger) &&
        (growth == Growth::kGradual || larger->cost(rows).work <= kGrownWorkMax);
    return is_affordable && portfolio_.candidate(grown(steps_))->underfits(fits, growth)
               ? std::optional(next)
               : std::nullopt;
  }

  /// Returns the fits that complete the finalists, fold by fold, and those of the further
  /// candidates.
  [[nodiscard]] std::vector<FitSpec> final_fits() const {
    std::vector<std::uint32_t> finalists = choose_finalists();
    if (portfolio_.latency_max > 0) {  // The other finalists show what the limit costs.
      for (const CandidateResult& result :
           history_.compare_within_limit(survivors(0, portfolio_.listed()), folds_).candidates) {
        if (result.weight > 0 && !std::ranges::contains(finalists, result.candidate)) {
          finalists.push_back(result.candidate);
        }
      }
    }
    std::vector<FitSpec> fits;
    for (std::uint32_t fold = 0; fold < portfolio_.members(); ++fold) {
      for (const std::uint32_t candidate : finalists) {
        const CandidateFits& done = history_.candidates().at(candidate);
        if (portfolio_.is_temporal || fold >= done.folds.size()) {
          fits.push_back({candidate, fold});
        }
      }
    }
    return with_further_fits(portfolio_, std::move(fits));
  }

 private:
  /// Returns the best listed candidate. Gradual growth starts small, so it gets its chance even if
  /// a candidate that cannot grow is better.
  [[nodiscard]] std::uint32_t origin_of_growth() const {
    const auto rank = [&](const CandidateResult& result) {
      return std::pair(
          growth_of(portfolio_) == Growth::kGradual &&
              portfolio_.candidate(grown_index(portfolio_, result.candidate, 1)) == nullptr,
          result.loss);
    };
    return std::ranges::min(listed_.candidates, {}, rank).candidate;
  }

  /// Returns whether candidates of very different sizes, given the same statistics, all come close
  /// to the best loss on a large table. A still larger one is then unlikely to gain.
  [[nodiscard]] bool is_limited_by_noise() const {
    std::vector<double> losses;
    for (const CandidateResult& result : listed_.candidates) {
      if (learner_of(result.candidate) == learner_of(best_listed_) &&
          portfolio_.candidate(result.candidate)->cross_inputs() ==
              portfolio_.candidate(best_listed_)->cross_inputs()) {
        losses.push_back(result.loss);
      }
    }
    const double best = std::ranges::min(listed_.candidates, {}, &CandidateResult::loss).loss;
    return growth_of(portfolio_) == Growth::kGradual && losses.size() > 1 &&
           std::ranges::max(losses) < (1 + kGrowthGainMin) * best;
  }

  [[nodiscard]] std::string learner_of(std::uint32_t candidate) const {
    return std::string(portfolio_.candidate(candidate)->name());
  }

  [[nodiscard]] std::uint32_t grown(std::uint32_t steps) const {
    return grown_index(portfolio_, best_listed_, steps);
  }

  /// Returns whether a grown candidate has a lower loss than the best blend of `others`, beyond
  /// noise and by at least the share `gain`.
  [[nodiscard]] bool clearly_beats(std::uint32_t candidate,
                                   const std::vector<std::uint32_t>& others,
                                   double gain = 0) const {
    if (!history_.candidates().contains(candidate)) {
      return false;
    }
    const std::uint32_t folds = growth_fold_count(portfolio_);
    const HeldOut blend = history_.compare(others, folds).out_of_fold;
    return history_.compare({candidate}, folds).candidates.front().loss <=
           (1 - std::max(gain, noise_margin(blend.rows.size()))) *
               held_out_loss(blend, portfolio_.problem().objective, portfolio_.goal);
  }

  /// Returns the candidates in [first, end) that were tried and have not diverged.
  [[nodiscard]] std::vector<std::uint32_t> survivors(std::uint32_t first, std::uint32_t end) const {
    std::vector<std::uint32_t> found(end - first);
    std::iota(found.begin(), found.end(), first);
    std::erase_if(found, [&](std::uint32_t n) { return !history_.candidates().contains(n); });
    return found;
  }

  [[nodiscard]] bool fits_in_model(const Learner& larger) const {
    std::uint64_t size = larger.cost(1).parameters;
    for (const LearnerPtr& further : std::span(portfolio_.candidates).last(portfolio_.further)) {
      size += further->cost(1).parameters;
    }
    return size * portfolio_.members() <= kParametersMax;
  }

  /// Returns the useful candidates. One that has grown at once is so costly that it must be clearly
  /// the best of its learner, and then replaces that learner's other candidates.
  [[nodiscard]] std::vector<std::uint32_t> choose_finalists() const {
    std::vector<std::uint32_t> tried = survivors(0, portfolio_.listed());
    if (steps_ == 0) {
      return useful_candidates(listed_);
    }
    if (growth_of(portfolio_) == Growth::kAtOnce) {
      std::vector<std::uint32_t> replaced;
      std::vector<std::uint32_t> kept = {grown(1)};
      for (const std::uint32_t candidate : tried) {
        (learner_of(candidate) == learner_of(best_listed_) ? replaced : kept).push_back(candidate);
      }
      return useful_candidates(clearly_beats(grown(1), replaced) ? history_.compare(kept, 1)
                                                                 : listed_);
    }
    for (std::uint32_t step = 1; step <= steps_ && history_.candidates().contains(grown(step));
         ++step) {
      tried.push_back(grown(step));
    }
    return useful_candidates(history_.compare(tried, folds_));
  }

  /// Returns the candidates with enough weight in `blend` to be worth their remaining folds.
  [[nodiscard]] std::vector<std::uint32_t> useful_candidates(const Selection& blend) const {
    constexpr double kWeightMin = 3.0 / 16;
    // Different learners make different errors, so even a small share of each helps.
    std::map<std::string, double> heaviest;
    for (const CandidateResult& result : blend.candidates) {
      double& weight = heaviest[learner_of(result.candidate)];
      weight = std::max(weight, result.weight);
    }
    std::vector<std::uint32_t> finalists;
    for (const CandidateResult& result : blend.candidates) {
      if (result.weight > 0 &&
          result.weight >= std::min(heaviest[learner_of(result.candidate)], kWeightMin)) {
        finalists.push_back(result.candidate);
      }
    }
    return finalists;
  }

  const Portfolio& portfolio_;
  const std::uint32_t folds_;
  const std::uint32_t steps_;
  const CompletedFits history_;
  const Selection listed_;
  const std::uint32_t best_listed_;
};

}  // namespace

std::uint32_t Portfolio::members() const {
  return members_max > 0 ? std::min(members_max, folds()) : folds();
}

std::pair<std::uint32_t, std::uint32_t> Portfolio::origin(std::uint32_t index) const {
  if (is_further(index)) {
    return {index - listed(), 0};
  }
  const std::uint32_t position = index < 2 * listed() ? index : index - further;
  return {position % listed(), position / listed()};
}

LearnerPtr Portfolio::candidate(std::uint32_t index) const {
  auto [position, steps] = origin(index);
  LearnerPtr learner = steps <= kGrowthStepsMax ? candidates[position] : nullptr;
  for (; steps > 0 && learner != nullptr; --steps) {
    learner = learner->larger(growth_of(*this));
  }
  return learner;
}

bool may_change_model(const Portfolio& portfolio, const FitSpec& spec) {
  return !portfolio.is_further(spec.candidate) || spec.fold + 1 == portfolio.members();
}

std::uint32_t fit_count_max(const Portfolio& portfolio) {
  const std::uint32_t folds = pilot_fold_count(portfolio);
  std::uint32_t later = portfolio.listed() * remaining_fit_count(portfolio, folds);
  if (growth_of(portfolio) == Growth::kGradual) {
    later += growth_step_count(portfolio) * (folds + remaining_fit_count(portfolio, folds));
  } else if (portfolio.may_grow) {
    later = 1 + std::max(later, remaining_fit_count(portfolio, 1));
  }
  return portfolio.listed() * folds + later +
         portfolio.further * (folds + remaining_fit_count(portfolio, folds));
}

Stage next_stage(const Portfolio& portfolio, std::span<const FitRecord> done) {
  Stage pilots = {pilot_fits(portfolio), fit_count_max(portfolio)};
  if (done.empty()) {
    pilots.likely_fits = with_further_fits(
        portfolio, completing_fits(portfolio, 0, portfolio.listed(), pilot_fold_count(portfolio)));
    return pilots;
  }
  const auto count = static_cast<std::uint32_t>(done.size());
  if (count != pilots.fits.size() && !tries_growth(portfolio, done.back().spec)) {
    return {{}, count};
  }
  const std::uint32_t folds = growth_fold_count(portfolio);
  const PilotResults results(
      portfolio, done, static_cast<std::uint32_t>(count - pilots.fits.size()) / folds);
  if (const std::optional<std::uint32_t> grown = results.candidate_to_grow()) {
    Stage growth = {{}, pilots.fit_count, completing_fits(portfolio, *grown, *grown + 1, folds)};
    for (std::uint32_t fold = 0; fold < folds; ++fold) {
      growth.fits.push_back({*grown, pilot_fold(portfolio, fold)});
    }
    std::ranges::copy(results.final_fits(), std::back_inserter(growth.likely_fits));
    return growth;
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
  double of_grown = 0;
  for (std::uint32_t step = 1; step <= growth_step_count(portfolio); ++step) {
    of_grown += sum_of_largest(grown_index(portfolio, 0, step), listed, 1);
  }
  const std::uint32_t all_fits = folds + remaining_fit_count(portfolio, folds);
  const double of_further =
      all_fits * sum_of_largest(2 * listed, portfolio.further, portfolio.further);
  if (growth_of(portfolio) == Growth::kGradual) {
    return of_further + (of_listed + of_grown) * all_fits;
  }
  of_grown = std::min(kGrownWorkMax, of_grown);
  return of_further + folds * of_listed + of_grown +
         std::max(of_listed * remaining_fit_count(portfolio, folds),
                  of_grown * remaining_fit_count(portfolio, 1));
}

}  // namespace gradmill::ml
