#include "job/ensemble/ensemble_kind.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "job/ensemble/ensemble_progress.h"
#include "job/ensemble/running_fits.h"
#include "job/ensemble/validation_task.h"
#include "job/model_evaluation.h"
#include "job/planted.h"
#include "job/rounds/training_state.h"
#include "job/task_output.h"
#include "model/evaluation/measurement.h"
#include "model/evaluation/totals.h"

namespace gradmill::job {
namespace {

/// Returns the fits of all stages up to the first that `results` do not complete.
ml::Stage replay_stages(const ml::Portfolio& portfolio, std::span<const Blob> results) {
  const std::vector<ml::FitRecord> done = evaluation::fit_records(results);
  ml::Stage all = {{}, ml::fit_count_max(portfolio)};
  while (all.fits.size() <= done.size() && all.fits.size() < all.fit_count) {
    const ml::Stage stage = ml::next_stage(portfolio, std::span(done).first(all.fits.size()));
    all.fits.insert(all.fits.end(), stage.fits.begin(), stage.fits.end());
    all.fit_count = stage.fit_count;
    all.likely_fits = stage.likely_fits;
  }
  return all;
}

/// Returns a copy of a task's result with its digest. The copy releases the result's cache space.
Blob hashed_copy(const Blob& result) {
  std::string bytes(verified_bytes(result));
  return result.ref.digest == Digest{} ? make_blob(std::move(bytes))
                                       : Blob{result.ref, share_bytes(std::move(bytes))};
}

Blob diverged_result(const ml::FitSpec& spec) {
  return unhashed_blob(ml::encode_fit_record({spec}));
}

void add_to_totals(std::vector<CandidateTotals>& all,
                   std::uint32_t candidate,
                   const TaskReport& fit) {
  const auto found = std::ranges::find(all, candidate, &CandidateTotals::candidate);
  CandidateTotals& totals =
      found != all.end() ? *found : all.emplace_back(CandidateTotals{candidate});
  ++totals.fits;
  totals.kept_epochs += fit.epochs;
  totals.seconds += fit.compute;
}

/// A fit is running, then finished, and then accepted, which makes it the job's output of that
/// index.
class EnsembleKind final : public Kind, private FitObserver {
 public:
  EnsembleKind(Definition definition, const DurableState& state, const KindServices& services)
      : definition_(std::move(definition)),
        fits_(definition_.shard_rows.size() == 1 ? make_whole_fits(definition_, *this)
                                                 : make_round_fits(definition_, *this, services)),
        validates_on_nodes_(services.digests == WeightDigests::kComputed &&
                            is_costly_to_validate(definition_)),
        summary_(state.summary) {
    for (std::uint32_t fit = 0; fit < summary_.round; ++fit) {
      accepted_.push_back({state.outputs.at(fit), nullptr});
    }
    for (const auto& [fit, entry] : state.entries) {
      if (!planted("checkpoint-of-fit-ignored")) {
        if (SavedFit saved = SavedFit::restore(entry); saved.report) {
          finished_[fit] = std::move(saved);
        } else {
          suspended_[fit] = entry.blobs;
        }
      }
    }
  }

  void handle(Event event, TimePoint now, Effects& effects) override {
    const auto* const task = std::get_if<TaskFinished>(&event);
    const auto* const failure = std::get_if<TaskDiverged>(&event);
    if (std::holds_alternative<Started>(event)) {
      start(now, effects);
    } else if (std::holds_alternative<Committed>(event)) {
      ++acknowledged_;
    } else if (task != nullptr && is_selection(task->key)) {
      start_fits(selection_of(task->result), effects);
    } else if (task != nullptr && task->key.step == kValidationRound) {
      evaluation_ = make_blob(std::string(*task->result.output.bytes));
      accept(validation_of(task->result, *definition_.specification), now, effects);
    } else if (failure != nullptr && failure->key.step == kValidationRound) {
      accept({.error = NAN}, now, effects);
    } else {
      fits_->handle(std::move(event), now, effects);
    }
  }

  [[nodiscard]] Progress progress() const override {
    return {.round = std::min(summary_.round + 1, summary_.rounds),
            .tasks_done = static_cast<std::uint32_t>(specs_.size() - running_.size()),
            .fraction = progress_.fraction(),
            .is_steady = progress_.is_steady()};
  }

  [[nodiscard]] std::string task_name(TaskKey key) const override {
    return key.step == kValidationRound ? validation_task_name(key) : fits_->task_name(key);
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
        accepted_ = results;
        start_fits(stages, later);
      };
    };
    effects.computations.push_back({restore});
  }

  /// Appends a stage's fits, and starts those that have no result.
  void start_fits(const ml::Stage& stage, Effects& effects) {
    summary_.rounds = stage.fit_count;
    likely_fits_.clear();
    const ml::Portfolio& portfolio = definition_.specification->ensemble()->portfolio;
    std::vector<EnsembleProgress::Fit> unfinished;
    for (const ml::FitSpec& spec : stage.fits) {
      const auto fit = static_cast<std::uint32_t>(specs_.size());
      specs_.push_back(spec);
      if (fit >= summary_.round && !finished_.contains(fit)) {
        running_.try_emplace(fit);
        const ml::LearnerPtr learner = portfolio.candidate(spec.candidate);
        unfinished.push_back({fit, spec.candidate, learner->cost(definition_.shard_rows[0]).work});
      }
    }
    const auto planned = static_cast<std::uint32_t>(specs_.size());
    progress_.start_stage(unfinished, planned, stage.fit_count);
    for (const EnsembleProgress::Fit& fit : unfinished) {
      fits_->start(fit.index, specs_[fit.index], std::exchange(suspended_[fit.index], {}), effects);
    }
    // If no fit runs, the next stage is planned at once. After a restart, its fits may already have
    // results or checkpoints, which a speculative task would ignore.
    if (!running_.empty() || planned == stage.fit_count) {
      likely_fits_ = stage.likely_fits;
      speculate(likely_fits_, effects);
    }
    is_planning_ = false;
    advance(effects);
  }

  void speculate(std::span<const ml::FitSpec> likely, Effects& effects) {
    const auto planned = static_cast<std::uint32_t>(specs_.size());
    fits_->speculate(likely.first(std::min<std::size_t>(likely.size(), summary_.rounds - planned)),
                     planned,
                     effects);
  }

  /// Returns the results of all planned fits. A running fit appears as one that has diverged.
  [[nodiscard]] std::vector<Blob> planned_results() const {
    std::vector<Blob> results = accepted_;
    for (std::uint32_t fit = summary_.round; fit < specs_.size(); ++fit) {
      results.push_back(running_.contains(fit) ? diverged_result(specs_[fit])
                                               : finished_.at(fit).data);
    }
    return results;
  }

  /// Once the first learner's fits have finished, they show which of its fits the next stages will
  /// probably need. These then need not wait for a slower learner.
  void forecast(Effects& effects) {
    const ml::Portfolio& portfolio = definition_.specification->ensemble()->portfolio;
    const auto has_other_learner = [&](const ml::FitSpec& spec) {
      return portfolio.candidate(spec.candidate)->name() != portfolio.candidates.front()->name();
    };
    if (likely_fits_.empty() || running_.empty() || first_diverged_ ||
        is_costly_to_validate(definition_) ||
        !std::ranges::all_of(
            running_, [&](const auto& entry) { return has_other_learner(specs_[entry.first]); })) {
      return;
    }
    std::vector<ml::FitSpec> others = std::exchange(likely_fits_, {});
    std::erase_if(others, [&](const ml::FitSpec& spec) {
      return !has_other_learner(spec) || portfolio.is_further(spec.candidate);
    });
    const auto run = [this, others, results = planned_results(), job = definition_.specification](
                         const BlobLoader& /*load*/,
                         const std::stop_token& /*stop*/) -> Continuation {
      std::ranges::for_each(results, verified_bytes);
      const ml::Stage stage =
          ml::next_stage(job->ensemble()->portfolio, evaluation::fit_records(results));
      std::vector<ml::FitSpec> likely = others;
      likely.insert(likely.end(), stage.fits.begin(), stage.fits.end());
      likely.insert(likely.end(), stage.likely_fits.begin(), stage.likely_fits.end());
      return [this, likely, planned = results.size()](TimePoint /*now*/, Effects& later) {
        if (planned == specs_.size() && !running_.empty() && !first_diverged_) {
          speculate(likely, later);
        }
      };
    };
    effects.computations.push_back({run});
  }

  void advance(Effects& effects) {
    if (!is_planning_ && running_.empty() && !first_diverged_ && specs_.size() < summary_.rounds) {
      plan_next_stage(effects);
    }
    // The commit of the job's last fit must have the final count, so it waits for the plan.
    if (is_validating_ || (is_planning_ && summary_.round + 1 >= specs_.size())) {
      return;
    }
    const std::uint32_t next = summary_.round;
    if (next == summary_.rounds) {
      effects.outcome =
          training_success(next == 1 ? "the model is trained" : "all members trained", summary_);
    } else if (next == first_diverged_) {
      effects.outcome =
          divergence(fmt::format("the loss of fit {} has diverged", next + 1), summary_);
    } else if (const auto found =
                   planted("member-joins-out-of-turn") ? finished_.begin() : finished_.find(next);
               found != finished_.end()) {
      validate(found->second, effects);
    }
  }

  /// Does not wait for the stage's validations, which would leave the slots idle.
  void plan_next_stage(Effects& effects) {
    const std::vector<Blob> results = planned_results();
    const auto plan =
        [this, results, job = definition_.specification, on_nodes = validates_on_nodes_](
            const BlobLoader& /*load*/, const std::stop_token& /*stop*/) -> Continuation {
      std::vector<Blob> hashed = results;
      for (Blob& result : hashed) {
        if (const std::string_view bytes = verified_bytes(result);
            on_nodes && result.ref.digest == Digest{}) {
          result.ref.digest = sha256(bytes);
        }
      }
      if (on_nodes) {
        return [task = selection_task(*job, hashed)](TimePoint /*now*/, Effects& later) {
          later.tasks.push_back(task);
        };
      }
      const ml::Stage stage =
          ml::next_stage(job->ensemble()->portfolio, evaluation::fit_records(results));
      return [this, stage](TimePoint /*now*/, Effects& later) { start_fits(stage, later); };
    };
    effects.computations.push_back({plan});
    is_planning_ = true;
  }

  /// Validates the ensemble with the next fit, and then accepts that fit.
  void validate(const SavedFit& fit, Effects& effects) {
    const auto run = [this,
                      fit,
                      job = definition_.specification,
                      earlier = accepted_,
                      spec = specs_[summary_.round],
                      unchanged = ValidationResult{.error = summary_.validation_error,
                                                   .rows_left_out = summary_.rows_left_out,
                                                   .score = summary_.score,
                                                   .leaderboard = summary_.leaderboard},
                      is_last = summary_.round + 1 == summary_.rounds,
                      on_nodes = validates_on_nodes_](const BlobLoader& load,
                                                      const std::stop_token& stop) -> Continuation {
      std::vector<Blob> results = earlier;
      results.push_back(hashed_copy(fit.data));
      std::optional<Task> task;
      std::optional<Blob> encoded;
      ValidationResult validation = unchanged;
      if (const bool is_needed = ml::may_change_model(job->ensemble()->portfolio, spec);
          is_needed && on_nodes) {
        task = validation_task(*job, results, is_last);
      } else if (is_needed && is_last && evaluation::balances_totals(*job)) {
        // The job's last score must be that of the balanced model.
        const ModelEvaluation evaluated = evaluate_results(*job, results, {}, load, stop);
        encoded = make_blob(encode_evaluation(evaluated));
        validation = evaluation::validation_result(
            *job, evaluated.metrics, 0, evaluated.rows_left_out, evaluated.candidates);
      } else if (is_needed) {
        validation = evaluation::validate(*job, results, load, stop);
      }
      return [this, task, validation, encoded, hashed = SavedFit{results.back(), fit.report}](
                 TimePoint now, Effects& later) {
        finished_[summary_.round] = hashed;
        if (task) {
          later.tasks.push_back(*task);
        } else {
          evaluation_ = encoded;
          accept(validation, now, later);
        }
      };
    };
    effects.computations.push_back({run});
    is_validating_ = true;
  }

  void accept(const ValidationResult& validation, TimePoint now, Effects& effects) {
    if (!std::isfinite(validation.error.value_or(0))) {
      effects.outcome =
          divergence(fmt::format("the validation predictions are no longer finite after fit {}",
                                 summary_.round + 1),
                     summary_);
      return;
    }
    const std::uint32_t fit = summary_.round++;
    const SavedFit result = std::move(finished_.extract(fit).mapped());
    summary_.validation_error = validation.error;
    summary_.score = validation.score;
    summary_.leaderboard = validation.leaderboard;
    summary_.rows_left_out = validation.rows_left_out;
    add_to_totals(summary_.candidates, specs_[fit].candidate, result.report.value_or(TaskReport()));
    if (result.report) {
      summary_.seconds_per_epoch =
          result.report->log.seconds_per_epoch(result.report->curve.size());
    }
    accepted_.push_back(result.data);
    Commit& commit = commit_entry(fit, std::nullopt, effects);
    commit.outputs[fit] = result.data;
    if (evaluation_ && summary_.round == summary_.rounds) {
      commit.outputs[kEvaluationOutput] = *evaluation_;
    }
    RoundReport& report = commit.report.emplace();
    report.round = summary_.round;
    report.validation_error = validation.error;
    report.score = validation.score;
    report.seconds = to_seconds(now - std::exchange(last_report_at_, now));
    report.validate = validation.seconds;
    TaskReport& task = report.tasks.emplace_back(result.report.value_or(TaskReport()));
    task.shard = fit;
    task.candidate = specs_[fit].candidate;
    task.fold = specs_[fit].fold % definition_.specification->ensemble()->portfolio.folds();
    is_validating_ = false;
    advance(effects);
  }

  Commit& commit_entry(std::uint32_t fit, std::optional<Entry> entry, Effects& effects) {
    ++commits_;
    return effects.commits.emplace_back(Commit{summary_, {{fit, std::move(entry)}}});
  }

  void progressed(std::uint32_t fit, FitUpdate update, Effects& effects) override {
    progress_.advance(fit, update.progress.fraction);
    effects.fits[fit] = std::move(update);
  }

  void checkpointed(std::uint32_t fit,
                    std::vector<Blob> checkpoint,
                    TimePoint now,
                    Effects& effects) override {
    CommitThrottle& throttle = running_.at(fit);
    if (now >= throttle.not_before && throttle.last_commit <= acknowledged_) {
      Entry entry = SavedFit().to_entry();
      entry.blobs = std::move(checkpoint);
      commit_entry(fit, std::move(entry), effects);
      throttle = {commits_, now + kCheckpointCommitInterval};
    }
  }

  void finished(std::uint32_t fit, SavedFit result, Effects& effects) override {
    const TaskReport& report = result.report.value();
    progress_.finish(fit, report.compute);
    effects.fits[fit] = {{1, report.curve, report.log}};
    running_.erase(fit);
    commit_entry(fit, result.to_entry(), effects);
    finished_[fit] = std::move(result);
    forecast(effects);
    advance(effects);
  }

  void diverged(std::uint32_t fit, Effects& effects) override {
    if (specs_[fit].candidate > 0) {
      finished(fit, {diverged_result(specs_[fit]), TaskReport()}, effects);
      return;
    }
    // The earlier fits still finish, so that the members that are kept do not depend on timing.
    first_diverged_ = fit;
    fits_->cancel_from(fit, effects);
    running_.erase(running_.lower_bound(fit), running_.end());
    advance(effects);
  }

  const Definition definition_;
  const std::unique_ptr<RunningFits> fits_;
  const bool validates_on_nodes_;
  Summary summary_;  // Its rounds are the accepted fits.
  EnsembleProgress progress_;
  bool is_planning_ = true;
  bool is_validating_ = false;
  TimePoint last_report_at_{};
  std::uint64_t commits_ = 0;
  std::uint64_t acknowledged_ = 0;
  std::optional<std::uint32_t> first_diverged_;
  std::vector<ml::FitSpec> likely_fits_;  // Of the current stage, until its forecast.
  std::optional<Blob> evaluation_;        // The latest ModelEvaluation, if there was one.

  // These containers, the entries and the outputs are indexed by fit.
  std::vector<ml::FitSpec> specs_;                        // Up to the end of the current stage.
  std::map<std::uint32_t, std::vector<Blob>> suspended_;  // The checkpoints of an earlier run.
  std::map<std::uint32_t, CommitThrottle> running_;
  std::map<std::uint32_t, SavedFit> finished_;
  std::vector<Blob> accepted_;
};

}  // namespace

std::unique_ptr<Kind> make_ensemble_kind(const Definition& definition,
                                         const DurableState& state,
                                         const KindServices& services) {
  return std::make_unique<EnsembleKind>(definition, state, services);
}

}  // namespace gradmill::job
