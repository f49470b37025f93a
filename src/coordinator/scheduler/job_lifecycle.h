// Takes jobs from submission to removal: admits them, runs their kinds, and reveals each change
// once it is durable.
#pragma once

#include <cstdint>
#include <vector>

#include "coordinator/scheduler/state.h"

namespace gradmill::coordinator::sched {

// These implement the events of Scheduler. Any function here may destroy the job's run.
void restore_jobs(ClusterState& state, std::vector<StoredJob> jobs);
void submit_job(ClusterState& state, JobAdded submission);
void control_job(ClusterState& state, JobEntry& job, JobCommand command);
void fail_job(ClusterState& state, JobEntry& job, const EndReason& why);
void resume_failed_job(ClusterState& state, JobEntry& job, SavedWork work);
void resize_batches(ClusterState& state, JobEntry& job, std::uint32_t rows);
void job_finalized(ClusterState& state, JobEntry& job, std::optional<job::Commit> last);
void records_saved(ClusterState& state, std::uint64_t ticket);

/// Passes an event to the run's kind and applies the effects.
void deliver(ClusterState& state, Run& run, job::Event event);
void apply_effects(ClusterState& state, Run& run, job::Effects effects);

/// Updates the job's ProgressMeter with the state of its kind and its tasks.
void measure_progress(const ClusterState& state, const Run& run);

/// Fires the kinds' timers, completes transitions, admits queued jobs and starts their runs.
void advance_jobs(ClusterState& state);

/// Returns whether a job never expires, because it has a name, a tag, a note or a model version.
[[nodiscard]] bool is_permanent(const ClusterState& state, const JobEntry& job);

/// Returns whether an ended job is kept so that its result can be fetched.
[[nodiscard]] bool awaits_fetching(const ClusterState& state, const JobEntry& job, TimePoint now);

/// Removes a few of the ended jobs that exceed the retention limit.
void remove_old_jobs(ClusterState& state);

}  // namespace gradmill::coordinator::sched
