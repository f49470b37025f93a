#include "ml/ensemble.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "ml/member.h"
#include "ml/parameter_bytes.h"
#include "ml/search.h"
#include "ml/train_shard.h"

namespace gradmill::ml {
namespace {

/// Returns the indices of the features that are not piecewise-linear bins. A bin is recognised by
/// its range of exactly [-0.5, 0.5].
template <class T>
std::vector<std::uint32_t> non_bin_features(const SampleRows<T>& samples) {
  std::vector<T> least(samples.features());
  std::vector<T> largest(samples.features());
  for (std::size_t row = 0; row < samples.rows(); ++row) {
    for (std::size_t k = 0; k < least.size(); ++k) {
      least[k] = std::min(least[k], samples.row(row)[k]);
      largest[k] = std::max(largest[k], samples.row(row)[k]);
    }
  }
  std::vector<std::uint32_t> features = {0};  // Bins follow their numeric column, so 0 is no bin.
  for (std::uint32_t k = 1; k < least.size(); ++k) {
    if (least[k] != T(-0.5) || largest[k] != T(0.5)) {
      features.push_back(k);
    }
  }
  return features;
}

/// Returns the initial parameters `start`, rescaled as TrainingRule::smooth_start specifies.
template <class T>
std::string apply_smooth_start(std::string_view start,
                               const TrainingRule& rule,
                               const SampleRows<T>& samples) {
  if (rule.smooth_start == 0) {
    return std::string(start);
  }
  std::vector<T> parameters = parameters_from<T>(start);
  const std::vector<std::uint32_t> plain = non_bin_features(samples);
  const LayerView layer = layer_views(rule.topology).front();
  const double share = static_cast<double>(plain.size()) / static_cast<double>(layer.in);
  const auto factor = static_cast<T>(std::max(1.0, rule.smooth_start / std::sqrt(share)));
  for (std::size_t out = 0; out < layer.out; ++out) {
    for (const std::uint32_t feature : plain) {
      parameters[layer.weight + out * layer.in + feature] *= factor;
    }
  }
  return bytes_from<T>(parameters);
}

/// Trains a search candidate and returns its parameters embedded in the topology `whole`.
template <class T>
FoldResult train_candidate(Candidate candidate,
                           const Topology& whole,
                           const SampleRows<T>& samples,
                           const Fold& fold,
                           int threads,
                           const std::stop_token& stop) {
  std::vector<std::uint32_t> features(samples.features());
  std::iota(features.begin(), features.end(), 0U);
  std::optional<SampleRows<T>> fewer;
  if (!candidate.uses_bins) {
    features = non_bin_features(samples);
  }
  if (features.size() < samples.features()) {
    fewer.emplace(samples, features);
  }
  TrainingRule& rule = candidate.rule;
  rule.topology.units.front() = static_cast<std::uint32_t>(features.size());
  const SampleRows<T>& rows = fewer ? *fewer : samples;
  FoldResult result = train_member(rule,
                                   rows,
                                   apply_smooth_start(initial_parameter_bytes(rule), rule, rows),
                                   fold,
                                   threads,
                                   stop);
  if (std::string& bytes = result.training.delta; !bytes.empty()) {
    bytes =
        bytes_from<T>(embed_network<T>(parameters_from<T>(bytes), rule.topology, features, whole));
  }
  return result;
}

/// Converts a result to a trial score. Divergence gives the worst score instead of failing the job.
template <class T>
TrainingResult as_trial(FoldResult result) {
  constexpr double kWorst = 1e30;
  const auto score =
      static_cast<T>(!result.training.diverged && result.score < kWorst ? result.score : kWorst);
  result.training.diverged = false;
  result.training.loss = score;
  result.training.delta = bytes_from<T>({&score, 1});
  return std::move(result.training);
}

}  // namespace

std::uint32_t fit_count(const TrainingRule& rule) {
  return trial_count(rule) + network_count(rule);
}

std::uint32_t end_of_rung(const TrainingRule& rule, std::uint32_t fit) {
  return fit < rule.search         ? rule.search
         : fit < trial_count(rule) ? trial_count(rule)
                                   : fit_count(rule);
}

std::uint32_t networks_after(const TrainingRule& rule, std::uint32_t fits) {
  return fits - std::min(fits, trial_count(rule));
}

ResultRange fit_result_range(const TrainingRule& rule, std::uint32_t fit) {
  const std::uint64_t network = network_bytes(rule);
  const std::uint64_t score = element_bytes(rule.precision);
  return fit < trial_count(rule) ? ResultRange{weight_bytes(rule) - network + fit * score, score}
                                 : ResultRange{networks_after(rule, fit) * network, network};
}

template <class T>
TrainingResult train_fit(const TrainingRule& rule,
                         const SampleRows<T>& samples,
                         std::string_view weights,
                         std::uint32_t fit,
                         int threads,
                         const std::stop_token& stop) {
  if (fit >= fit_count(rule) || samples.rows() < rule.members) {
    throw invalid_input(
        "invalid ensemble task: its index is out of range, or there are fewer rows than folds");
  }
  if (rule.search == 0) {
    const ResultRange place = fit_result_range(rule, fit);
    return train_member(
               member_rule(rule, fit),
               samples,
               apply_smooth_start(weights.substr(place.offset, place.bytes), rule, samples),
               {fit, rule.members},
               threads,
               stop)
        .training;
  }
  const std::vector<T> stored = parameters_from<T>(
      weights.substr(fit_result_range(rule, 0).offset, trial_count(rule) * sizeof(T)));
  const std::vector<double> scores(stored.begin(), stored.end());
  if (fit >= trial_count(rule)) {
    const std::uint32_t member = networks_after(rule, fit);
    const std::uint32_t number = finalists(rule, scores)[member % kFinalists];
    return train_candidate(candidate_of(member_rule(rule, member), number),
                           rule.topology,
                           samples,
                           {member / kFinalists, rule.members},
                           threads,
                           stop)
        .training;
  }
  constexpr std::uint32_t kFoldsOfTrials = 4;  // Smaller validation folds would be too noisy.
  const std::uint32_t rung = fit < rule.search ? 0 : 1;
  const TrialBudget share = trial_budget(rule, samples.rows(), rung);
  Candidate candidate =
      candidate_of(rule, rung == 0 ? fit : second_rung(rule, scores)[fit - rule.search]);
  candidate.rule.epochs = share.epochs;
  return as_trial<T>(train_candidate(std::move(candidate),
                                     rule.topology,
                                     samples,
                                     {rung, std::min(kFoldsOfTrials, rule.members), share.rows_max},
                                     threads,
                                     stop));
}

template TrainingResult train_fit(const TrainingRule&,
                                  const SampleRows<float>&,
                                  std::string_view,
                                  std::uint32_t,
                                  int,
                                  const std::stop_token&);
template TrainingResult train_fit(const TrainingRule&,
                                  const SampleRows<double>&,
                                  std::string_view,
                                  std::uint32_t,
                                  int,
                                  const std::stop_token&);

}  // namespace gradmill::ml
