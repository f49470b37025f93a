#include "model/evaluation/latency_cost.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "base/stop.h"
#include "ml/inference/latency.h"
#include "ml/inference/predictor.h"
#include "ml/metrics/losses.h"
#include "model/evaluation/measurement.h"
#include "model/formats/shard_blob.h"

namespace gradmill::evaluation {
namespace {

/// Returns the Kullback-Leibler divergence of class probabilities, or the mean squared difference.
double divergence(std::span<const double> mean, std::span<const double> single, bool has_classes) {
  if (!has_classes) {
    return ml::mean_squared_error(mean.size(), [&](std::size_t k) { return single[k] - mean[k]; });
  }
  double sum = 0;
  for (std::size_t k = 0; k < mean.size(); ++k) {
    sum += mean[k] * (ml::log_loss(single[k]) - ml::log_loss(mean[k]));
  }
  return sum;
}

/// Returns the mean divergence of the `first` members from `all`, on a sample of the training rows.
double averaging_gain(const JobSpecification& specification,
                      std::span<const ml::WeightedMember> all,
                      std::span<const ml::WeightedMember> first,
                      const BlobLoader& load,
                      const std::stop_token& stop) {
  constexpr std::uint32_t kRowsMax = 4000;
  const ml::Problem problem = specification.learner()->problem();
  const ml::CrossTablesPtr crosses = trained_crosses(specification, all, load);
  ml::Predictor of_all(problem, all, crosses);
  ml::Predictor of_first(problem, first, crosses);
  const Blob blob = load(specification.shards.front());
  const formats::ShardView shard = formats::view_shard(*blob.bytes);
  std::vector<double> mean(problem.outputs);
  std::vector<double> single(problem.outputs);
  ml::WeightedMean gain;
  for (std::uint32_t n = 0; n < shard.rows; n += 1 + shard.rows / kRowsMax) {
    throw_if_stopped(stop);
    const ml::Shard row = formats::decode_rows(shard, n, 1, 1);
    std::visit(
        [&](const auto& values) {
          of_all.predict_outputs({1, row.features, values.data()}, mean.data());
          of_first.predict_outputs({1, row.features, values.data()}, single.data());
        },
        row.values);
    if (const double own = divergence(mean, single, ml::has_classes(problem.objective));
        std::isfinite(own)) {
      gain.add(own);
    }
  }
  return gain.total_weight > 0 ? gain.value() : 0;
}

struct ModelCost {
  double latency = 0;
  double loss = 0;         ///< The measured log loss or mean squared error.
  double unseen_gain = 0;  ///< By how much that measurement overstates the loss.
};

ModelCost model_cost(const JobSpecification& specification,
                     std::span<const Blob> results,
                     const BlobLoader& load,
                     const std::stop_token& stop) {
  const EnsemblePlan& plan = *specification.ensemble();
  const TrainedMembers trained = trained_members(specification, results);
  Metrics metrics = measure(specification, trained, load, stop).scores.metrics();
  ModelCost cost = {ml::model_latency(plan.portfolio.problem(), trained.members),
                    ml::has_classes(specification.objective()) ? metrics["log_loss"]
                                                               : metrics["rmse"] * metrics["rmse"]};
  if (plan.validation.empty()) {
    const std::vector first =
        ml::first_members(plan.portfolio, fit_records(results), trained.selection);
    cost.unseen_gain = averaging_gain(specification, trained.members, first, load, stop);
  }
  return cost;
}

}  // namespace

LatencyCost latency_cost(const JobSpecification& specification,
                         std::span<const Blob> results,
                         const BlobLoader& load,
                         const std::stop_token& stop) {
  JobSpecification without_limit = specification;
  without_limit.ensemble()->portfolio.latency_max = 0;
  const ModelCost limited = model_cost(specification, results, load, stop);
  const ModelCost unlimited = model_cost(without_limit, results, load, stop);
  const double quotient =
      (limited.loss + unlimited.unseen_gain - limited.unseen_gain) / unlimited.loss;
  const double ratio = std::isfinite(quotient) ? std::max(1.0, quotient) : 1;
  return {unlimited.latency,
          (ml::has_classes(specification.objective()) ? ratio : std::sqrt(ratio)) - 1};
}

}  // namespace gradmill::evaluation
