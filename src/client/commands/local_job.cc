#include "client/commands/local_job.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "client/report/progress.h"
#include "wire/diagnostic_convert.h"
#include "wire/task_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

// An epoch on a small table takes less time than a write to the terminal.
constexpr std::chrono::milliseconds kRedrawInterval{100};

wire::JobStatus initial_status(const JobSpecification& specification) {
  const TrainingPlan& plan = specification.training();
  wire::JobStatus status;
  status.kind = plan.rule.search > 0 ? "search" : plan.is_ensemble() ? "ensemble" : "training";
  status.state = wire::JobState::RUNNING;
  status.rounds = static_cast<std::int32_t>(plan.rounds);
  status.exact = true;
  status.job_digest = wire::to_wire(job_digest(specification));
  return status;
}

void record_round(FollowedJob& job, const engine::LocalRound& round) {
  wire::RoundReport& report = job.rounds.emplace_back();
  job.status.round = report.round = static_cast<std::int32_t>(round.round);
  report.seconds = round.seconds;
  report.tasks.emplace_back().loss = round.loss;
  if (job.is_ensemble()) {
    job.status.rounds = static_cast<std::int32_t>(round.rounds);
    report.tasks.back().__set_candidate(static_cast<std::int32_t>(round.candidate) + 1);
  }
  for (const ml::EpochMetrics& point : round.curve) {
    report.tasks.back().curve.push_back(wire::to_wire(point));
  }
  if (round.validation_error) {
    report.__set_validation_error(*round.validation_error);
  }
  job.status.__set_seconds(job.status.seconds + round.seconds);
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
  if (!progress.curve.empty()) {
    fit->curve = {wire::to_wire(progress.curve.back())};
  }
}

/// Returns the completed fraction of an ensemble's fits.
double ensemble_progress(const wire::JobStatus& status) {
  double done = status.round;
  for (const wire::FitStatus& fit : status.fits) {
    done += fit.fraction;
  }
  return done / status.rounds;
}

void record_result(wire::JobStatus& status,
                   const TrainingPlan& plan,
                   const engine::LocalResult& result) {
  status.state = wire::JobState::SUCCEEDED;
  status.reason = "succeeded";
  status.fits.clear();
  if (plan.takes_best_round()) {
    status.__set_best_round(static_cast<std::int32_t>(result.outcome.round));
  }
  status.__set_parameters_sha256(wire::to_wire(result.parameters));
  status.parameters_bytes = static_cast<std::int64_t>(result.weights.ref.bytes);
  status.metrics = result.outcome.metrics;
  wire::set_quality_warning(status, result.warning);
}

}  // namespace

engine::LocalResult run_local_job(engine::TrainingJob& job,
                                  int threads,
                                  FollowedJob& followed,
                                  const Console& console) {
  const TrainingPlan& plan = job.specification.training();
  followed.status = initial_status(job.specification);
  Progress progress(console.err, console.columns);
  TimePoint next_redraw;
  const auto show = [&] {
    if (plan.is_ensemble()) {
      followed.status.progress = ensemble_progress(followed.status);
    }
    progress.show(followed);
    next_redraw = TimePoint::clock::now() + kRedrawInterval;
  };
  const auto on_round = [&](const engine::LocalRound& round) {
    record_round(followed, round);
    show();
  };
  const auto on_fit = [&](std::uint32_t index, const ml::FitProgress& fit) {
    record_fit(followed.status.fits, index, fit);
    if (TimePoint::clock::now() >= next_redraw) {
      show();
    }
  };
  show();
  engine::LocalResult result =
      engine::train_locally({job.specification, std::exchange(job.blobs, {}), {}},
                            {threads, console.stop, on_round, on_fit});
  record_result(followed.status, plan, result);
  show();
  progress.finish();
  followed.status.progress = 1;
  return result;
}

}  // namespace gradmill::client
