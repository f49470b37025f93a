#include "job/rounds/rounds_kind.h"

#include <cmath>
#include <map>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "base/overload.h"
#include "job/task_output.h"

namespace gradmill::job {
namespace {

std::string training_result_defect(const ml::TrainingConfig& rule,
                                   std::uint64_t expected_bytes,
                                   const TaskResult& result) {
  const std::string_view delta = *result.output.bytes;
  if (delta.size() != expected_bytes) {
    return fmt::format(
        "sent a delta of {} bytes; the weights have {}", delta.size(), expected_bytes);
  }
  if (!ml::all_finite(delta, rule.precision) || !std::isfinite(result.loss)) {
    return "sent a delta that is not finite";
  }
  // Only one of the two limits is set, and a step covers at most one epoch.
  if (result.epochs > std::uint64_t{rule.epochs} + rule.steps_per_round) {
    return "sent an invalid number of epochs";
  }
  return "";
}

/// Returns the task that trains one shard for one round.
Task training_task(const Definition& definition, TaskKey key, const Blob& weights) {
  const RoundsPlan& plan = *definition.specification->rounds();
  const std::shared_ptr<const ml::TrainingConfig> rule(definition.specification, &plan.rule);
  const std::uint64_t bytes = weights.ref.bytes;
  return {.key = key,
          .input = {.operation = Operation::kTrainShard,
                    .rule = rule,
                    .rounds = plan.rounds,
                    .weights = weights,
                    .shard = definition.specification->shards[key.index]},
          .rows = definition.shard_rows[key.index],
          .output_bytes_max = bytes,
          .verify = [rule, bytes](const TaskResult& result) {
            return training_result_defect(*rule, bytes, result);
          }};
}

/// Averages a round's weight updates and applies the server optimiser; see RoundUpdate::aggregate.
struct FederatedAverage {
  struct ShardDelta {
    Blob delta;
    std::uint64_t rows = 0;
  };

  ml::Precision precision = ml::Precision::kFloat;
  ml::ServerRule server;
  std::vector<ShardDelta> shards{};

  std::optional<ModelState> operator()(const ModelState& before,
                                       const std::stop_token& stop) const {
    std::vector<ml::WeightedDelta> deltas;
    deltas.reserve(shards.size());
    for (const ShardDelta& shard : shards) {
      deltas.push_back({verified_bytes(shard.delta), shard.rows});
    }
    ml::ServerStep step(
        *before.weights.bytes, std::move(deltas), precision, server, *before.server);
    for (std::string_view chunk = step.advance(); !chunk.empty(); chunk = step.advance()) {
      if (!ml::all_finite(chunk, precision) || stop.stop_requested()) {
        return std::nullopt;
      }
    }
    return ModelState{unhashed_blob(step.take_weights()),
                      std::make_shared<const ml::ServerState>(step.take_state())};
  }
};

class RoundsKind final : public Kind {
 public:
  RoundsKind(const TrainingSetup& setup, const DurableState& state)
      : pipeline_(setup, state, [this](TimePoint now, Effects& effects) { advance(now, effects); }),
        shards_(static_cast<std::uint32_t>(setup.definition.shard_rows.size())),
        round_(pipeline_.rounds()) {}

  void handle(Event event, TimePoint now, Effects& effects) override {
    std::visit(Overload{[&](Started&) { pipeline_.end_if_decided(effects); },
                        [&](TaskFinished& task) { results_[task.key.index] = std::move(task); },
                        [&](TaskDiverged& task) { diverged(task.key, effects); },
                        [&](Committed&) { pipeline_.acknowledge(); },
                        [](auto&) {}},
               event);
    if (!pipeline_.is_closed()) {
      advance(now, effects);
    }
  }

  [[nodiscard]] Progress progress() const override {
    const auto done = collecting_ ? static_cast<std::uint32_t>(results_.size()) : shards_;
    return {.round = round_,
            .tasks_done = done,
            .fraction = fraction_of(std::uint64_t{round_} * shards_ + done - shards_,
                                    std::uint64_t{pipeline_.plan().rounds} * shards_)};
  }

  [[nodiscard]] std::string task_name(TaskKey key) const override {
    return fmt::format("shard {} of round {}", key.index + 1, key.step);
  }

 private:
  void advance(TimePoint now, Effects& effects) {
    if (round_ == pipeline_.rounds() && !pipeline_.is_store_behind(now)) {
      start_round(now, effects);
    } else if (collecting_ && results_.size() == shards_ && pipeline_.can_submit()) {
      finish_round(now, effects);
    }
  }

  void start_round(TimePoint now, Effects& effects) {
    ++round_;
    collecting_ = true;
    pipeline_.start_timing(now);
    for (std::uint32_t shard = 0; shard < shards_; ++shard) {
      effects.tasks.push_back(
          training_task(pipeline_.definition(), {round_, shard}, pipeline_.model().weights));
    }
  }

  void finish_round(TimePoint now, Effects& effects) {
    FederatedAverage average = {pipeline_.plan().rule.precision, pipeline_.plan().server};
    RoundUpdate update;
    for (auto& [shard, task] : std::exchange(results_, {})) {
      average.shards.push_back(
          {std::move(task.result.output), pipeline_.definition().shard_rows[shard]});
      update.report.tasks.push_back(std::move(task.report));
    }
    update.aggregate = std::move(average);
    collecting_ = false;
    pipeline_.submit(std::move(update), now, effects);
  }

  void diverged(TaskKey key, Effects& effects) {
    for (std::uint32_t shard = 0; shard < shards_; ++shard) {
      if (shard != key.index && !results_.contains(shard)) {
        effects.cancelled.push_back({round_, shard});
      }
    }
    pipeline_.diverge(
        fmt::format("the loss of shard {} is no longer finite in round {}", key.index + 1, round_),
        effects);
  }

  RoundPipeline pipeline_;
  const std::uint32_t shards_;
  std::uint32_t round_;                            // The last round that was started.
  bool collecting_ = false;                        // Whether that round still accepts results.
  std::map<std::uint32_t, TaskFinished> results_;  // By shard.
};

}  // namespace

std::unique_ptr<Kind> make_rounds_kind(const TrainingSetup& setup, const DurableState& state) {
  return std::make_unique<RoundsKind>(setup, state);
}

}  // namespace gradmill::job
