#include "simulation/oracle.h"

#include <algorithm>
#include <vector>

#include "job/preparer.h"
#include "ml/ensemble/fit_in_rounds.h"
#include "model/formats/shard_blob.h"
#include "simulation/world.h"

namespace gradmill::simulation {
namespace {

std::string sequential_fit(const Workload& job, const ml::FitSpec& spec) {
  if (job.fits.diverges == spec) {
    require(spec.candidate > 0, "reproducible_divergence", job.id);
    return ml::encode_fit_record({spec});
  }
  const ml::LearnerPtr learner = job.specification.ensemble()->portfolio.candidate(spec.candidate);
  if (job.shard_rows.size() == 1) {
    return fit_output(learner->seed(), {spec});
  }
  const auto rounds = learner->in_rounds();
  ml::RoundState state = rounds->start({spec}, job.shard_rows);
  while (!state.result) {
    std::vector<std::string> answers(job.shard_rows.size());
    for (std::size_t shard = 0; shard < answers.size(); ++shard) {
      answers[shard] = round_output(job.specification.shards[shard],
                                    *state.blobs.front().bytes,
                                    rounds->attachments(state.blobs, shard));
    }
    state = rounds->merge(
        state.blobs, std::vector<std::string_view>(answers.begin(), answers.end()), 0);
  }
  return state.result->delta;
}

}  // namespace

Oracle::Oracle(const Workload& job)
    : job_(job), weights_(job.weights.bytes ? *job.weights.bytes : "") {
  if (job.specification.ensemble() != nullptr) {
    plan_fits();
  }
  for (const Blob& shard : job.shards) {
    features_ += formats::view_shard(*shard.bytes).values;
  }
}

void Oracle::check(const job::Commit& commit) {
  require(!is_planned_ || !commit.successor, "planned_once", job_.id);
  if (!is_planned_) {
    check_preparation(commit);
  } else if (commit.outputs.contains(job::kModelOutput)) {
    require(is_complete() && *commit.outputs.at(job::kModelOutput).bytes == result_,
            "identical_model",
            job_.id);
    has_model_ = true;
  } else if (commit.report) {
    require(
        !is_complete() && commit.report->round == ++expected_.round, "consecutive_rounds", job_.id);
    if (job_.specification.ensemble() != nullptr) {
      check_fit(commit);
    } else {
      check_round(*commit.report);
      require(
          *commit.outputs.at(job::kWeightsOutput).bytes == result_, "identical_weights", job_.id);
    }
  } else {
    for (const auto& [first_row, output] : commit.outputs) {
      check_range(first_row, output);
    }
  }
  const job::Summary& summary = commit.summary;
  require(summary.round == expected_.round && summary.best_round == expected_.best_round &&
              summary.rows_done == expected_.rows_done &&
              summary.items_done == expected_.items_done &&
              summary.misclassified == expected_.misclassified,
          "correct_summary",
          job_.id);
}

void Oracle::check(const coordinator::StateChanged& change) const {
  if (change.state == JobState::kSucceeded) {
    require(is_complete(), "complete_on_success", job_.id);
    require(has_model_ == job_.specification.is_training(), "model_before_success", job_.id);
  } else if (change.end.reason == kInvalidInputReason) {
    require(!is_planned_ && job_.preparation->has_bad_data, "justified_failure", job_.id);
  } else if (change.end.reason == "diverged") {
    const bool is_next = expected_.round < fits_.size()
                             ? job_.fits.diverges == fits_[expected_.round]
                             : job_.diverges && job_.diverges->step == expected_.round + 1;
    require(is_next && !is_complete(), "reproducible_divergence", job_.id);
  }
}

void Oracle::check_preparation(const job::Commit& commit) {
  if (commit.successor) {
    is_planned_ = true;
    return;
  }
  for (const auto& [key, output] : commit.outputs) {
    require(prepared_outputs_.insert(key).second, "embedded_once", job_.id);
    expected_.items_done +=
        key >= job::output_key({2, 0}) && !job_.preparation->items.empty() ? 1U : 0U;
  }
}

void Oracle::check_fit(const job::Commit& commit) {
  const std::uint32_t fit = expected_.round - 1;
  const std::string record = sequential_fit(job_, fits_.at(fit));
  require(commit.outputs.size() == 1 + commit.outputs.count(job::kEvaluationOutput) &&
              *commit.outputs.at(fit).bytes == record,
          "identical_weights",
          job_.id);
  result_ += record;
  records_.push_back(ml::decode_fit_record(record_bytes_.emplace_back(record)));
  if (expected_.round == fits_.size()) {
    plan_fits();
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
  const RoundsPlan& plan = *job_.specification.rounds();
  aggregate(report);
  const auto rank = validation_of(weights_).rank();
  if (plan.takes_best_round() && plan.validates(report.round) && rank < best_rank_) {
    best_rank_ = rank;
    expected_.best_round = report.round;
  }
  if (expected_.best_round == 0 || expected_.best_round == report.round) {
    result_ = weights_;
  }
}

void Oracle::aggregate(const job::RoundReport& report) {
  const RoundsPlan& plan = *job_.specification.rounds();
  std::vector<std::string> outputs(job_.shard_rows.size());
  std::vector<ml::WeightedDelta> deltas;
  for (std::uint32_t shard = 0; shard < outputs.size(); ++shard) {
    outputs[shard] = training_output(job_, {report.round, shard}, weights_);
    deltas.push_back({outputs[shard], job_.shard_rows[shard]});
  }
  weights_ = ml::server_step(weights_, deltas, plan.rule.precision, plan.server, server_);
}

void Oracle::plan_fits() {
  const ml::Stage stage = ml::next_stage(job_.specification.ensemble()->portfolio, records_);
  fits_.insert(fits_.end(), stage.fits.begin(), stage.fits.end());
}

bool Oracle::is_complete() const {
  if (job_.specification.prediction() != nullptr) {
    return expected_.rows_done == features_.size();
  }
  if (job_.specification.ensemble() != nullptr) {
    return expected_.round == fits_.size();
  }
  const RoundsPlan& plan = *job_.specification.rounds();
  return expected_.round == plan.rounds ||
         (plan.early_stop > 0 && expected_.round - expected_.best_round >= plan.early_stop);
}

}  // namespace gradmill::simulation
