#include "job/rounds/rounds_kind.h"

#include <cmath>
#include <map>
#include <numeric>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "base/buckets.h"
#include "base/overload.h"
#include "job/rounds/sum_task.h"
#include "job/task_output.h"

namespace gradmill::job {
namespace {

const Blob& delta_of(const TaskResult& result) {
  return result.payloads.empty() ? result.output : result.payloads.front().blob;
}

/// Returns the sizes of the parts of a delta that is a payload.
std::vector<std::uint64_t> part_sizes(const TaskResult& result) {
  std::vector<std::uint64_t> sizes;
  for (const Payload& payload : result.payloads) {
    std::ranges::transform(payload.slices, std::back_inserter(sizes), &BlobRef::bytes);
  }
  return sizes;
}

std::string training_result_defect(const ml::TrainingConfig& rule,
                                   std::uint64_t expected_bytes,
                                   const TaskResult& result) {
  const Blob& delta = delta_of(result);
  const std::vector<std::uint64_t> sizes = part_sizes(result);
  if (delta.ref.bytes != expected_bytes ||
      (!sizes.empty() && sizes != delta_slice_sizes(expected_bytes, sizes.size()))) {
    return fmt::format(
        "sent a delta of {} bytes; the weights have {}", delta.ref.bytes, expected_bytes);
  }
  if ((delta.bytes != nullptr && !ml::all_finite(*delta.bytes, rule.precision)) ||
      !std::isfinite(result.loss)) {
    return "sent a delta that is not finite";
  }
  // Only one of the two limits is set, and a step covers at most one epoch.
  if (result.epochs > std::uint64_t{rule.epochs} + rule.steps_per_round) {
    return "sent an invalid number of epochs";
  }
  return "";
}

/// Returns the task that trains one shard for one round.
Task training_task(const Definition& definition,
                   TaskKey key,
                   const Blob& weights,
                   std::uint32_t slices) {
  const RoundsPlan& plan = *definition.specification->rounds();
  const std::shared_ptr<const ml::TrainingConfig> rule(definition.specification, &plan.rule);
  const std::uint64_t bytes = weights.ref.bytes;
  return {.key = key,
          .input = {.operation = Operation::kTrainShard,
                    .rule = rule,
                    .rounds = plan.rounds,
                    .weights = weights,
                    .shard = definition.specification->shards[key.index],
                    .slices = slices},
          .rows = definition.shard_rows[key.index],
          .output_bytes_max = bytes,
          .verify = [rule, bytes](const TaskResult& result) {
            return training_result_defect(*rule, bytes, result);
          }};
}

/// Averages a round's weight updates and applies the server optimiser; see RoundUpdate::aggregate.
struct FederatedAverage {
  ml::Precision precision = ml::Precision::kFloat;
  ml::ServerRule server;
  std::vector<std::uint64_t> rows;  ///< Of each shard.
  bool is_summed = false;
  std::vector<Blob> inputs{};  ///< The shards' deltas, or else the sum of each slice.

  std::optional<ModelState> operator()(const ModelState& before,
                                       const BlobLoader& load,
                                       const std::stop_token& stop) const {
    const std::string_view weights = *before.weights.bytes;
    if (is_summed) {
      std::string sum;
      for (const Blob& slice : inputs) {
        sum += verified_bytes(load_blob(slice, load));
      }
      const ml::WeightedDelta all = {sum, std::reduce(rows.begin(), rows.end())};
      return finish({weights, all, precision, server, *before.server}, stop);
    }
    std::vector<ml::WeightedDelta> deltas;
    deltas.reserve(inputs.size());
    for (const Blob& delta : inputs) {
      deltas.push_back({verified_bytes(delta), rows[deltas.size()]});
    }
    return finish({weights, std::move(deltas), precision, server, *before.server}, stop);
  }

  [[nodiscard]] std::optional<ModelState> finish(ml::ServerStep step,
                                                 const std::stop_token& stop) const {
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
                        [&](TaskFinished& task) { finished(std::move(task)); },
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
    return key.index < shards_
               ? fmt::format("shard {} of round {}", key.index + 1, key.step)
               : fmt::format("sum {} of round {}", key.index - shards_ + 1, key.step);
  }

 private:
  void advance(TimePoint now, Effects& effects) {
    if (round_ == pipeline_.rounds() && !pipeline_.is_store_behind(now)) {
      start_round(now, effects);
    } else if (!collecting_ || results_.size() < shards_) {
      return;
    } else if (sums_.empty() && std::ranges::any_of(results_, [](const auto& entry) {
                 return delta_of(entry.second.result).bytes == nullptr;
               })) {
      start_sums(effects);
    } else if (open_sums_ == 0 && pipeline_.can_submit()) {
      finish_round(now, effects);
    }
  }

  void finished(TaskFinished task) {
    if (task.key.index < shards_) {
      results_[task.key.index] = std::move(task);
    } else {
      sums_[task.key.index - shards_] = std::move(task.result.payloads.front().blob);
      --open_sums_;
    }
  }

  /// Returns the slices in which nodes sum the deltas, or 0 if they all come to the executor. The
  /// sums are doubles, so they save nothing with few shards.
  [[nodiscard]] std::uint32_t slices() const {
    constexpr std::uint32_t kShardsMin = 4;
    const std::uint64_t bytes = pipeline_.model().weights.ref.bytes;
    return pipeline_.has_direct_transfers() && bytes > kInlineBytesMax && shards_ >= kShardsMin
               ? slice_count(shards_ * bytes)
               : 0;
  }

  void start_sums(Effects& effects) {
    std::vector<std::vector<Blob>> by_slice(slices());
    for (const auto& [shard, task] : results_) {
      std::vector<Blob> parts = task.result.payloads.front().parts();
      for (std::size_t slice = 0; slice < parts.size(); ++slice) {
        by_slice[slice].push_back(std::move(parts[slice]));
      }
    }
    sums_.resize(by_slice.size());
    for (std::vector<Blob>& deltas : by_slice) {
      effects.tasks.push_back(sum_task({round_, shards_ + open_sums_++},
                                       std::move(deltas),
                                       pipeline_.definition().shard_rows,
                                       pipeline_.plan().rule.precision));
    }
  }

  void start_round(TimePoint now, Effects& effects) {
    ++round_;
    collecting_ = true;
    pipeline_.start_timing(now);
    for (std::uint32_t shard = 0; shard < shards_; ++shard) {
      effects.tasks.push_back(training_task(
          pipeline_.definition(), {round_, shard}, pipeline_.model().weights, slices()));
    }
  }

  void finish_round(TimePoint now, Effects& effects) {
    FederatedAverage average = {pipeline_.plan().rule.precision,
                                pipeline_.plan().server,
                                pipeline_.definition().shard_rows,
                                !sums_.empty(),
                                std::exchange(sums_, {})};
    RoundUpdate update;
    for (auto& [shard, task] : std::exchange(results_, {})) {
      if (!average.is_summed) {
        average.inputs.push_back(delta_of(task.result));
      }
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
  std::vector<Blob> sums_;                         // By slice, once their tasks have started.
  std::uint32_t open_sums_ = 0;
};

}  // namespace

std::unique_ptr<Kind> make_rounds_kind(const TrainingSetup& setup, const DurableState& state) {
  return std::make_unique<RoundsKind>(setup, state);
}

}  // namespace gradmill::job
