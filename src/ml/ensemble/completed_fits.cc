#include "ml/ensemble/completed_fits.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/error.h"
#include "ml/ensemble/ensemble_selection.h"
#include "ml/inference/latency.h"

namespace gradmill::ml {
namespace {

void require_consistent_fits(bool condition) {
  if (!condition) {
    throw Error(ErrorCode::kFailed, "the results of the job's fits are inconsistent; train again");
  }
}

}  // namespace

HeldOut pooled_folds(std::span<const FitRecord* const> fits) {
  HeldOut all;
  for (const FitRecord* fit : fits) {
    all.append(fit->held_out);
  }
  require_consistent_fits(all.weights.empty() || all.weights.size() == all.rows.size());
  return all;
}

std::uint32_t pilot_fold_count(const Portfolio& portfolio) {
  if (portfolio.is_temporal) {
    return 1;
  }
  const bool has_choice = portfolio.listed() > 1 || portfolio.may_grow;
  return has_choice ? std::min(portfolio.pilot_folds, portfolio.members()) : portfolio.members();
}

CompletedFits::CompletedFits(const Portfolio& portfolio, std::span<const FitRecord> done)
    : portfolio_(portfolio) {
  std::set<std::uint32_t> diverged;
  for (const FitRecord& record : done) {
    const FitSpec& spec = record.spec;
    // The search trials of release 0.3 have no parameters either.
    if (record.parameters.empty() || diverged.contains(spec.candidate)) {
      diverged.insert(spec.candidate);
      candidates_.erase(spec.candidate);
      continue;
    }
    CandidateFits& fits = candidates_[spec.candidate];
    (portfolio.is_temporal && !fits.folds.empty() ? fits.refits : fits.folds).push_back(&record);
  }
}

Selection CompletedFits::compare_within_limit(const std::vector<std::uint32_t>& chosen,
                                              std::uint32_t folds) const {
  std::vector<double> latencies;
  for (std::size_t n = 0; n < chosen.size() && portfolio_.latency_max > 0; ++n) {
    const FitRecord& first = *candidates_.at(chosen[n]).members().front();
    latencies.push_back(portfolio_.candidate(chosen[n])->member(first.parameters, 1)->latency());
  }
  return blend(chosen, folds, latencies);
}

Selection CompletedFits::blend(const std::vector<std::uint32_t>& chosen,
                               std::uint32_t folds,
                               std::span<const double> latencies) const {
  const Objective objective = portfolio_.problem().objective;
  Selection selection;
  std::vector<HeldOut> models;
  for (const std::uint32_t candidate : chosen) {
    const std::span fits(candidates_.at(candidate).folds);
    require_consistent_fits(folds <= fits.size());
    HeldOut& model = models.emplace_back(pooled_folds(fits.first(folds)));
    require_consistent_fits(model.rows == models.front().rows);
    const double inverse_temperature = has_classes(objective) ? calibrate(model) : 1;
    selection.candidates.push_back({.candidate = candidate,
                                    .folds = folds,
                                    .loss = held_out_loss(model, objective, portfolio_.goal),
                                    .inverse_temperature = inverse_temperature});
  }
  const std::vector<double> weights =
      greedy_weights(models,
                     objective,
                     portfolio_.goal,
                     latencies,
                     portfolio_.latency_max - base_latency(portfolio_.problem()));
  std::vector<double> mean(models.front().outputs.size());
  for (std::size_t n = 0; n < models.size(); ++n) {
    selection.candidates[n].weight = weights[n];
    for (std::size_t k = 0; k < mean.size(); ++k) {
      mean[k] += weights[n] * models[n].outputs[k];
    }
  }
  selection.out_of_fold = std::move(models.front());
  selection.out_of_fold.outputs = std::move(mean);
  return selection;
}

}  // namespace gradmill::ml
