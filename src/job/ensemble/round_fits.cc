// The part of running_fits.h that runs each fit in rounds.
#include <algorithm>
#include <map>

#include <fmt/core.h>

#include "job/ensemble/fit_task.h"
#include "job/ensemble/running_fits.h"
#include "job/task_output.h"
#include "ml/rounds/fit_in_rounds.h"

namespace gradmill::job {
namespace {

class RoundFits final : public RunningFits {
 public:
  RoundFits(const Definition& definition, FitObserver& observer, WeightDigests digests)
      : definition_(definition), observer_(observer), digests_(digests) {}

  void start(std::uint32_t index,
             const ml::FitSpec& spec,
             std::vector<Blob> checkpoint,
             Effects& effects) override {
    const ml::LearnerPtr learner =
        definition_.specification->ensemble()->portfolio.candidate(spec.candidate);
    const Fit& fit = fits_[index] = {spec, learner, learner->in_rounds(), !checkpoint.empty()};
    compute(index,
            effects,
            [job = definition_, spec, rounds = fit.rounds, saved = std::move(checkpoint)](
                const BlobLoader& load) {
              return saved.empty()
                         ? rounds->start(fit_request(*job.specification->ensemble(), spec, load),
                                         job.shard_rows)
                         : ml::RoundState{saved};
            });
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
      answered(std::move(*task), effects);
    } else if (const auto* const running = std::get_if<TaskProgressed>(&event)) {
      preview(*running, effects);
    } else if (std::holds_alternative<TaskDiverged>(event)) {  // Only a merge can tell.
      effects.outcome = Outcome{false, "internal", "nodes reported that a round diverged"};
    }
  }

  [[nodiscard]] std::string task_name(TaskKey key) const override {
    const ShardTask& task = tasks_.at(key);
    return fmt::format("shard {} of fit {}", task.shard + 1, task.fit + 1);
  }

 private:
  struct Fit {
    ml::FitSpec spec;
    ml::LearnerPtr learner;
    std::shared_ptr<const ml::FitInRounds> rounds;
    bool is_resuming = false;
    std::vector<Blob> state{};
    std::map<std::size_t, Blob> answers{};         // By shard.
    TaskReport report{.node = "", .attempts = 1};  // Sums the times of its tasks.
    double round_seconds = 0;  // Of the round's slowest task so far, without its wait for a slot.
    std::optional<ml::FitProgress> merged{};  // Unknown in the first round after resuming.
    std::map<std::size_t, ml::FitProgress> in_round{};  // By shard.
  };
  struct ShardTask {
    std::uint32_t fit = 0;
    std::size_t shard = 0;
  };

  /// Shows a round before it is merged, because it may be as long as an epoch. Until then, the
  /// losses of one shard stand in for the mean of all.
  void preview(const TaskProgressed& task, Effects& effects) {
    const auto [index, shard] = ShardTask(tasks_.at(task.key));
    Fit& fit = fits_.at(index);
    if (!fit.merged || task.progress.fraction <= fit.merged->fraction) {
      return;
    }
    fit.in_round[shard] = task.progress;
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

  void answered(TaskFinished task, Effects& effects) {
    const auto [index, shard] = ShardTask(tasks_.extract(task.key).mapped());
    Fit& fit = fits_.at(index);
    fit.answers[shard] = std::move(task.result.output);
    fit.report.node = task.report.node;
    fit.report.compute += task.report.compute;
    fit.report.transfer += task.report.transfer;
    fit.round_seconds = std::max(fit.round_seconds, task.report.compute + task.report.transfer);
    if (fit.answers.size() < definition_.shard_rows.size()) {
      return;
    }
    compute(index,
            effects,
            [rounds = fit.rounds,
             state = std::exchange(fit.state, {}),
             seconds = std::exchange(fit.round_seconds, 0),
             answers = std::exchange(fit.answers, {})](const BlobLoader& /*load*/) {
              std::vector<std::string_view> bytes;
              bytes.reserve(answers.size());
              for (const auto& answer : answers) {
                bytes.push_back(verified_bytes(answer.second));
              }
              return rounds->merge(state, bytes, seconds);
            });
  }

  /// Continues a fit from the state that `step` computes.
  void compute(std::uint32_t index,
               Effects& effects,
               const std::function<ml::RoundState(const BlobLoader&)>& step) {
    const Fit& fit = fits_.at(index);
    const auto run =
        [this, index, step, digests = digests_, learner = fit.learner, spec = fit.spec](
            const BlobLoader& load, const std::stop_token& /*stop*/) -> Continuation {
      ml::RoundState next = step(load);
      for (Blob& blob : next.blobs) {
        if (digests == WeightDigests::kComputed && blob.ref.digest == Digest{}) {
          blob.ref.digest = sha256(*blob.bytes);
        }
      }
      Blob record;
      if (next.result) {
        next.result->diverged |= !ml::fit_record_defect(next.result->delta, *learner, spec).empty();
        record = make_blob(std::exchange(next.result->delta, {}));
      }
      return [this, index, record, next = std::move(next)](TimePoint now, Effects& later) {
        if (!fits_.contains(index)) {
          return;
        }
        if (next.result) {
          end(index, record, *next.result, next.progress, later);
        } else {
          start_round(index, next, now, later);
        }
      };
    };
    effects.computations.push_back({run});
  }

  void start_round(std::uint32_t index,
                   const ml::RoundState& next,
                   TimePoint now,
                   Effects& effects) {
    Fit& fit = fits_.at(index);
    fit.state = next.blobs;
    fit.in_round.clear();
    if (!std::exchange(fit.is_resuming, false)) {
      fit.merged = next.progress;
    }
    const std::uint64_t answer_bytes_max = fit.rounds->answer_bytes_max();
    // The first member goes ahead of the others, so that a job that is stopped early has a model.
    const std::uint32_t step =
        index <= ml::trial_count(definition_.specification->ensemble()->portfolio) ? 1 : 2;
    for (std::size_t shard = 0; shard < definition_.shard_rows.size(); ++shard) {
      Task& task = effects.tasks.emplace_back(
          Task{.key = {step, next_task_++},
               .input = {.operation = Operation::kFitRound,
                         .learner = fit.learner,
                         .rounds = step,
                         .weights = fit.state.front(),
                         .shard = definition_.specification->shards[shard],
                         .attachments =
                             fit_attachments(*definition_.specification->ensemble(), *fit.learner),
                         .fold = fit.spec.fold,
                         .shard_index = static_cast<std::uint32_t>(shard)},
               .rows = definition_.shard_rows[shard],
               .output_bytes_max = answer_bytes_max});
      std::ranges::move(fit.rounds->attachments(fit.state, shard),
                        std::back_inserter(task.input.attachments));
      tasks_[task.key] = {index, shard};
    }
    if (next.progress.fraction > 0) {
      observer_.progressed(index, {next.progress}, effects);
      observer_.checkpointed(index, next.blobs, now, effects);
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
  std::map<std::uint32_t, Fit> fits_;
  std::map<TaskKey, ShardTask> tasks_;
  std::uint32_t next_task_ = 0;
};

}  // namespace

std::unique_ptr<RunningFits> make_round_fits(const Definition& definition,
                                             FitObserver& observer,
                                             WeightDigests digests) {
  return std::make_unique<RoundFits>(definition, observer, digests);
}

}  // namespace gradmill::job
