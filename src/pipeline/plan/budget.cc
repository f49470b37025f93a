#include "pipeline/plan/budget.h"

#include <algorithm>
#include <string>

#include "ml/ensemble/resumable_fit.h"
#include "ml/learners/mlp/growth.h"
#include "ml/parameter_bytes.h"

namespace gradmill::pipeline {
namespace {

using BudgetClock = std::chrono::steady_clock;
using BudgetTime = std::chrono::duration<double>;

/// Allows for scheduling a fit, and for transferring, validating and storing its result.
constexpr BudgetTime kOverheadPerFit{0.05};

/// Times a fit with arbitrary labels. The features are real because the kernel skips zeros.
BudgetTime time_fit(ml::TrainingConfig rule, ml::Shard shard) {
  shard.target_count = ml::regression_target_count(rule.objective, rule.topology);
  shard.classes = rule.topology.outputs() - shard.target_count;
  for (std::uint32_t row = 0; row < shard.rows; ++row) {
    shard.targets.insert(shard.targets.end(), shard.target_count, row % 3 / 2.0);
    if (shard.classes > 0) {
      shard.labels.push_back(static_cast<std::uint16_t>(row % shard.classes));
    }
  }
  rule.output = {};
  rule.standardization = {};
  const std::vector<float> cross_inputs(std::size_t{shard.rows} * rule.inputs.cross_inputs, 0.5F);
  ml::BorrowedShard rows = shard;
  rows.cross_inputs = share_bytes(ml::bytes_from<float>(cross_inputs));
  const ml::Samples samples = ml::prepare_samples(rows, rule);
  const std::string request = ml::encode_fit_request({{.refit_epoch = rule.epochs}});
  // Take the fastest run: each lasts only milliseconds, so one preemption can double its time.
  BudgetTime least = BudgetTime::max();
  for (int run = 0; run < 3; ++run) {
    const auto before = BudgetClock::now();
    static_cast<void>(ml::run_fit(rule, samples, request, {}, {}));
    least = std::min<BudgetTime>(least, BudgetClock::now() - before);
  }
  return least;
}

/// Measures the time per unit of ml::fit_work() on short fits of the listed candidates.
BudgetTime measure_time_per_work(std::span<const ml::TrainingConfig> networks,
                                 const ml::Shard& sample) {
  BudgetTime time{0};
  double work = 0;
  for (ml::TrainingConfig rule : networks) {
    rule.epochs = 16;
    time += time_fit(rule, sample);
    work += ml::fit_work(rule, sample.rows);
  }
  return time / work;
}

/// Keeps only the first `count` further candidates.
ml::Portfolio with_further(ml::Portfolio portfolio, std::uint32_t count) {
  portfolio.candidates.resize(portfolio.listed() + count);
  portfolio.further = count;
  return portfolio;
}

}  // namespace

double work_per_slot(const ml::Portfolio& portfolio, std::size_t rows, Parallelism parallelism) {
  double longest = 0;
  for (const ml::LearnerPtr& further : std::span(portfolio.candidates).last(portfolio.further)) {
    longest = std::max(longest, further->cost(rows).work);
  }
  const double critical_path =
      longest + 2 * ml::job_work_max(with_further(portfolio, 0), rows) / portfolio.members();
  const double total = ml::job_work_max(portfolio, rows);
  const double slots = std::max(1.0, static_cast<double>(parallelism.slots));
  const double slots_per_fit = std::min(slots, static_cast<double>(parallelism.shards));
  return std::min(total, total / slots + critical_path / slots_per_fit);
}

std::uint32_t candidates_within_budget(std::chrono::duration<double> budget,
                                       const ml::Portfolio& portfolio,
                                       std::span<const ml::TrainingConfig> networks,
                                       std::size_t rows,
                                       const ml::Shard& sample,
                                       Parallelism parallelism) {
  const auto start = BudgetClock::now();
  const BudgetTime time_per_work = measure_time_per_work(networks, sample);
  budget -= BudgetClock::now() - start;
  std::uint32_t affordable = 0;
  for (std::uint32_t too_many = portfolio.further + 1; too_many - affordable > 1;) {
    const ml::Portfolio shorter = with_further(portfolio, (affordable + too_many) / 2);
    const BudgetTime time = time_per_work * work_per_slot(shorter, rows, parallelism) +
                            kOverheadPerFit * ml::fit_count_max(shorter);
    (time <= budget ? affordable : too_many) = shorter.further;
  }
  return affordable;
}

}  // namespace gradmill::pipeline
