// The part of portfolio.h that turns finished fits into a model.
#include <algorithm>
#include <cmath>
#include <optional>
#include <ranges>
#include <utility>

#include "ml/ensemble/completed_fits.h"
#include "ml/ensemble/ensemble_selection.h"
#include "ml/ensemble/portfolio.h"
#include "ml/ensemble/selection_loss.h"
#include "ml/inference/latency.h"

namespace gradmill::ml {
namespace {

/// Returns the candidates with the most refits or, if there are none, with the most members.
std::vector<std::uint32_t> most_trained_candidates(const CompletedFits& history) {
  std::vector<std::uint32_t> leaders;
  std::pair<std::size_t, std::size_t> most = {0, 1};
  for (const auto& [candidate, fits] : history.candidates()) {
    const std::pair trained(fits.refits.size(), fits.refits.empty() ? fits.folds.size() : 0);
    if (trained > most) {
      most = trained;
      leaders.clear();
    }
    if (trained == most) {
      leaders.push_back(candidate);
    }
  }
  return leaders;
}

/// Returns the members of each candidate that has weight.
std::vector<std::vector<WeightedMember>> members_by_candidate(const Portfolio& portfolio,
                                                              std::span<const FitRecord> done,
                                                              const Selection& selection) {
  const CompletedFits history(portfolio, done);
  std::vector<std::vector<WeightedMember>> candidates;
  for (const CandidateResult& result : selection.candidates) {
    if (result.weight == 0) {
      continue;
    }
    const LearnerPtr learner = portfolio.candidate(result.candidate);
    const CandidateFits& fits = history.candidates().at(result.candidate);
    HeldOut of_refits = pooled_folds(fits.refits);
    const double inverse_temperature =
        has_classes(portfolio.problem().objective) && !of_refits.rows.empty()
            ? calibrate(of_refits)
            : result.inverse_temperature;
    std::vector<WeightedMember>& members = candidates.emplace_back();
    for (const FitRecord* fit : fits.members()) {
      // All weighted candidates have equally many members.
      members.push_back({learner->member(fit->parameters, inverse_temperature), result.weight});
    }
  }
  return candidates;
}

/// Keeps the first member of each candidate, and spends the `seconds` that remain on the members
/// that remove the most variance per second. With k members, a candidate of weight w adds a
/// variance proportional to w^2 / k.
void keep_affordable_members(std::vector<std::vector<WeightedMember>>& candidates, double seconds) {
  std::vector<std::size_t> kept(candidates.size(), 1);
  for (const std::vector<WeightedMember>& members : candidates) {
    seconds -= members.front().member->latency();
  }
  for (;;) {
    std::optional<std::size_t> best;
    double best_gain = 0;
    for (std::size_t n = 0; n < candidates.size(); ++n) {
      if (kept[n] < candidates[n].size()) {
        const auto& [next, weight] = candidates[n][kept[n]];
        const double gain =
            weight * weight / static_cast<double>(kept[n] * (kept[n] + 1)) / next->latency();
        if (next->latency() <= seconds && gain > best_gain) {
          best = n;
          best_gain = gain;
        }
      }
    }
    if (!best) {
      break;
    }
    seconds -= candidates[*best][kept[*best]++].member->latency();
  }
  for (std::size_t n = 0; n < candidates.size(); ++n) {
    const double factor = static_cast<double>(candidates[n].size()) / static_cast<double>(kept[n]);
    candidates[n].resize(kept[n]);
    for (WeightedMember& member : candidates[n]) {
      member.weight *= factor;
    }
  }
}

}  // namespace

Selection select_ensemble(const Portfolio& portfolio, std::span<const FitRecord> done) {
  const CompletedFits history(portfolio, done);
  Selection selection;
  if (const std::vector<std::uint32_t> leaders = most_trained_candidates(history);
      !leaders.empty()) {
    const std::size_t folds =
        portfolio.is_temporal ? 1 : history.candidates().at(leaders.front()).folds.size();
    selection = history.compare_within_limit(leaders, static_cast<std::uint32_t>(folds));
  }
  const std::vector<CandidateResult> weighted = std::exchange(selection.candidates, {});
  for (const auto& [candidate, fits] : history.candidates()) {
    const auto found = std::ranges::find(weighted, candidate, &CandidateResult::candidate);
    CandidateResult result = found == weighted.end() ? CandidateResult{candidate} : *found;
    const auto folds = static_cast<std::uint32_t>(fits.folds.size());
    if (const std::uint32_t pilots = std::min(folds, pilot_fold_count(portfolio));
        result.folds != pilots) {
      result.loss = history.compare({candidate}, pilots).candidates.front().loss;
    }
    result.folds = folds;
    const RowLoss loss = row_loss_of(portfolio.problem().objective, portfolio.goal.metric);
    if (loss == RowLoss::kSquared || loss == RowLoss::kSquaredLog) {
      result.loss = std::sqrt(result.loss);
    }
    selection.candidates.push_back(result);
  }
  return selection;
}

std::vector<WeightedMember> assemble_ensemble(const Portfolio& portfolio,
                                              std::span<const FitRecord> done,
                                              const Selection& selection) {
  std::vector candidates = members_by_candidate(portfolio, done, selection);
  if (portfolio.latency_max > 0) {
    keep_affordable_members(candidates, portfolio.latency_max - base_latency(portfolio.problem()));
  }
  return std::ranges::to<std::vector>(std::views::join(candidates));
}

std::vector<WeightedMember> first_members(const Portfolio& portfolio,
                                          std::span<const FitRecord> done,
                                          const Selection& selection) {
  std::vector<WeightedMember> first;
  for (const auto& members : members_by_candidate(portfolio, done, selection)) {
    first.push_back(members.front());
  }
  return first;
}

}  // namespace gradmill::ml
