#include "engine/budget.h"

#include <algorithm>
#include <string>

#include "ml/ensemble.h"
#include "ml/search.h"
#include "ml/train_shard.h"

namespace gradmill::engine {
namespace {

/// Measures the training time per row and epoch. Real data is used because the kernel skips zeros.
std::chrono::duration<double> measure_time_per_row(ml::TrainingRule rule, ml::Shard shard) {
  rule.objective = ml::Objective::kCrossEntropy;  // Unscaled regression targets could overflow.
  for (std::uint32_t row = 0; row < shard.rows; ++row) {
    shard.labels.push_back(static_cast<std::uint16_t>(row % 2));
  }
  rule.topology.units.back() = std::max(2U, rule.topology.outputs());
  rule.members = 0;
  rule.epochs = 8;
  const ml::Samples samples = ml::prepare_samples(shard, rule);
  const std::string start = ml::initial_parameter_bytes(rule);
  // Take the fastest run: each lasts only milliseconds, so one preemption can double its time.
  std::chrono::duration<double> least = std::chrono::hours(1);
  for (int run = 0; run < 7; ++run) {
    const auto before = std::chrono::steady_clock::now();
    static_cast<void>(ml::train_shard(rule, samples, start, {}, 1, {}));
    least =
        std::min<std::chrono::duration<double>>(least, std::chrono::steady_clock::now() - before);
  }
  return least / (shard.rows * rule.epochs);
}

/// Returns the number of rows that a search trial processes, summed over its epochs.
double rows_per_trial(const ml::TrainingRule& rule, std::size_t rows, std::uint32_t rung) {
  const ml::TrialBudget share = ml::trial_budget(rule, rows, rung);
  return static_cast<double>(std::min<std::size_t>(rows, share.rows_max) * share.epochs);
}

double rows_per_member(const ml::TrainingRule& rule, std::size_t rows) {
  return static_cast<double>(rows * rule.epochs * (rule.members - 1)) / rule.members;
}

}  // namespace

std::uint32_t candidates_within_budget(std::chrono::duration<double> budget,
                                       const ml::TrainingRule& rule,
                                       std::size_t rows,
                                       const ml::Shard& sample) {
  const double ensemble_rows = rows_per_member(rule, rows) * rule.members * ml::kFinalists;
  const double candidates = (budget / measure_time_per_row(rule, sample) - ensemble_rows) /
                            (rows_per_trial(rule, rows, 0) + rows_per_trial(rule, rows, 1) / 4);
  const auto most = static_cast<double>(
      std::min<std::uint64_t>(ml::kCandidatesMax, ml::parameter_count(rule.topology) / 2));
  return candidates < ml::kFinalists ? 0 : static_cast<std::uint32_t>(std::min(candidates, most));
}

std::vector<double> estimate_fit_costs(const ml::TrainingRule& rule, std::size_t rows) {
  constexpr double kRelativeCandidateCost =
      0.5;  // Most candidates are narrower than the base network.
  std::vector<double> costs(rule.search, kRelativeCandidateCost * rows_per_trial(rule, rows, 0));
  costs.resize(ml::trial_count(rule), kRelativeCandidateCost * rows_per_trial(rule, rows, 1));
  costs.resize(ml::fit_count(rule), rows_per_member(rule, rows));
  return costs;
}

}  // namespace gradmill::engine
