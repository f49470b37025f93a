#include "coordinator/scheduler/job_progress.h"

#include <algorithm>

namespace gradmill::coordinator::sched {

double fraction_done(const JobEntry& job) {
  const job::Summary& summary = job.durable.summary;
  if (job.state == JobState::kSucceeded) {
    return 1;  // Also after early stopping.
  }
  if (job.definition.specification->ensemble() != nullptr) {
    double done = summary.round;
    for (const auto& [key, fit] : job.fits) {
      done += fit.fraction;
    }
    return done / std::max(summary.rounds, 1U);
  }
  if (job.definition.specification->network() != nullptr && !job.fits.empty()) {
    return job.fits.begin()->second.fraction;
  }
  return summary.rows > 0
             ? static_cast<double>(summary.rows_done) / static_cast<double>(summary.rows)
             : static_cast<double>(summary.round) / std::max(summary.rounds, 1U);
}

void set_progress_baselines(ClusterState& state) {
  for (auto& [number, run] : state.runs) {
    if (!run.baseline_at && fraction_done(*run.job) > run.baseline_fraction) {
      run.baseline_fraction = fraction_done(*run.job);
      run.baseline_at = state.now;
    }
  }
}

std::optional<double> estimate_seconds_left(const Run& run, TimePoint now) {
  const double done = std::min(1.0, fraction_done(*run.job));
  if (!run.baseline_at || done <= run.baseline_fraction) {
    return std::nullopt;
  }
  return to_seconds(now - *run.baseline_at) * (1 - done) / (done - run.baseline_fraction);
}

}  // namespace gradmill::coordinator::sched
