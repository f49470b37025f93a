#include "simulation/oracle.h"

#include <algorithm>
#include <vector>

#include "model/formats/shard_blob.h"
#include "simulation/world.h"

namespace gradmill::simulation {

Oracle::Oracle(const Workload& job)
    : job_(job), weights_(job.weights.bytes ? *job.weights.bytes : "") {
  if (job.specification.is_ensemble()) {
    weights_ = ml::kFitRecordsHeader;
    plan_fits();
  }
  for (const Blob& shard : job.shards) {
    features_ += formats::view_shard(*shard.bytes).values;
  }
}

void Oracle::check(const job::Commit& commit) {
  if (commit.report) {
    check_round(*commit.report);
    require(*commit.outputs.at(job::kWeightsOutput).bytes == result_, "identical_weights", job_.id);
  } else {
    for (const auto& [first_row, output] : commit.outputs) {
      check_range(first_row, output);
    }
  }
  const job::Summary& summary = commit.summary;
  require(summary.round == expected_.round && summary.best_round == expected_.best_round &&
              summary.exact == expected_.exact && summary.rows_done == expected_.rows_done &&
              summary.misclassified == expected_.misclassified,
          "correct_summary",
          job_.id);
}

void Oracle::check(const coordinator::StateChanged& change) const {
  if (change.state == JobState::kSucceeded) {
    require(is_complete(), "complete_on_success", job_.id);
  } else if (change.end.reason == "diverged") {
    const TaskKey key = job_.diverges.value_or(TaskKey{});
    const std::uint32_t round = job_.specification.is_ensemble() ? key.shard + 1 : key.round;
    require(job_.diverges && round == expected_.round + 1 && !is_complete(),
            "reproducible_divergence",
            job_.id);
  }
}

void Oracle::check_range(std::uint64_t first_row, const Blob& output) {
  require(first_row == expected_.rows_done, "contiguous_predictions", job_.id);
  const std::string rows =
      features_.substr(first_row, output.ref.bytes / PredictionLayout{}.row_bytes());
  require(*output.bytes == prediction_output(rows), "identical_predictions", job_.id);
  expected_.rows_done += rows.size();
  for (const char feature : rows) {
    expected_.misclassified += static_cast<std::uint64_t>(feature % 2);
  }
}

void Oracle::check_round(const job::RoundReport& report) {
  const TrainingPlan& plan = job_.specification.training();
  require(!is_complete() && report.round == expected_.round + 1, "consecutive_rounds", job_.id);
  expected_.round = report.round;
  expected_.exact = expected_.exact && report.missing.empty();
  aggregate(report);
  const auto rank = validation_of(weights_).rank();
  if (plan.takes_best_round() && is_validated(plan, report.round) && rank < best_rank_) {
    best_rank_ = rank;
    expected_.best_round = report.round;
  }
  if (expected_.best_round == 0 || expected_.best_round == report.round) {
    result_ = weights_;
  }
}

void Oracle::aggregate(const job::RoundReport& report) {
  const TrainingPlan& plan = job_.specification.training();
  if (plan.is_ensemble()) {
    const std::uint32_t fit = report.round - 1;
    weights_ += training_output(job_, {1, fit}, ml::encode_fit_request({fits_.at(fit)}));
    if (report.round == fits_.size()) {
      plan_fits();
    }
    return;
  }
  std::vector<std::string> outputs(job_.shard_rows.size());
  std::vector<ml::WeightedDelta> deltas;
  for (std::uint32_t shard = 0; shard < outputs.size(); ++shard) {
    if (!std::binary_search(report.missing.begin(), report.missing.end(), shard)) {
      outputs[shard] = training_output(job_, {report.round, shard}, weights_);
      deltas.push_back({outputs[shard], job_.shard_rows[shard]});
    }
  }
  require(deltas.size() >= (plan.quorum > 0 ? plan.quorum : outputs.size()), "quorum", job_.id);
  weights_ =
      ml::server_step(weights_, deltas, plan.rule.precision, plan.server, report.round, server_);
}

void Oracle::plan_fits() {
  const TrainingPlan& plan = job_.specification.training();
  const ml::Stage stage =
      ml::next_stage(plan.rule, plan.portfolio, ml::decode_fit_records(weights_));
  fits_.insert(fits_.end(), stage.fits.begin(), stage.fits.end());
}

bool Oracle::is_complete() const {
  if (job_.specification.prediction() != nullptr) {
    return expected_.rows_done == features_.size();
  }
  const TrainingPlan& plan = job_.specification.training();
  return expected_.round == (plan.is_ensemble() ? fits_.size() : plan.rounds) ||
         (plan.early_stop > 0 && expected_.round - expected_.best_round >= plan.early_stop);
}

}  // namespace gradmill::simulation
