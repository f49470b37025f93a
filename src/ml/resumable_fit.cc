#include "ml/resumable_fit.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <numeric>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "base/error.h"
#include "ml/ensemble.h"
#include "ml/gradient_kernel.h"
#include "ml/member.h"
#include "ml/parallel.h"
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
                           const FitAttempt& attempt) {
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
  const std::string start = apply_smooth_start(initial_parameter_bytes(rule), rule, rows);
  FoldResult result = train_member(rule, rows, start, fold, attempt);
  if (std::string& bytes = result.fit.training.delta; !bytes.empty()) {
    bytes =
        bytes_from<T>(embed_network<T>(parameters_from<T>(bytes), rule.topology, features, whole));
  }
  return result;
}

/// Converts a result to a trial score. Divergence gives the worst score instead of failing the job.
template <class T>
FitResult as_trial(FoldResult result) {
  constexpr double kWorst = 1e30;
  TrainingResult& training = result.fit.training;
  const auto score =
      static_cast<T>(!training.diverged && result.score < kWorst ? result.score : kWorst);
  training.diverged = false;
  training.loss = score;
  training.delta = bytes_from<T>({&score, 1});
  return std::move(result.fit);
}

template <class T>
FitResult train_fit(const TrainingRule& rule,
                    const SampleRows<T>& samples,
                    std::string_view weights,
                    const FitAttempt& attempt) {
  const std::uint32_t fit = attempt.fit;
  if (fit >= fit_count(rule) || samples.rows() < rule.members) {
    throw invalid_input(
        "invalid ensemble task: its index is out of range, or there are fewer rows than folds");
  }
  if (rule.search == 0) {
    const ResultRange range = fit_result_range(rule, fit);
    const std::string start =
        apply_smooth_start(weights.substr(range.offset, range.bytes), rule, samples);
    return train_member(member_rule(rule, fit), samples, start, {fit, rule.members}, attempt).fit;
  }
  const std::vector<T> stored = parameters_from<T>(
      weights.substr(fit_result_range(rule, 0).offset, trial_count(rule) * sizeof(T)));
  const std::vector<double> scores(stored.begin(), stored.end());
  if (fit >= trial_count(rule)) {
    const std::uint32_t member = networks_after(rule, fit);
    Candidate finalist =
        candidate_of(member_rule(rule, member), finalists(rule, scores)[member % kFinalists]);
    const Fold fold = {member / kFinalists, rule.members};
    return train_candidate(std::move(finalist), rule.topology, samples, fold, attempt).fit;
  }
  constexpr std::uint32_t kFoldsOfTrials = 4;  // Smaller validation folds would be too noisy.
  const std::uint32_t rung = fit < rule.search ? 0 : 1;
  const TrialBudget budget = trial_budget(rule, samples.rows(), rung);
  Candidate candidate =
      candidate_of(rule, rung == 0 ? fit : second_rung(rule, scores)[fit - rule.search]);
  candidate.rule.epochs = budget.epochs;
  const Fold fold = {rung, std::min(kFoldsOfTrials, rule.members), budget.rows_max};
  return as_trial<T>(train_candidate(std::move(candidate), rule.topology, samples, fold, attempt));
}

}  // namespace

FitResult run_fit(const TrainingRule& rule,
                  const Samples& samples,
                  std::string_view weights,
                  std::uint32_t fit,
                  std::string_view checkpoint,
                  const FitControl& control) {
  if (rule.members < 2 || rule.epochs == 0 || rule.optimizer == Optimizer::kGd) {
    throw invalid_input(
        "invalid ensemble task: it needs members, epochs and a mini-batch optimizer");
  }
  const FitAttempt attempt = {fit, checkpoint, control};
  FitResult result;
  with_team(training_team_size(control.threads), [&] {
    result = rule.precision == Precision::kFloat
                 ? train_fit(rule, std::get<SampleRows<float>>(samples.layout), weights, attempt)
                 : train_fit(rule, std::get<SampleRows<double>>(samples.layout), weights, attempt);
  });
  return result;
}

}  // namespace gradmill::ml
