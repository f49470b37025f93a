// The part of running_fits.h that runs each fit in rounds.
#include <algorithm>
#include <cmath>
#include <map>

#include <fmt/core.h>

#include "job/ensemble/fit_task.h"
#include "job/ensemble/round_merge.h"
#include "job/ensemble/running_fits.h"
#include "job/task_output.h"
#include "ml/ensemble/fit_in_rounds.h"

namespace gradmill::job {
namespace {

/// The TaskKey::step of a task, by which it goes ahead of others. A merge holds up all shards of
/// its fit. The first member precedes the others so that a job that is stopped early has a model.
enum RoundTaskStep : std::uint32_t { kMergeStep = 1, kFirstMemberStep, kLaterMemberStep };

/// Orders the later members by their remaining rounds, because the longest chain of rounds bounds
/// the job's time. `before` and `now` are a fit's completed fractions around its latest round.
std::uint32_t later_member_step(double before, double now) {
  constexpr double kDoublingsMax = 16;
  const double rounds_left = now > before ? (1 - now) / (now - before) : HUGE_VAL;
  return kLaterMemberStep +
         static_cast<std::uint32_t>(kDoublingsMax -
                                    std::min(kDoublingsMax, std::log2(1 + rounds_left)));
}

class RoundFits final : public RunningFits {
 public:
  RoundFits(const Definition& definition, FitObserver& observer, const KindServices& services)
      : definition_(definition),
        observer_(observer),
        digests_(services.digests),
        has_direct_transfers_(services.has_direct_transfers) {}

  void start(std::uint32_t index,
             const ml::FitSpec& spec,
             std::vector<Blob> checkpoint,
             Effects& effects) override {
    const ml::LearnerPtr learner =
        definition_.specification->ensemble()->portfolio.candidate(spec.candidate);
    Fit& fit = fits_[index] = {spec, learner, learner->in_rounds(), !checkpoint.empty()};
    if (const ml::RoundSlicing* const slicing = fit.rounds->slicing();
        slicing != nullptr && fit.is_resuming) {
      fit.slices = static_cast<std::uint32_t>(
          std::max<std::size_t>(1, checkpoint.size() / slicing->state_blobs()));
    } else if (slicing != nullptr && has_direct_transfers_) {
      fit.slices = slice_count(slicing->answer_bytes() * definition_.shard_rows.size());
    }
    const std::size_t each = checkpoint.size() / fit.slices;
    for (std::uint32_t slice = 0; slice < fit.slices; ++slice) {
      const std::span<const Blob> own = std::span(checkpoint).subspan(slice * each, each);
      compute(index,
              slice,
              effects,
              [job = definition_,
               spec,
               rounds = fit.rounds,
               saved = std::vector(own.begin(), own.end())](const BlobLoader& load) {
                return saved.empty()
                           ? rounds->start(fit_request(*job.specification->ensemble(), spec, load),
                                           job.shard_rows)
                           : ml::RoundState{saved};
              });
    }
  }

  void cancel_from(std::uint32_t first, Effects& effects) override {
    for (const auto& [key, task] : tasks_) {
      if (task.fit >= first) {
        effects.cancelled.push_back(key);
      }
    }
    std::erase_if(tasks_, [&](const auto& task) { return task.second.fit >= first; });
    fits_.erase(fits_.lower_bound(first), fits_.end());
  }

  void handle(Event event, TimePoint /*now*/, Effects& effects) override {
    if (auto* const task = std::get_if<TaskFinished>(&event)) {
      finished(std::move(*task), effects);
    } else if (const auto* const running = std::get_if<TaskProgressed>(&event)) {
      preview(*running, effects);
    } else if (std::holds_alternative<TaskDiverged>(event)) {  // Only a merge can tell.
      effects.outcome = Outcome{false, "internal", "nodes reported that a round diverged"};
    }
  }

  [[nodiscard]] std::string task_name(TaskKey key) const override {
    const RoundTask& task = tasks_.at(key);
    return fmt::format(
        "{} {} of fit {}", task.merge ? "average" : "shard", task.part + 1, task.fit + 1);
  }

 private:
  struct Fit {
    ml::FitSpec spec;
    ml::LearnerPtr learner;
    std::shared_ptr<const ml::FitInRounds> rounds;
    bool is_resuming = false;
    std::uint32_t slices = 1;
    std::map<std::uint32_t, ml::RoundState> states{};  // By slice. Incomplete during a merge.
    Blob record{};                                     // Once the first slice has ended.
    std::shared_ptr<void> record_pin{};  // If a node has stored it, a commit need not do so again.
    std::map<std::size_t, Payload> answers{};      // By shard.
    TaskReport report{.node = "", .attempts = 1};  // Sums the times of its tasks.
    double round_seconds = 0;  // Of the round's slowest task so far, without its wait for a slot.
    std::optional<ml::FitProgress> merged{};  // Unknown in the first round after resuming.
    std::map<std::size_t, ml::FitProgress> in_round{};  // By shard.
  };
  struct RoundTask {
    std::uint32_t fit = 0;
    std::uint32_t part = 0;  // The shard, or the slice of a merge.
    std::optional<RoundMerge> merge{};
  };

  /// Shows a round before it is merged, because it may be as long as an epoch. Until then, the
  /// losses of one shard stand in for the mean of all.
  void preview(const TaskProgressed& task, Effects& effects) {
    const std::uint32_t index = tasks_.at(task.key).fit;
    Fit& fit = fits_.at(index);
    if (!fit.merged || task.progress.fraction <= fit.merged->fraction) {
      return;
    }
    fit.in_round[tasks_.at(task.key).part] = task.progress;
    ml::FitProgress shown = *fit.merged;
    double gain = 0;
    for (const auto& [number, progress] : fit.in_round) {
      gain += progress.fraction - shown.fraction;
    }
    shown.fraction =
        std::min(1.0, shown.fraction + gain / static_cast<double>(definition_.shard_rows.size()));
    for (const ml::BatchLoss& point : fit.in_round.begin()->second.log.losses) {
      shown.log.add_loss(point.batch, point.loss);
    }
    observer_.progressed(index, {std::move(shown)}, effects);
  }

  void finished(TaskFinished task, Effects& effects) {
    const RoundTask done = std::move(tasks_.extract(task.key).mapped());
    Fit& fit = fits_.at(done.fit);
    fit.report.compute += task.report.compute;
    fit.report.transfer += task.report.transfer;
    if (done.merge) {
      if (done.part == 0 && !task.result.payloads.empty()) {
        fit.record_pin = task.result.payloads.front().blob.pin;
      }
      compute(done.fit,
              done.part,
              effects,
              [merge = *done.merge, result = std::move(task.result)](const BlobLoader& load) {
                return merge.state_after(result, load);
              });
      return;
    }
    fit.answers[done.part] = task.result.payloads.empty() ? Payload{std::move(task.result.output)}
                                                          : std::move(task.result.payloads.front());
    fit.report.node = task.report.node;
    fit.round_seconds = std::max(fit.round_seconds, task.report.compute + task.report.transfer);
    if (fit.answers.size() == definition_.shard_rows.size()) {
      start_merges(done.fit, effects);
    }
  }

  /// Merges where most of the bytes are: on nodes if they are in the store, and otherwise here.
  void start_merges(std::uint32_t index, Effects& effects) {
    Fit& fit = fits_.at(index);
    std::vector<RoundMerge> merges;
    double stored_surplus = 0;
    const auto weigh = [&](const Blob& blob) {
      stored_surplus += static_cast<double>(blob.ref.bytes) * (blob.bytes == nullptr ? 1 : -1);
    };
    for (auto& [slice, state] : std::exchange(fit.states, {})) {
      std::ranges::for_each(state.blobs, weigh);
      merges.push_back(
          {fit.learner, {slice, fit.slices}, fit.round_seconds, std::move(state.blobs)});
    }
    fit.round_seconds = 0;
    for (const auto& [shard, answer] : std::exchange(fit.answers, {})) {
      weigh(answer.blob);
      std::vector<Blob> parts = answer.parts();
      for (RoundMerge& merge : merges) {
        merge.answers.push_back(std::move(parts[merge.slice.index]));
      }
    }
    for (RoundMerge& merge : merges) {
      const std::uint32_t slice = merge.slice.index;
      if (has_direct_transfers_ && stored_surplus > 0) {
        const TaskKey key = effects.tasks.emplace_back(merge.task({kMergeStep, next_task_++})).key;
        merge.answers.clear();
        tasks_[key] = {index, slice, std::move(merge)};
      } else {
        compute(index, slice, effects, std::bind_front(&RoundMerge::run, std::move(merge)));
      }
    }
  }

  /// Continues a slice of a fit from the state that `step` computes.
  void compute(std::uint32_t index,
               std::uint32_t slice,
               Effects& effects,
               const std::function<ml::RoundState(const BlobLoader&)>& step) {
    const Fit& fit = fits_.at(index);
    const auto run =
        [this, index, slice, step, digests = digests_, learner = fit.learner, spec = fit.spec](
            const BlobLoader& load, const std::stop_token& /*stop*/) -> Continuation {
      ml::RoundState next = step(load);
      for (Blob& blob : next.blobs) {
        if (digests == WeightDigests::kComputed && blob.ref.digest == Digest{}) {
          blob.ref.digest = sha256(*blob.bytes);
        }
      }
      Blob record;
      if (next.result && slice == 0) {
        next.result->diverged |= !ml::fit_record_defect(next.result->delta, *learner, spec).empty();
        record = make_blob(std::exchange(next.result->delta, {}));
      }
      return [this, index, slice, record, next = std::move(next)](TimePoint now, Effects& later) {
        if (fits_.contains(index)) {
          fits_.at(index).states[slice] = next;
          fits_.at(index).record = slice == 0 ? record : fits_.at(index).record;
          proceed(index, now, later);
        }
      };
    };
    effects.computations.push_back({run});
  }

  void proceed(std::uint32_t index, TimePoint now, Effects& effects) {
    const Fit& fit = fits_.at(index);
    if (fit.states.size() < fit.slices) {
      return;
    }
    if (const ml::RoundState first = fit.states.at(0); first.result) {
      end(index,
          {.ref = fit.record.ref, .bytes = fit.record.bytes, .pin = fit.record_pin},
          *first.result,
          first.progress,
          effects);
    } else if (std::ranges::any_of(
                   fit.states, [](const auto& entry) { return entry.second.result.has_value(); })) {
      effects.outcome = Outcome{false, "internal", "nodes disagree about the end of a fit"};
    } else {
      start_round(index, now, effects);
    }
  }

  void start_round(std::uint32_t index, TimePoint now, Effects& effects) {
    Fit& fit = fits_.at(index);
    const ml::RoundState& first = fit.states.at(0);
    fit.in_round.clear();
    const double fraction_before = fit.merged ? fit.merged->fraction : 0;
    if (!std::exchange(fit.is_resuming, false)) {
      fit.merged = first.progress;
    }
    const EnsemblePlan& plan = *definition_.specification->ensemble();
    const std::uint32_t step =
        index == 0 ? kFirstMemberStep : later_member_step(fraction_before, first.progress.fraction);
    const std::uint64_t answer_bytes_max = fit.rounds->answer_bytes_max();
    for (std::uint32_t shard = 0; shard < definition_.shard_rows.size(); ++shard) {
      Task& task = effects.tasks.emplace_back(
          Task{.key = {step, next_task_++},
               .input = {.operation = Operation::kFitRound,
                         .learner = fit.learner,
                         .rounds = step,
                         .weights = first.blobs.front(),
                         .shard = definition_.specification->shards[shard],
                         .attachments = fit_attachments(plan, *fit.learner),
                         .fold = fit.spec.fold,
                         .shard_index = shard,
                         .slices = has_direct_transfers_ || fit.slices > 1 ? fit.slices : 0},
               .rows = definition_.shard_rows[shard],
               .output_bytes_max = answer_bytes_max});
      std::ranges::move(fit.rounds->attachments(first.blobs, shard),
                        std::back_inserter(task.input.attachments));
      for (std::uint32_t slice = 1; slice < fit.slices; ++slice) {
        task.input.attachments.push_back(fit.states.at(slice).blobs.front());
      }
      tasks_[task.key] = {index, shard};
    }
    if (first.progress.fraction > 0) {
      std::vector<Blob> checkpoint;
      for (const auto& [slice, state] : fit.states) {
        checkpoint.insert(checkpoint.end(), state.blobs.begin(), state.blobs.end());
      }
      observer_.progressed(index, {first.progress}, effects);
      observer_.checkpointed(index, std::move(checkpoint), now, effects);
    }
  }

  void end(std::uint32_t index,
           const Blob& record,
           const ml::TrainingResult& result,
           const ml::FitProgress& progress,
           Effects& effects) {
    TaskReport report = std::move(fits_.extract(index).mapped().report);
    if (result.diverged) {
      observer_.diverged(index, effects);
      return;
    }
    report.epochs = result.epochs;
    report.loss = result.loss;
    report.curve = progress.curve;
    report.log = progress.log;
    observer_.progressed(index, {progress}, effects);
    observer_.finished(index, {record, std::move(report)}, effects);
  }

  const Definition& definition_;
  FitObserver& observer_;
  const WeightDigests digests_;
  const bool has_direct_transfers_;
  std::map<std::uint32_t, Fit> fits_;
  std::map<TaskKey, RoundTask> tasks_;
  std::uint32_t next_task_ = 0;
};

}  // namespace

std::unique_ptr<RunningFits> make_round_fits(const Definition& definition,
                                             FitObserver& observer,
                                             const KindServices& services) {
  return std::make_unique<RoundFits>(definition, observer, services);
}

}  // namespace gradmill::job
