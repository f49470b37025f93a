#include "client/commands/local_job.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "client/report/progress.h"
#include "wire/diagnostic_convert.h"
#include "wire/leaderboard_convert.h"
#include "wire/status_convert.h"
#include "wire/task_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

// An epoch on a small table takes less time than a write to the terminal.
constexpr std::chrono::milliseconds kRedrawInterval{100};

void record_summary(wire::JobStatus& status, const job::Summary& summary) {
  status.kind = summary.kind;
  status.items = static_cast<std::int64_t>(summary.items);
  status.items_done = static_cast<std::int64_t>(summary.items_done);
  status.rounds = static_cast<std::int32_t>(summary.rounds);
  if (summary.seconds_per_epoch) {
    status.__set_seconds_per_epoch(*summary.seconds_per_epoch);
  }
  if (summary.best_round > 0) {
    status.__set_best_round(static_cast<std::int32_t>(summary.best_round));
  }
}

void record_round(FollowedJob& job, const job::RoundReport& round) {
  wire::RoundReport& report = job.rounds.emplace_back();
  job.status.round = report.round = static_cast<std::int32_t>(round.round);
  report.seconds = round.seconds;
  const job::TaskReport& task = round.tasks.front();
  report.tasks.emplace_back().candidate = static_cast<std::int32_t>(task.candidate.value_or(0)) + 1;
  for (const ml::EpochMetrics& point : task.curve) {
    report.tasks.back().curve.push_back(wire::to_wire(point));
  }
  wire::set_training_log(report.tasks.back(), task.log);
  if (round.validation_error) {
    report.__set_validation_error(*round.validation_error);
  }
  if (round.score) {
    report.__set_score(*round.score);
  }
  std::erase_if(job.status.fits, [&](const auto& fit) { return fit.fit <= report.round; });
}

/// Updates or inserts the fit with the zero-based `index`, keeping `fits` in order.
void record_fit(std::vector<wire::FitStatus>& fits,
                std::uint32_t index,
                const ml::FitProgress& progress) {
  const auto number = static_cast<std::int32_t>(index) + 1;
  auto fit = std::find_if(
      fits.begin(), fits.end(), [&](const auto& record) { return record.fit >= number; });
  if (fit == fits.end() || fit->fit != number) {
    fit = fits.emplace(fit);
    fit->fit = number;
  }
  fit->fraction = progress.fraction;
  wire::set_training_log(*fit, progress.log);
  while (fit->curve.size() < progress.curve.size()) {
    fit->curve.push_back(wire::to_wire(progress.curve[fit->curve.size()]));
  }
}

void record_result(wire::JobStatus& status, const job::AssembledModel& result) {
  status.state = wire::JobState::SUCCEEDED;
  status.reason = "succeeded";
  status.fits.clear();
  status.__set_parameters_sha256(wire::to_wire(formats::parameters_digest(result.file)));
  status.parameters_bytes = static_cast<std::int64_t>(formats::parameters_size(result.file));
  status.metrics = result.metrics;
  wire::set_leaderboard(status, decode_leaderboard(result.leaderboard));
  wire::set_quality_warning(status, result.quality_warning);
}

}  // namespace

formats::ModelFile run_local_job(pipeline::TrainingJob job,
                                 pipeline::LocalOptions options,
                                 FollowedJob& followed,
                                 const Console& console) {
  followed.status.state = wire::JobState::RUNNING;
  followed.status.job_digest = wire::to_wire(job_digest(job.specification));
  Progress progress(console.err, console.columns);
  TimePoint next_redraw;
  const auto show = [&] {
    progress.show(followed);
    next_redraw = TimePoint::clock::now() + kRedrawInterval;
  };
  options.on_planned = [&, then = options.on_planned](const auto& specification,
                                                      const auto& schema) {
    followed.status.metric_name = metric_name(specification);
    progress.finish();
    then(specification, schema);
  };
  options.on_commit = [&](const job::Commit& commit) {
    record_summary(followed.status, commit.summary);
    if (commit.report) {
      record_round(followed, *commit.report);
    }
    next_redraw = {};
  };
  options.on_fit_progress = [&](std::uint32_t index, const ml::FitProgress& fit) {
    record_fit(followed.status.fits, index, fit);
  };
  options.on_progress = [&](const JobProgress& latest) {
    wire::set_progress(followed.status, latest);
    if (TimePoint::clock::now() >= next_redraw) {
      show();
    }
  };
  try {
    const TimePoint start = TimePoint::clock::now();
    job::AssembledModel result = pipeline::train_locally(std::move(job), options);
    record_result(followed.status, result);
    followed.status.__set_seconds(to_seconds(TimePoint::clock::now() - start));
    show();
    progress.finish();
    return std::move(result.file);
  } catch (const Error&) {
    progress.finish();  // Start the error message on a new line.
    throw;
  }
}

}  // namespace gradmill::client
