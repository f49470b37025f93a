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
#include "model/evaluation/trained_model.h"

namespace gradmill::job {
namespace {

constexpr TaskKey fit_task_key(std::uint32_t fit) { return {1, fit}; }

/// Appends the record of the next fit. The last fit of a stage determines the next stage.
ModelState with_fit_record(const TrainingPlan& plan,
                           ModelState state,
                           std::string_view record,
                           WeightDigests digests) {
  std::string records;
  records.reserve(state.weights.bytes->size() + record.size());
  records.append(*state.weights.bytes).append(record);
  state.stage.fits.erase(state.stage.fits.begin());
  if (state.stage.fits.empty()) {
    state.stage = ml::next_stage(plan.rule, plan.portfolio, ml::decode_fit_records(records));
  }
  if (state.stage.fits.empty() && digests == WeightDigests::kComputed) {
    state.parameters = evaluation::parameters_digest(plan, records);
  }
  state.weights = unhashed_blob(std::move(records));
  return state;
}

class EnsembleKind final : public Kind {
 public:
  EnsembleKind(const TrainingSetup& setup, const DurableState& state)
      : pipeline_(setup, state, [this](TimePoint now, Effects& effects) { advance(now, effects); }),
        digests_(setup.digests),
        stage_end_(pipeline_.rounds()) {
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
    if (!pipeline_.plan().records_fits) {
      effects.outcome =
          Outcome{false, "internal", "an earlier release started this job; submit it again"};
      return;
    }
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
    return {std::min(pipeline_.rounds() + 1, pipeline_.rounds_max()),
            stage_size_ - static_cast<std::uint32_t>(running_.size())};
  }

  [[nodiscard]] std::string task_name(TaskKey key) const override {
    return fmt::format("fit {}", key.shard + 1);
  }

 private:
  /// Limits the rate of a running fit's checkpoint commits.
  struct CommitThrottle {
    std::uint64_t last_commit = 0;
    TimePoint not_before = TimePoint::min();
  };

  /// Returns a fit of the current stage that has not joined the weights.
  [[nodiscard]] ml::FitSpec spec_of(std::uint32_t fit) const {
    return pipeline_.model().stage.fits.at(fit - pipeline_.rounds());
  }

  void advance(TimePoint now, Effects& effects) {
    const std::uint32_t next = pipeline_.rounds();
    if (next == first_diverged_) {
      pipeline_.diverge(
          fmt::format("the loss of {} is no longer finite", task_name(fit_task_key(next))),
          effects);
      return;
    }
    if (next == stage_end_) {
      start_stage(now, effects);
    }
    const auto result =
        planted("member-joins-out-of-turn") ? finished_.begin() : finished_.find(next);
    // Each round copies all weights, and the copy lives until it is durable.
    if (result != finished_.end() && pipeline_.can_submit() && !pipeline_.is_store_behind(now)) {
      join(next, std::move(result->second), now, effects);
      finished_.erase(result);
    }
  }

  void start_stage(TimePoint now, Effects& effects) {
    const std::uint32_t first = stage_end_;
    stage_size_ = static_cast<std::uint32_t>(pipeline_.model().stage.fits.size());
    stage_end_ = first + stage_size_;
    pipeline_.start_timing(now);
    for (std::uint32_t fit = first; fit < stage_end_; ++fit) {
      if (finished_.contains(fit)) {
        continue;
      }
      Task task = fit_task(pipeline_.definition(), fit_task_key(fit), spec_of(fit));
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

  void diverged(std::uint32_t fit, Effects& effects) {
    if (const ml::FitSpec spec = spec_of(fit); spec.candidate > 0) {
      finished({fit_task_key(fit),
                {.output = unhashed_blob(ml::encode_fit_record({spec}))},
                {.shard = fit, .node = ""}},
               effects);
      return;
    }
    // The earlier fits still finish, so that the weights that are kept do not depend on timing.
    first_diverged_ = fit;
    for (auto later = running_.upper_bound(fit); later != running_.end(); ++later) {
      effects.cancelled.push_back(fit_task_key(later->first));
    }
    running_.erase(running_.lower_bound(fit), running_.end());
  }

  void join(std::uint32_t fit, SavedFit saved, TimePoint now, Effects& effects) {
    RoundUpdate update;
    update.aggregate =
        [job = pipeline_.definition().specification, result = saved.data, digests = digests_](
            const ModelState& before, const std::stop_token& /*stop*/) {
          return with_fit_record(job->training(), before, verified_bytes(result), digests);
        };
    saved.report->candidate = spec_of(fit).candidate;
    saved.report->fold = spec_of(fit).fold;
    update.report.tasks.push_back(*std::move(saved.report));
    update.obsolete_entry = fit_entry_key(fit);
    pipeline_.submit(std::move(update), now, effects);
  }

  RoundPipeline pipeline_;
  WeightDigests digests_;
  std::uint32_t stage_end_;
  std::uint32_t stage_size_ = 0;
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
