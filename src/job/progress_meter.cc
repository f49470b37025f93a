#include "job/progress_meter.h"

#include <algorithm>
#include <utility>

namespace gradmill::job {
namespace {

/// A job's result remains to be assembled and stored when its kind has done all its work.
constexpr double kUnfinishedFractionMax = 0.999;
constexpr double kRoundingError = 1e-9;
/// Nothing is known about fitting until the embeddings exist, so their share is a typical value.
constexpr double kEmbeddingShare = 0.8;

JobProgress counted_stage(const char* stage,
                          const char* unit,
                          std::uint64_t done,
                          std::uint64_t total) {
  return {
      .stage = stage, .unit = total > 0 ? unit : "", .done = std::min(done, total), .total = total};
}

JobProgress stage_and_counts(const JobSpecification& job,
                             const Summary& summary,
                             const Progress& work) {
  if (job.prediction() != nullptr) {
    return counted_stage(
        "predicting", "rows", std::max(summary.rows_done, work.rows_done), summary.rows);
  }
  if (job.rounds() != nullptr) {
    return counted_stage("fitting", "rounds", summary.round, summary.rounds);
  }
  if (job.source() == nullptr) {
    return {.stage = "fitting"};  // The number of fits is only a bound.
  }
  if (summary.items + summary.rows == 0) {
    return counted_stage("reading", "tasks", work.tasks_done, work.tasks);
  }
  return summary.items_done < summary.items
             ? counted_stage("embedding", "embeddings", summary.items_done, summary.items)
             : counted_stage("encoding", "images", summary.rows_done, summary.rows);
}

}  // namespace

void ProgressMeter::Window::add(Advance advance) {
  last = advance;
  if (!next_first ||
      last.at - next_first->at >= std::max<Duration>(kWindowMin, next_first->at - opened_at)) {
    first = std::exchange(next_first, last);
  }
}

bool ProgressMeter::Window::is_stale(TimePoint now) const {
  return first && now - last.at > 2 * (last.at - first->at);
}

void ProgressMeter::start(const Definition& definition, const Summary& summary, TimePoint now) {
  run_ = RunState{.now = now, .worked_at = now, .window = {now}};
  if (definition.specification->source() != nullptr) {
    run_->to = definition.specification->runs_backbone() ? kEmbeddingShare : 0;
  } else if (summary.items > 0) {
    run_->from = kEmbeddingShare;
  }
  run_->work.fraction = 1;  // The work of earlier runs is no advance.
}

void ProgressMeter::update(const Progress& work, bool is_waiting, TimePoint now) {
  RunState& run = run_.value();
  if (!std::exchange(run.is_waiting, is_waiting)) {
    run.worked_at = now;
  }
  if (!work.is_steady || !run.work.is_steady || now - run.worked_at > kWaitMax ||
      run.window.is_stale(now)) {
    run.window = {now};
  } else if (work.fraction > run.work.fraction) {
    run.window.add({now, work.fraction});
  }
  run.now = now;
  run.work = work;
  fraction_ = std::max(fraction_, run.from + (run.to - run.from) * work.fraction);
}

JobProgress ProgressMeter::read(const Definition& definition,
                                const Summary& summary,
                                bool has_succeeded) const {
  const JobSpecification& job = *definition.specification;
  JobProgress progress = stage_and_counts(job, summary, run_ ? run_->work : Progress());
  // The jobs of version 0.3 have stored only their counts.
  const double counted = job.source() == nullptr ? fraction_of(progress.done, progress.total) : 0;
  progress.fraction = has_succeeded ? 1
                                    : std::min(kUnfinishedFractionMax,
                                               std::max({fraction_, summary.progress, counted}));
  if (has_succeeded || !run_ || !run_->window.first || run_->to == 0 ||
      run_->work.fraction > 1 - kRoundingError) {
    return progress;
  }
  const Advance& first = *run_->window.first;
  const Advance& last = run_->window.last;
  const double rate = (last.fraction - first.fraction) / to_seconds(last.at - first.at);
  if (rate > 0) {
    // The job may be anywhere between two advances, but an overdue one does not bring the end
    // closer.
    const double seconds = (1 - last.fraction) / rate;
    progress.seconds_left = std::max(seconds / 2, seconds - to_seconds(run_->now - last.at));
    if (progress.total > 0) {
      progress.rate = rate * static_cast<double>(progress.total);
    }
  }
  return progress;
}

}  // namespace gradmill::job
