#include "job/kinds/ensemble_kind.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include <fmt/core.h>

#include "base/overload.h"
#include "job/kinds/training_task.h"
#include "job/planted.h"
#include "job/task_output.h"
#include "ml/ensemble.h"

namespace gradmill::job {
namespace {

constexpr TaskKey fit_task_key(std::uint32_t fit) { return {1, fit}; }

class EnsembleKind final : public Kind {
 public:
  EnsembleKind(const TrainingSetup& setup, const DurableState& state)
      : pipeline_(setup, state, [this](TimePoint now, Effects& effects) { advance(now, effects); }),
        rung_end_(pipeline_.rounds()) {
    for (std::uint32_t fit = pipeline_.rounds(); fit < pipeline_.plan().rounds; ++fit) {
      const auto entry = state.entries.find(fit_entry_key(fit));
      if (entry != state.entries.end() && !planted("checkpoint-of-fit-ignored")) {
        SavedFit saved = SavedFit::restore(entry->second);
        if (saved.report) {
          finished_[fit] = std::move(saved);
        } else {
          restored_checkpoints_[fit] = std::move(saved.data);
        }
      }
    }
  }

  void handle(Event event, TimePoint now, Effects& effects) override {
    std::visit(Overload{[&](Started&) { pipeline_.end_if_decided(effects); },
                        [&](TaskFinished& task) { finished(std::move(task), effects); },
                        [&](TaskCheckpointed& task) { checkpointed(task, now, effects); },
                        [&](TaskDiverged& task) { diverged(task.key.shard, effects); },
                        [&](Committed&) { pipeline_.acknowledge(); },
                        [](auto&) {}},
               event);
    if (!pipeline_.is_closed()) {
      advance(now, effects);
    }
  }

  [[nodiscard]] Progress progress() const override {
    return {std::min(pipeline_.rounds() + 1, pipeline_.plan().rounds),
            rung_size_ - static_cast<std::uint32_t>(running_.size())};
  }

  [[nodiscard]] std::string task_name(TaskKey key) const override {
    return fmt::format("{} {}", pipeline_.plan().rule.search > 0 ? "fit" : "member", key.shard + 1);
  }

 private:
  /// Limits the rate of a running fit's checkpoint commits.
  struct CommitThrottle {
    std::uint64_t last_commit = 0;
    TimePoint not_before = TimePoint::min();
  };

  void advance(TimePoint now, Effects& effects) {
    const std::uint32_t next = pipeline_.rounds();
    if (next == first_diverged_) {
      pipeline_.diverge(
          fmt::format("the loss of {} is no longer finite", task_name(fit_task_key(next))),
          effects);
      return;
    }
    if (next == rung_end_) {
      start_rung(now, effects);
    }
    const auto result =
        planted("member-joins-out-of-turn") ? finished_.begin() : finished_.find(next);
    // Each round copies all weights, and the copy lives until it is durable.
    if (result != finished_.end() && pipeline_.can_submit() && !pipeline_.is_store_behind(now)) {
      join(next, std::move(result->second), now, effects);
      finished_.erase(result);
    }
  }

  void start_rung(TimePoint now, Effects& effects) {
    const std::uint32_t first = rung_end_;
    rung_end_ = ml::end_of_rung(pipeline_.plan().rule, first);
    rung_size_ = rung_end_ - first;
    pipeline_.start_timing(now);
    for (std::uint32_t fit = first; fit < rung_end_; ++fit) {
      if (finished_.contains(fit)) {
        continue;
      }
      Task task =
          training_task(pipeline_.definition(), fit_task_key(fit), pipeline_.model().weights);
      if (auto checkpoint = restored_checkpoints_.extract(fit)) {
        task.input.checkpoint = std::move(checkpoint.mapped());
      }
      effects.tasks.push_back(std::move(task));
      running_.try_emplace(fit);
    }
  }

  void checkpointed(const TaskCheckpointed& task, TimePoint now, Effects& effects) {
    CommitThrottle& throttle = running_.at(task.key.shard);
    if (now >= throttle.not_before && pipeline_.is_durable(throttle.last_commit)) {
      throttle.last_commit = pipeline_.commit_entry(
          fit_entry_key(task.key.shard), SavedFit{task.checkpoint}.to_entry(), effects);
      throttle.not_before = now + kCheckpointCommitInterval;
    }
  }

  void finished(TaskFinished task, Effects& effects) {
    const std::uint32_t fit = task.key.shard;
    running_.erase(fit);
    finished_[fit] = {std::move(task.result.output), std::move(task.report)};
    pipeline_.commit_entry(fit_entry_key(fit), finished_[fit].to_entry(), effects);
  }

  /// The earlier fits still finish, so that the weights that are kept do not depend on timing.
  void diverged(std::uint32_t fit, Effects& effects) {
    first_diverged_ = fit;
    for (auto later = running_.upper_bound(fit); later != running_.end(); ++later) {
      effects.cancelled.push_back(fit_task_key(later->first));
    }
    running_.erase(running_.lower_bound(fit), running_.end());
  }

  void join(std::uint32_t fit, SavedFit saved, TimePoint now, Effects& effects) {
    const ml::ResultRange range = ml::fit_result_range(pipeline_.plan().rule, fit);
    RoundUpdate update;
    update.aggregate = [range, result = saved.data](const ModelState& before,
                                                    const std::stop_token& /*stop*/) {
      std::string weights(*before.weights.bytes);
      weights.replace(range.offset, range.bytes, verified_bytes(result));
      return ModelState{unhashed_blob(std::move(weights)), before.server};
    };
    update.report.tasks.push_back(*std::move(saved.report));
    update.obsolete_entry = fit_entry_key(fit);
    pipeline_.submit(std::move(update), now, effects);
  }

  RoundPipeline pipeline_;
  std::uint32_t rung_end_;
  std::uint32_t rung_size_ = 0;
  // The maps are keyed by fit.
  std::map<std::uint32_t, Blob> restored_checkpoints_;
  std::map<std::uint32_t, CommitThrottle> running_;
  std::map<std::uint32_t, SavedFit> finished_;
  std::optional<std::uint32_t> first_diverged_;
};

}  // namespace

std::unique_ptr<Kind> make_ensemble_kind(const TrainingSetup& setup, const DurableState& state) {
  return std::make_unique<EnsembleKind>(setup, state);
}

}  // namespace gradmill::job
