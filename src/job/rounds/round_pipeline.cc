#include "job/rounds/round_pipeline.h"

#include <chrono>
#include <cmath>
#include <utility>

#include <fmt/core.h>

#include "base/check.h"

namespace gradmill::job {
namespace {

constexpr std::size_t kUnvalidatedRoundsMax = 2;
constexpr std::chrono::milliseconds kStoreLagMax{50};

bool is_short_aggregation(std::uint64_t weight_bytes, std::size_t results) {
  constexpr std::uint64_t kHashedBytesMax = 64U << 10U;
  constexpr std::uint64_t kSummedBytesMax = 512U << 10U;
  return weight_bytes <= kHashedBytesMax && weight_bytes * results <= kSummedBytesMax;
}

}  // namespace

RoundPipeline::RoundPipeline(TrainingSetup setup,
                             const DurableState& durable,
                             Continuation on_progress)
    : setup_(std::move(setup)),
      on_progress_(std::move(on_progress)),
      validated_(TrainingState::restore(durable)) {}

bool RoundPipeline::can_submit() const {
  return !is_closed() && !aggregating_ && unvalidated_.size() < kUnvalidatedRoundsMax;
}

bool RoundPipeline::is_store_behind(TimePoint now) const {
  return !unsaved_.empty() && now - unsaved_.front() > kStoreLagMax;
}

void RoundPipeline::end_if_decided(Effects& effects) {
  effects.outcome = validated_.outcome(plan());
  if (!effects.outcome && divergence_ && unvalidated_.empty()) {
    effects.outcome = divergence(*divergence_, validated_.summary);
  }
  ended_ = effects.outcome.has_value();
}

void RoundPipeline::submit(RoundUpdate update, TimePoint now, Effects& effects) {
  GRADMILL_CHECK(can_submit());
  auto run = [this,
              aggregate = std::exchange(update.aggregate, {}),
              before = model(),
              digests = setup_.digests](const BlobLoader& load,
                                        const std::stop_token& stop) -> Continuation {
    std::optional<ModelState> next = aggregate(before, load, stop);
    if (next && digests == WeightDigests::kComputed) {
      next->weights.ref.digest = sha256(*next->weights.bytes);
    }
    return [this, next](TimePoint then, Effects& later) { aggregated(next, then, later); };
  };
  effects.computations.push_back(
      {std::move(run),
       is_short_aggregation(model().weights.ref.bytes, update.report.tasks.size())});
  aggregating_ = std::move(update);
  submitted_at_ = now;
}

void RoundPipeline::aggregated(const std::optional<ModelState>& next,
                               TimePoint now,
                               Effects& effects) {
  RoundUpdate update = *std::exchange(aggregating_, std::nullopt);
  if (!next) {
    diverge(fmt::format("the weights are no longer finite after round {}", rounds() + 1), effects);
    return;
  }
  update.report.round = rounds() + 1;
  update.report.seconds = to_seconds(now - std::exchange(round_started_, now));
  update.report.aggregate = to_seconds(now - submitted_at_);
  unvalidated_.push_back({*next, std::move(update.report)});
  advance(now, effects);
}

void RoundPipeline::advance(TimePoint now, Effects& effects) {
  while (!ended_ && !validating_ && !unvalidated_.empty()) {
    if (plan().validates(unvalidated_.front().report.round)) {
      start_validation(effects);
    } else {
      commit_round({}, now, effects);
    }
  }
  if (!is_closed()) {
    on_progress_(now, effects);
  }
}

void RoundPipeline::start_validation(Effects& effects) {
  const AggregatedRound& oldest = unvalidated_.front();
  auto run = [this,
              validate = setup_.validate,
              round = oldest.report.round,
              weights = oldest.model.weights](const BlobLoader& /*load*/,
                                              const std::stop_token& stop) -> Continuation {
    return [this, validation = validate(round, weights, stop)](TimePoint then, Effects& later) {
      validating_ = false;
      commit_round(validation, then, later);
      advance(then, later);
    };
  };
  effects.computations.push_back({std::move(run)});
  validating_ = true;
}

void RoundPipeline::commit_round(const ValidationResult& validation,
                                 TimePoint now,
                                 Effects& effects) {
  AggregatedRound round = std::move(unvalidated_.front());
  unvalidated_.pop_front();
  if (!std::isfinite(validation.error.value_or(0))) {
    unvalidated_.clear();
    diverge(fmt::format("the validation predictions are no longer finite after round {}",
                        round.report.round),
            effects);
    return;
  }
  round.report.validation_error = validation.error;
  round.report.score = validation.score;
  round.report.validate = validation.seconds;
  validated_.add_round(plan(), round.report, std::move(round.model), validation);
  Commit& commit = effects.commits.emplace_back(validated_.to_commit());
  commit.report = std::move(round.report);
  unsaved_.push_back(now);
  end_if_decided(effects);
}

void RoundPipeline::diverge(std::string cause, Effects& effects) {
  divergence_ = std::move(cause);
  end_if_decided(effects);
}

}  // namespace gradmill::job
