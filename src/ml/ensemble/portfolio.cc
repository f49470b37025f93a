#include "ml/ensemble/portfolio.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <optional>

#include "ml/ensemble/completed_fits.h"
#include "ml/ensemble/ensemble_selection.h"
#include "ml/ensemble/search.h"

namespace gradmill::ml {
namespace {

/// A listed candidate with less weight in the pilot ensemble is not worth its remaining folds.
constexpr double kFinalistWeightMin = 3.0 / 16;
/// The limit on the fit_work() of a grown candidate.
constexpr double kGrownWorkMax = 4e11;

std::uint32_t searched_finalists_max(const TrainingConfig& base) {
  return std::min((base.search + 3) / 4, 4U);
}

/// Returns the number of fits that complete a candidate that has networks for `folds` folds.
std::uint32_t remaining_fit_count(const TrainingConfig& base,
                                  const Portfolio& portfolio,
                                  std::uint32_t folds) {
  return base.members - (portfolio.is_temporal ? 0 : folds);
}

/// Search trials come first, because every later round has to copy the networks of earlier fits.
std::vector<FitSpec> pilot_fits(const TrainingConfig& base, const Portfolio& portfolio) {
  const std::uint32_t folds = pilot_fold_count(base, portfolio);
  const std::uint32_t listed = portfolio.listed();
  std::vector<FitSpec> fits;
  for (std::uint32_t n = 0; n < base.search * folds; ++n) {
    fits.push_back(
        {.candidate = 2 * listed + n / folds, .fold = n % folds, .keeps_network = false});
  }
  for (std::uint32_t n = 0; n < listed * folds; ++n) {
    fits.push_back({.candidate = n % listed, .fold = n / listed});
  }
  return fits;
}

/// The decisions that follow the pilot fits.
class PilotResults {
 public:
  PilotResults(const TrainingConfig& base,
               const Portfolio& portfolio,
               std::span<const FitRecord> done)
      : base_(base),
        portfolio_(portfolio),
        folds_(pilot_fold_count(base, portfolio)),
        history_(base, portfolio, done),
        listed_(history_.compare(survivors(0, portfolio.listed()), folds_)) {}

  /// Returns the larger version of the best listed candidate, if that candidate seems to underfit.
  [[nodiscard]] std::optional<std::uint32_t> candidate_to_grow() const {
    constexpr double kStillImproving = 0.9;
    const std::uint32_t best =
        std::ranges::min(listed_.candidates, {}, &CandidateResult::loss).candidate;
    const TrainingConfig rule = candidate_rule(base_, portfolio_, best);
    double best_epochs = 0;
    std::uint64_t rows = 0;
    for (const FitRecord* fit : history_.candidates().at(best).folds) {
      best_epochs += fit->best_epoch;
      for (const std::uint64_t row : fit->held_out.rows) {
        rows = std::max(rows, row + 1);
      }
    }
    // If the candidate with sparse inputs wins, the table is limited by noise, not by capacity.
    const bool underfits =
        rule.input_l1 == 0 && best_epochs >= kStillImproving * rule.epochs * folds_;
    const std::uint32_t grown = portfolio_.listed() + best;
    const bool is_affordable =
        fit_work(grown_rule(rule), rows) <= kGrownWorkMax && fits_in_model({grown});
    return underfits && is_affordable ? std::optional(grown) : std::nullopt;
  }

  /// Returns the fits that complete the finalists, fold by fold.
  [[nodiscard]] std::vector<FitSpec> final_fits() const {
    std::vector<std::uint32_t> finalists = default_finalists();
    if (base_.search > 0) {
      add_searched_finalists(finalists);
    }
    std::vector<FitSpec> fits;
    for (std::uint32_t fold = 0; fold < base_.members; ++fold) {
      for (const std::uint32_t candidate : finalists) {
        const CandidateFits& done = history_.candidates().at(candidate);
        if (portfolio_.is_temporal) {
          fits.push_back({candidate, fold, done.folds.front()->best_epoch});
        } else if (fold >= done.networks.size()) {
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
      size += member_spec(candidate_rule(base_, portfolio_, candidate)).parameter_size();
    }
    return size * base_.members <= kParametersMax;
  }

  /// Returns the grown candidate if it is clearly the best, or else the useful listed candidates.
  [[nodiscard]] std::vector<std::uint32_t> default_finalists() const {
    constexpr double kClearlyLower = 0.95;
    const auto first_fold_loss = [&](const std::vector<std::uint32_t>& candidates) {
      return held_out_loss(history_.compare(candidates, 1).out_of_fold, base_.objective);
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
    std::vector<std::uint32_t> pilots = survivors(0, first + base_.search);
    std::erase_if(pilots, [&](std::uint32_t n) { return n >= portfolio_.listed() && n < first; });
    std::vector<CandidateResult> ranked = history_.compare(pilots, folds_).candidates;
    std::erase_if(
        ranked, [&](const auto& member) { return member.candidate < first || member.weight == 0; });
    std::stable_sort(ranked.begin(), ranked.end(), [](const auto& a, const auto& b) {
      return a.weight > b.weight;
    });
    ranked.resize(std::min<std::size_t>(ranked.size(), searched_finalists_max(base_)));
    for (const CandidateResult& result : ranked) {
      finalists.push_back(result.candidate);
      if (!fits_in_model(finalists)) {
        finalists.pop_back();
      }
    }
  }

  const TrainingConfig& base_;
  const Portfolio& portfolio_;
  const std::uint32_t folds_;
  const CompletedFits history_;
  const Selection listed_;
};

}  // namespace

TrainingConfig candidate_rule(const TrainingConfig& base,
                              const Portfolio& portfolio,
                              std::uint32_t candidate) {
  const std::uint32_t listed = portfolio.listed();
  if (candidate >= 2 * listed) {
    return varied_rule(base, portfolio, candidate - 2 * listed);
  }
  if (candidate >= listed) {
    return grown_rule(candidate_rule(base, portfolio, candidate - listed));
  }
  TrainingConfig rule = candidate == 0 ? base : portfolio.alternatives[candidate - 1];
  rule.seed = base.seed;
  rule.search = 0;
  return rule;
}

std::uint32_t trial_count(const TrainingConfig& base, const Portfolio& portfolio) {
  return base.search * pilot_fold_count(base, portfolio);
}

std::uint32_t fit_count_max(const TrainingConfig& base, const Portfolio& portfolio) {
  const std::uint32_t folds = pilot_fold_count(base, portfolio);
  std::uint32_t later = portfolio.listed() * remaining_fit_count(base, portfolio, folds);
  if (portfolio.may_grow) {
    later = 1 + std::max(later, remaining_fit_count(base, portfolio, 1));
  }
  return (base.search + portfolio.listed()) * folds + later +
         searched_finalists_max(base) * base.members;
}

Stage next_stage(const TrainingConfig& base,
                 const Portfolio& portfolio,
                 std::span<const FitRecord> done) {
  Stage pilots = {pilot_fits(base, portfolio), fit_count_max(base, portfolio)};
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
  const PilotResults results(base, portfolio, done);
  if (follows_pilots && portfolio.may_grow) {
    if (const std::optional<std::uint32_t> grown = results.candidate_to_grow()) {
      return {{FitSpec{*grown}}, pilots.fit_count};
    }
  }
  Stage last = {results.final_fits()};
  last.fit_count = count + static_cast<std::uint32_t>(last.fits.size());
  return last;
}

double fit_work(const TrainingConfig& rule, std::uint64_t rows) {
  constexpr double kFlopPerEmbeddingValue = 6;
  double tokens = 0;
  for (const InputField& field : rule.inputs.fields) {
    tokens += field.encoding == InputEncoding::kBag         ? field.width / 2.0
              : field.encoding == InputEncoding::kEmbedding ? 1
                                                            : 0;
  }
  const double per_row =
      pass_flop(rule.topology) + kFlopPerEmbeddingValue * tokens * rule.topology.units[1];
  const double trained_share = rule.members > 0 ? 1 - 1.0 / rule.members : 1;
  return per_row * trained_share * static_cast<double>(rows) * rule.epochs;
}

double job_work_max(const TrainingConfig& base, const Portfolio& portfolio, std::uint64_t rows) {
  const auto sum_of_largest = [&](std::uint32_t first, std::uint32_t count, std::uint32_t taken) {
    std::vector<double> work(count);
    for (std::uint32_t n = 0; n < count; ++n) {
      work[n] = fit_work(candidate_rule(base, portfolio, first + n), rows);
    }
    std::sort(work.begin(), work.end(), std::greater<>());
    return std::accumulate(work.begin(), work.begin() + taken, 0.0);
  };
  const std::uint32_t listed = portfolio.listed();
  const std::uint32_t folds = pilot_fold_count(base, portfolio);
  const double of_listed = sum_of_largest(0, listed, listed);
  const double of_grown =
      portfolio.may_grow ? std::min(kGrownWorkMax, sum_of_largest(listed, listed, 1)) : 0;
  const double of_pilots =
      folds * (of_listed + sum_of_largest(2 * listed, base.search, base.search));
  const double of_finalists =
      std::max(of_listed * remaining_fit_count(base, portfolio, folds),
               of_grown * remaining_fit_count(base, portfolio, 1)) +
      base.members * sum_of_largest(2 * listed, base.search, searched_finalists_max(base));
  return of_pilots + of_grown + of_finalists;
}

}  // namespace gradmill::ml
