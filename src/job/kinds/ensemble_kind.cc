#include "job/kinds/ensemble_kind.h"

#include <cmath>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/overload.h"
#include "job/kinds/saved_fit.h"
#include "job/kinds/training_state.h"
#include "job/kinds/training_task.h"
#include "job/planted.h"
#include "job/task_output.h"
#include "model/evaluation/measurement.h"

namespace gradmill::job {
namespace {

constexpr TaskKey fit_task_key(std::uint32_t fit) { return {1, fit}; }

/// Returns the fits of all stages up to the first that `results` do not complete.
ml::Stage replay_stages(const ml::Portfolio& portfolio, std::span<const Blob> results) {
  const std::vector<ml::FitRecord> done = evaluation::fit_records(results);
  ml::Stage all = {{}, ml::fit_count_max(portfolio)};
  while (all.fits.size() <= done.size() && all.fits.size() < all.fit_count) {
    const ml::Stage stage = ml::next_stage(portfolio, std::span(done).first(all.fits.size()));
    all.fits.insert(all.fits.end(), stage.fits.begin(), stage.fits.end());
    all.fit_count = stage.fit_count;
  }
  return all;
}

/// A fit is running, then finished, and then accepted, which makes it the job's output of that
/// index.
class EnsembleKind final : public Kind {
 public:
  EnsembleKind(Definition definition, const DurableState& state)
      : definition_(std::move(definition)), summary_(state.summary) {
    for (std::uint32_t fit = 0; fit < summary_.round; ++fit) {
      accepted_.push_back({state.outputs.at(fit), nullptr});
    }
    for (const auto& [fit, entry] : state.entries) {
      if (!planted("checkpoint-of-fit-ignored")) {
        SavedFit saved = SavedFit::restore(entry);
        (saved.report ? finished_ : suspended_).emplace(fit, std::move(saved));
      }
    }
  }

  void handle(Event event, TimePoint now, Effects& effects) override {
    std::visit(Overload{[&](Started&) { start(now, effects); },
                        [&](TaskFinished& task) { finished(std::move(task), effects); },
                        [&](TaskCheckpointed& task) { checkpointed(task, now, effects); },
                        [&](TaskDiverged& task) { diverged(task.key.shard, effects); },
                        [&](Committed&) { ++acknowledged_; },
                        [](auto&) {}},
               event);
    advance(effects);
  }

  [[nodiscard]] Progress progress() const override {
    return {std::min(summary_.round + 1, summary_.rounds),
            static_cast<std::uint32_t>(specs_.size() - running_.size())};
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

  void start(TimePoint now, Effects& effects) {
    last_report_at_ = now;
    if (accepted_.empty()) {
      start_fits(ml::next_stage(definition_.specification->ensemble()->portfolio, {}), effects);
      return;
    }
    const auto restore = [this, job = definition_.specification, refs = accepted_](
                             const BlobLoader& load,
                             const std::stop_token& /*stop*/) -> Continuation {
      std::vector<Blob> results;
      results.reserve(refs.size());
      for (const Blob& result : refs) {
        results.push_back({result.ref, share_bytes(std::string(*load(result.ref).bytes))});
      }
      return [this, results, stages = replay_stages(job->ensemble()->portfolio, results)](
                 TimePoint /*then*/, Effects& later) {
        is_computing_ = false;
        accepted_ = results;
        start_fits(stages, later);
        advance(later);
      };
    };
    effects.computations.push_back({restore});
    is_computing_ = true;
  }

  /// Appends a stage's fits, and starts those that have no result.
  void start_fits(const ml::Stage& stage, Effects& effects) {
    summary_.rounds = stage.fit_count;
    for (const ml::FitSpec& spec : stage.fits) {
      const auto fit = static_cast<std::uint32_t>(specs_.size());
      specs_.push_back(spec);
      if (fit < summary_.round || finished_.contains(fit)) {
        continue;
      }
      Task& task = effects.tasks.emplace_back(fit_task(definition_, fit_task_key(fit), spec));
      if (auto saved = suspended_.extract(fit)) {
        task.input.checkpoint = std::move(saved.mapped().data);
      }
      running_.try_emplace(fit);
    }
  }

  void advance(Effects& effects) {
    const std::uint32_t next = summary_.round;
    if (is_computing_) {
      return;
    }
    if (next == summary_.rounds) {
      effects.outcome = training_success("all members trained", summary_);
    } else if (next == first_diverged_) {
      effects.outcome =
          divergence(fmt::format("the loss of fit {} is no longer finite", next + 1), summary_);
    } else if (const auto found =
                   planted("member-joins-out-of-turn") ? finished_.begin() : finished_.find(next);
               found != finished_.end()) {
      effects.computations.push_back(acceptance(std::move(finished_.extract(found).mapped())));
      is_computing_ = true;
    }
  }

  /// Validates the ensemble with the next fit. The last fit of a stage determines the next stage.
  Computation acceptance(SavedFit fit) {
    return {[this,
             fit = std::move(fit),
             job = definition_.specification,
             earlier = accepted_,
             planned = specs_.size()](const BlobLoader& load,
                                      const std::stop_token& stop) -> Continuation {
      const ml::Portfolio& portfolio = job->ensemble()->portfolio;
      std::vector<Blob> results = earlier;
      // The copy releases the cache space of the task's result.
      results.push_back(make_blob(std::string(verified_bytes(fit.data))));
      const ValidationResult validation = results.size() > ml::trial_count(portfolio)
                                              ? evaluation::validate(*job, results, load, stop)
                                              : ValidationResult();
      std::optional<ml::Stage> stage;
      if (results.size() == planned) {
        stage = ml::next_stage(portfolio, evaluation::fit_records(results));
      }
      return [this, validation, stage, hashed = SavedFit{results.back(), fit.report}](
                 TimePoint now, Effects& effects) {
        if (!std::isfinite(validation.error.value_or(0))) {
          effects.outcome =
              divergence(fmt::format("the validation predictions are no longer finite after fit {}",
                                     summary_.round + 1),
                         summary_);
          return;
        }
        if (stage) {
          start_fits(*stage, effects);
        }
        accept(hashed, validation, now, effects);
      };
    }};
  }

  void accept(const SavedFit& result,
              const ValidationResult& validation,
              TimePoint now,
              Effects& effects) {
    const std::uint32_t fit = summary_.round++;
    summary_.validation_error = validation.error;
    summary_.rows_left_out = validation.rows_left_out;
    accepted_.push_back(result.data);
    Commit& commit = commit_entry(fit, std::nullopt, effects);
    commit.outputs[fit] = result.data;
    RoundReport& report = commit.report.emplace();
    report.round = summary_.round;
    report.validation_error = validation.error;
    report.seconds = to_seconds(now - std::exchange(last_report_at_, now));
    report.validate = validation.seconds;
    TaskReport& task = report.tasks.emplace_back(result.report.value_or(TaskReport()));
    task.candidate = specs_[fit].candidate;
    task.fold = specs_[fit].fold % definition_.specification->ensemble()->portfolio.folds();
    is_computing_ = false;
    advance(effects);
  }

  Commit& commit_entry(std::uint32_t fit, std::optional<Entry> entry, Effects& effects) {
    ++commits_;
    return effects.commits.emplace_back(Commit{summary_, {{fit, std::move(entry)}}});
  }

  void checkpointed(const TaskCheckpointed& task, TimePoint now, Effects& effects) {
    CommitThrottle& throttle = running_.at(task.key.shard);
    if (now >= throttle.not_before && throttle.last_commit <= acknowledged_) {
      commit_entry(task.key.shard, SavedFit{task.checkpoint}.to_entry(), effects);
      throttle = {commits_, now + kCheckpointCommitInterval};
    }
  }

  void finished(TaskFinished task, Effects& effects) {
    const std::uint32_t fit = task.key.shard;
    running_.erase(fit);
    finished_[fit] = {std::move(task.result.output), std::move(task.report)};
    commit_entry(fit, finished_[fit].to_entry(), effects);
  }

  void diverged(std::uint32_t fit, Effects& effects) {
    if (specs_[fit].candidate > 0) {
      finished({fit_task_key(fit),
                {.output = unhashed_blob(ml::encode_fit_record({specs_[fit]}))},
                {.shard = fit, .node = ""}},
               effects);
      return;
    }
    // The earlier fits still finish, so that the members that are kept do not depend on timing.
    first_diverged_ = fit;
    for (auto later = running_.upper_bound(fit); later != running_.end(); ++later) {
      effects.cancelled.push_back(fit_task_key(later->first));
    }
    running_.erase(running_.lower_bound(fit), running_.end());
  }

  const Definition definition_;
  Summary summary_;  // Its rounds are the accepted fits.
  bool is_computing_ = false;
  TimePoint last_report_at_{};
  std::uint64_t commits_ = 0;
  std::uint64_t acknowledged_ = 0;
  std::optional<std::uint32_t> first_diverged_;

  // These containers, the entries and the outputs are indexed by fit.
  std::vector<ml::FitSpec> specs_;               // Up to the end of the current stage.
  std::map<std::uint32_t, SavedFit> suspended_;  // The checkpoints of an earlier run.
  std::map<std::uint32_t, CommitThrottle> running_;
  std::map<std::uint32_t, SavedFit> finished_;
  std::vector<Blob> accepted_;
};

}  // namespace

std::unique_ptr<Kind> make_ensemble_kind(const Definition& definition, const DurableState& state) {
  return std::make_unique<EnsembleKind>(definition, state);
}

}  // namespace gradmill::job
