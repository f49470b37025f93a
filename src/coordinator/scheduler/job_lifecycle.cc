#include "coordinator/scheduler/job_lifecycle.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/number_text.h"
#include "coordinator/scheduler/attempts.h"
#include "job/planted.h"

namespace gradmill::coordinator::sched {
namespace {

/// How long an ended job is kept in any case, so that its followers can fetch the result.
constexpr std::int64_t kFollowerGraceMs = 60'000;
/// Removals delay the commits of running jobs, so they are spread out.
constexpr std::size_t kRemovalsAtOnce = 8;

/// Returns a number above the attempt ids and revisions of all earlier epochs.
std::uint64_t epoch_base(const ClusterState& state) { return (state.options.epoch - 1) << 32U; }

JobEntry& add_job(ClusterState& state, StoredJob stored) {
  JobEntry& job = state.jobs.add(std::move(stored));
  job.revision += epoch_base(state);
  job.highest_attempt = planted("attempt-id-ignores-epoch") ? 0 : epoch_base(state);
  job.latest_summary = job.durable.summary;
  job.end_visible_ms = job.ended_ms;
  return job;
}

/// Returns whether a live node passes the job's filter and has its runtime.
bool has_live_node(const ClusterState& state, const JobEntry& job) {
  return state.live_slots > 0 &&
         std::ranges::any_of(state.nodes.current(), [&](const TrackedNode* node) {
           return node->state == NodeState::kAlive && !job.lacks_runtime(*node) &&
                  allows_node(job.options.nodes, node->hello.name, node->address);
         });
}

/// Admits the next queued job, if there is capacity, and returns it.
JobEntry* admit_next(ClusterState& state, JobState as) {
  JobEntry* const job = state.jobs.next_to_admit(state.options.running_jobs_max,
                                                 std::bind_front(has_live_node, std::cref(state)));
  if (job != nullptr) {
    state.jobs.set_state(*job, as);
    state.unsettled.emplace(job->number, job);
  }
  return job;
}

void start_run(ClusterState& state, JobEntry& job) {
  std::unique_ptr<job::Kind> kind;
  try {
    kind = state.make_kind(job.definition, job.durable);
  } catch (const std::exception& error) {
    fail_job(state, job, {"internal", fmt::format("cannot start the job: {}", error.what())});
    return;
  }
  Run& run = state.runs[job.number];
  run.id = ++state.last_run;
  run.job = &job;
  run.kind = std::move(kind);
  run.attempt_base = job.highest_attempt;
  job.meter.start(job.definition, job.durable.summary, state.now);
  const JobPriority priority{planted("priority-ignored") ? 0 : job.options.priority.level,
                             planted("weight-ignored") ? 1 : job.options.priority.weight};
  run.share = {job.number, priority, run.kind->share_unit()};
  state.shares.add(run.share);
  state.filters_expire_at = state.now;
  deliver(state, run, job::Started{std::exchange(job.follows_restart, false)});
}

void stop_run(ClusterState& state, Run& run) {
  while (!run.tasks.in_flight().empty()) {
    cancel_attempts(state, run, *run.tasks.in_flight().begin()->second);
  }
  state.outbox.send(StopComputations{run.id});
  run.job->meter.stop();
  state.shares.remove(run.share);
  state.filters_expire_at = state.now;
  state.runs.erase(run.job->number);
}

/// Returns the tallies to store with `round`. Later rounds are left out, because a restart would
/// count them again. Fits and batches all belong to round 1, and are stored as they finish.
NodeTallies commit_tallies(Run& run, std::uint32_t round) {
  auto& results = run.uncommitted_results;
  results.erase(results.begin(), results.upper_bound(std::max(round, 1U)));
  NodeTallies tallies = run.job->tallies;
  for (const auto& [later_round, by_node] : results) {
    for (const auto& [node, count] : by_node) {
      tallies[node].tasks -= count;
    }
  }
  return tallies;
}

void save_commit(ClusterState& state, JobEntry& job, job::Commit commit) {
  Run* const run = state.run_of(job);
  NodeTallies tallies = run != nullptr ? commit_tallies(*run, commit.summary.round) : job.tallies;
  commit.summary.progress = job.meter.read(job.definition, job.latest_summary).fraction;
  job.latest_summary = commit.summary;
  job.last_ticket = state.outbox.save(JobCommitted{job.id, commit, std::move(tallies)});
  ++job.unsaved_commits;
  state.unsaved.push_back({job.last_ticket, &job, std::move(commit), state.now});
}

/// Keeps the furthest progress, because a copy or a retry starts from an earlier checkpoint.
void update_fit(job::FitUpdate& known, job::FitUpdate update) {
  known.task = update.task;
  if (std::pair(update.progress.fraction, update.progress.curve.size()) >=
      std::pair(known.progress.fraction, known.progress.curve.size())) {
    known.progress = std::move(update.progress);
  }
}

void publish_round(ClusterState& state, JobEntry& job, RoundReport report) {
  for (const TaskReport& task : std::exchange(report.tasks, {})) {
    job.fits.erase(task.shard);
  }
  JobEvent event{.event = "round_finished", .round = report.round};
  if (report.validation_error) {
    event.message = "validation error " + number_text(*report.validation_error);
  }
  state.outbox.log(job.id, std::move(event));
  job.rounds.push_back(std::move(report));
}

void save_transition(ClusterState& state, JobEntry& job) {
  Transition& transition = *job.transition;
  job.last_ticket = state.outbox.save(
      StateChanged{job.id, transition.to, transition.end, transition.ended_ms, job.tallies});
  transition.ticket = job.last_ticket;
}

/// Stops the job's run and supersedes any earlier transition.
void begin_transition(ClusterState& state, JobEntry& job, JobState to, const EndReason& why) {
  job.transition = Transition{to, why, has_ended(to) ? state.wall_ms(state.now) : 0};
  job.transition->end.resumable = to == JobState::kFailed && !why.is_deterministic();
  job.changing_state = true;
  job.follows_restart = false;
  job.command.reset();
  ++job.revision;
  state.unsettled.emplace(job.number, &job);
  if (Run* const run = state.run_of(job)) {
    stop_run(state, *run);
  }
  if (has_ended(to)) {
    job.locality = {};
  }
  if (to != JobState::kSucceeded) {  // A success is saved after Finalize.
    save_transition(state, job);
  }
}

void complete_transition(ClusterState& state, JobEntry& job) {
  const Transition transition = *std::exchange(job.transition, std::nullopt);
  state.unsettled.erase(job.number);
  job.changing_state = false;
  job.command.reset();
  job.end = transition.end;
  job.ended_ms = transition.ended_ms;
  state.jobs.set_state(job, transition.to);
  state.outbox.log(job.id,
                   {.warning = job.state == JobState::kFailed,
                    .event = std::string(name_of(job.state)),
                    .reason = job.end.reason,
                    .message = job.end.public_message()});
  if (has_ended(job.state)) {
    job.end_visible_ms = state.wall_ms(state.now);
    job.durable.entries.clear();
    job.fits.clear();
    state.outbox.send(JobEnded{job.id});
    remove_old_jobs(state);
  }
}

/// Takes the next step of an unsettled job whose commits are durable.
void settle(ClusterState& state, JobEntry& job) {
  if (!job.transition) {
    state.unsettled.erase(job.number);
    start_run(state, job);
  }
  if (!job.transition || job.unsaved_commits > 0) {
    return;
  }
  Transition& transition = *job.transition;
  if (!transition.ticket) {
    if (!std::exchange(transition.finalizing, true)) {
      state.outbox.send(Finalize{job.id});
    }
    return;
  }
  const bool is_durable =
      *transition.ticket <= state.saved_ticket || planted("visible-before-durable");
  const bool awaits_attempts =
      transition.to == JobState::kPaused || transition.to == JobState::kCancelled;
  if (is_durable && (!awaits_attempts || job.occupied_slots == 0)) {
    complete_transition(state, job);
  }
}

void settle_jobs(ClusterState& state) {
  for (auto next = state.unsettled.begin(); next != state.unsettled.end();) {
    if (JobEntry& job = *(next++)->second; job.unsaved_commits == 0) {
      settle(state, job);
    }
  }
}

void admit_jobs(ClusterState& state) {
  while (const JobEntry* const job = admit_next(state, JobState::kRunning)) {
    state.outbox.log(job->id, {.event = "started"});
    settle_jobs(state);
  }
}

/// Returns a run that waits for absent nodes while a queued job could use its place, or null.
Run* find_run_to_requeue(ClusterState& state) {
  const auto can_run = std::bind_front(has_live_node, std::cref(state));
  std::set<std::int32_t> searched;
  for (auto& [number, run] : state.runs) {
    const std::int32_t priority = run.job->options.priority.level;
    if (run.has_waited(state.now) && !can_run(*run.job) && searched.insert(priority).second &&
        state.jobs.first_queued(priority, can_run) != nullptr) {
      return &run;
    }
  }
  return nullptr;
}

}  // namespace

void restore_jobs(ClusterState& state, std::vector<StoredJob> jobs) {
  for (StoredJob& stored : jobs) {
    add_job(state, std::move(stored)).follows_restart = true;
  }
  while (const JobEntry* const job = admit_next(state, JobState::kRecovering)) {
    const job::Summary& summary = job->durable.summary;
    const std::string position = summary.rows > 0 ? fmt::format("row {}", summary.rows_done)
                                                  : fmt::format("round {}", summary.round);
    state.outbox.log(job->id, {.event = "recovering", .message = "resuming after " + position});
  }
}

void submit_job(ClusterState& state, JobAdded submission) {
  submission.submitted_ms = state.wall_ms(state.now);
  StoredJob stored{
      submission.job, submission.definition, submission.options, submission.submitted_ms};
  stored.digest = submission.digest;
  stored.is_named = submission.is_named;
  stored.durable.apply(submission.initial);
  JobEntry& job = add_job(state, std::move(stored));
  job.submit_ticket = job.last_ticket = state.outbox.save(std::move(submission));
  state.outbox.log(job.id, {.event = "submitted", .message = job.durable.summary.kind + " job"});
}

void control_job(ClusterState& state, JobEntry& job, JobCommand command) {
  // A success that is not being saved yet can be cancelled, because it may wait for disk space.
  const bool cancels_transition = command == JobCommand::kCancel && job.transition;
  if (job.is_end_decided() && (!cancels_transition || job.transition->ticket)) {
    if (cancels_transition && std::exchange(job.command, command) != command) {
      state.outbox.log(job.id,
                       {.event = kLateCancellation, .message = "the job is already ending"});
    } else if (command == JobCommand::kPause && job.transition && !job.command) {
      job.command = command;  // The caller waits for the end.
    }
    return;
  }
  const bool is_paused = (job.transition ? job.transition->to : job.state) == JobState::kPaused;
  if (command == JobCommand::kCancel) {
    begin_transition(state, job, JobState::kCancelled, {"cancelled", "the job was cancelled"});
  } else if (command == JobCommand::kPause && !is_paused) {
    begin_transition(state, job, JobState::kPaused, {});
  } else if (command == JobCommand::kResume && is_paused) {
    begin_transition(state, job, JobState::kPending, {});
  } else {
    return;
  }
  job.command = command;
}

void fail_job(ClusterState& state, JobEntry& job, const EndReason& why) {
  constexpr int kRepeatsMax = 3;
  Run* const run = state.run_of(job);
  // What was lost may be a payload that no commit refers to, which the next run computes again.
  if (why.reason == "data_lost" && run != nullptr && run->has_stored_payloads &&
      job.repeated_runs++ < kRepeatsMax) {
    state.outbox.log(job.id,
                     {.warning = true,
                      .event = "results_lost",
                      .message = "the store has lost data; continuing from the last commit"});
    state.unsettled.emplace(job.number, &job);
    stop_run(state, *run);
  } else if (!job.is_end_decided() || (job.transition && !job.transition->ticket)) {
    begin_transition(state, job, JobState::kFailed, why);
  }
}

void resume_failed_job(ClusterState& state, JobEntry& job, SavedWork work) {
  if (!job.stays_ended() || !job.end.resumable) {
    return;
  }
  job.durable.entries = std::move(work.entries);
  job.rounds = std::move(work.rounds);
  job.result_taken = false;  // That was a partial result.
  begin_transition(state, job, JobState::kPending, {});
  job.command = JobCommand::kResume;
}

void resize_batches(ClusterState& state, JobEntry& job, std::uint32_t rows) {
  if (Run* const run = state.run_of(job)) {
    deliver(state, *run, job::BatchSizeChanged{rows});
  } else if (!job.is_end_decided()) {
    job::Commit commit{job.latest_summary};
    commit.summary.batch_rows = rows;
    save_commit(state, job, std::move(commit));
  }
}

void job_finalized(ClusterState& state, JobEntry& job, std::optional<job::Commit> last) {
  if (job.transition && job.transition->finalizing && !job.transition->ticket) {
    if (last) {
      save_commit(state, job, *std::move(last));
    }
    save_transition(state, job);
  }
}

void records_saved(ClusterState& state, std::uint64_t ticket) {
  state.saved_ticket = std::max(state.saved_ticket, ticket);
  while (!state.unsaved.empty() && state.unsaved.front().ticket <= ticket) {
    UnsavedCommit saved = std::move(state.unsaved.front());
    state.unsaved.pop_front();
    JobEntry& job = *saved.job;
    --job.unsaved_commits;
    ++job.revision;
    job.durable.apply(saved.commit);
    if (saved.commit.successor) {
      job.definition = saved.commit.successor->definition;
      state.outbox.log(job.id, {.event = "planned", .message = job.durable.summary.kind + " job"});
    }
    if (saved.commit.report) {
      publish_round(state, job, std::move(*saved.commit.report));
    }
    // A run starts only when the job has no unsaved commits, so this commit is the run's own.
    if (Run* const run = state.run_of(job)) {
      deliver(state, *run, job::Committed{});
    }
  }
}

void deliver(ClusterState& state, Run& run, job::Event event) {
  job::Effects effects;
  run.kind->handle(std::move(event), state.now, effects);
  apply_effects(state, run, std::move(effects));
}

void apply_effects(ClusterState& state, Run& run, job::Effects effects) {
  JobEntry& job = *run.job;
  ++job.revision;
  for (const TaskKey key : effects.cancelled) {
    if (ScheduledTask* const task = run.tasks.find(key)) {
      cancel_attempts(state, run, *task);
      run.tasks.erase(*task);
    }
  }
  for (auto& [fit, update] : effects.fits) {
    update_fit(job.fits[fit], std::move(update));
  }
  for (job::Task& task : effects.tasks) {
    run.tasks.add(std::move(task), state.now);
  }
  for (job::Computation& computation : effects.computations) {
    state.outbox.send(Compute{run.id, std::move(computation), job.id});
  }
  measure_progress(state, run);
  for (job::Commit& commit : effects.commits) {
    const bool ends_run = commit.successor.has_value();
    save_commit(state, job, std::move(commit));
    if (ends_run) {  // The next run starts when the commit is durable.
      state.unsettled.emplace(job.number, &job);
      stop_run(state, run);
      return;
    }
  }
  run.timer = effects.timer.value_or(run.timer);
  state.wake_at(std::max(run.timer, state.now + Duration(1)));
  if (const std::optional<job::Outcome>& outcome = effects.outcome) {
    begin_transition(state,
                     job,
                     outcome->succeeded ? JobState::kSucceeded : JobState::kFailed,
                     {outcome->reason, outcome->message});
  }
}

void measure_progress(const ClusterState& state, const Run& run) {
  run.job->meter.update(
      run.kind->progress(), run.tasks.wants_slots() && run.tasks.attempts() == 0, state.now);
}

void advance_jobs(ClusterState& state) {
  state.for_each_run([&](Run& run) {
    if (state.is_due(run.timer)) {
      run.timer = kNever;
      deliver(state, run, job::TimerExpired{});
    }
  });
  settle_jobs(state);
  admit_jobs(state);
  while (Run* const run = find_run_to_requeue(state)) {
    JobEntry& job = *run->job;
    stop_run(state, *run);
    state.jobs.set_state(job, JobState::kPending);  // A running job is already stored as pending.
    state.outbox.log(job.id,
                     {.event = "requeued", .message = "a job that has nodes takes its place"});
    admit_jobs(state);
  }
}

bool is_permanent(const ClusterState& state, const JobEntry& job) {
  const SubmitOptions& options = job.options;
  return job.is_named || !options.run.tags.empty() || !options.run.note.empty() ||
         (state.options.has_version &&
          state.options.has_version(options.model, job.id, job.ended_ms));
}

bool awaits_fetching(const ClusterState& state, const JobEntry& job, TimePoint now) {
  return has_ended(job.state) && job.has_unfetched_result() &&
         state.wall_ms(now) - job.ended_ms < state.options.keep_unfetched.count();
}

void remove_old_jobs(ClusterState& state) {
  std::vector<const JobEntry*> jobs =
      state.jobs.surplus(state.options.retention.jobs, [&](const JobEntry& job) {
        return awaits_fetching(state, job, state.now) || is_permanent(state, job);
      });
  std::erase_if(jobs, [&](const JobEntry* job) {
    const std::int64_t age_ms = state.wall_ms(state.now) - job->end_visible_ms;
    // The age is negative if the system clock has been set back.
    return !job->is_removable() || (age_ms >= 0 && age_ms < kFollowerGraceMs);
  });
  jobs.resize(std::min(jobs.size(), kRemovalsAtOnce));
  for (const JobEntry* const job : jobs) {
    if (job->has_unfetched_result()) {
      const std::string message = fmt::format(
          "job {} was deleted, and its result was never fetched; to keep such results for longer, "
          "restart the coordinator with --keep-unfetched TIME",
          job->id);
      state.outbox.log("", {.warning = true, .event = "result_removed", .message = message});
    }
    state.outbox.save(JobRemoved{job->id});
    state.jobs.erase(*job);
  }
}

}  // namespace gradmill::coordinator::sched
