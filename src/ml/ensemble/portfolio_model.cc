// The part of portfolio.h that turns finished fits into a model.
#include <algorithm>
#include <cmath>
#include <utility>

#include "ml/ensemble/completed_fits.h"
#include "ml/ensemble/portfolio.h"
#include "ml/parameter_bytes.h"

namespace gradmill::ml {
namespace {

/// Returns the candidates with the most refits or, if there are none, with the most networks.
std::vector<std::uint32_t> most_trained_candidates(const CompletedFits& history) {
  std::vector<std::uint32_t> leaders;
  std::pair<std::size_t, std::size_t> most = {0, 1};
  for (const auto& [candidate, fits] : history.candidates()) {
    const std::pair trained(fits.refits.size(), fits.refits.empty() ? fits.networks.size() : 0);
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

template <class T>
std::string with_scaled_outputs(std::string_view bytes, const Topology& topology, double factor) {
  std::vector<T> parameters = parameters_from<T>(bytes);
  const LayerView last = layer_views(topology).back();
  for (std::size_t n = last.weight; n < last.bias + last.out; ++n) {
    parameters[n] = static_cast<T>(parameters[n] * factor);
  }
  return bytes_from<T>(parameters);
}

}  // namespace

Selection select_ensemble(const TrainingConfig& base,
                          const Portfolio& portfolio,
                          std::span<const FitRecord> done) {
  const CompletedFits history(base, portfolio, done);
  Selection selection;
  if (const std::vector<std::uint32_t> leaders = most_trained_candidates(history);
      !leaders.empty()) {
    const std::size_t folds =
        portfolio.is_temporal ? 1 : history.candidates().at(leaders.front()).networks.size();
    selection = history.compare(leaders, static_cast<std::uint32_t>(folds));
  }
  const std::vector<CandidateResult> weighted = std::exchange(selection.candidates, {});
  for (const auto& [candidate, fits] : history.candidates()) {
    const auto found = std::ranges::find(weighted, candidate, &CandidateResult::candidate);
    CandidateResult result = found == weighted.end() ? CandidateResult{candidate} : *found;
    const auto folds = static_cast<std::uint32_t>(fits.folds.size());
    if (const std::uint32_t pilots = std::min(folds, pilot_fold_count(base, portfolio));
        result.folds != pilots) {
      result.loss = history.compare({candidate}, pilots).candidates.front().loss;
    }
    result.folds = folds;
    result.loss = has_classes(base.objective) ? result.loss : std::sqrt(result.loss);
    selection.candidates.push_back(result);
  }
  return selection;
}

Ensemble assemble_ensemble(const TrainingConfig& base,
                           const Portfolio& portfolio,
                           std::span<const FitRecord> done,
                           const Selection& selection) {
  const CompletedFits history(base, portfolio, done);
  const auto scale = base.precision == Precision::kFloat ? &with_scaled_outputs<float>
                                                         : &with_scaled_outputs<double>;
  Ensemble ensemble;
  for (const CandidateResult& result : selection.candidates) {
    if (result.weight == 0) {
      continue;
    }
    MemberSpec member = member_spec(candidate_rule(base, portfolio, result.candidate));
    member.weight = result.weight;  // All weighted candidates have equally many networks.
    const CandidateFits& fits = history.candidates().at(result.candidate);
    for (const FitRecord* fit : fits.refits.empty() ? fits.networks : fits.refits) {
      ensemble.members.push_back(member);
      ensemble.parameters += scale(fit->parameters, member.topology, result.inverse_temperature);
    }
  }
  return ensemble;
}

}  // namespace gradmill::ml
