// A job from its submission, or its restoration, to its end.
#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "base/check.h"
#include "coordinator/core/job/job_note.h"
#include "coordinator/core/planted.h"
#include "coordinator/core/scheduler/scheduler.h"

namespace gradmill::coordinator {
namespace {

// Whoever follows a job may take so long to hear of its end and to fetch its weights.
constexpr std::chrono::milliseconds kFollowersWait{60'000};

// What else is to be durable waits for these.
constexpr int kForgottenAtOnce = 8;

std::set<std::string> with_taken_results(const std::vector<StoredJob>& jobs) {
  std::set<std::string> ids;
  for (const StoredJob& job : jobs) {
    if (job.result_taken) {
      ids.insert(job.job);
    }
  }
  return ids;
}

/// Whether the job, which has ended, leaves anything that somebody is likely to fetch.
bool has_result(const Job& job) {
  return job.state != JobState::kCancelled && job.work->has_result();
}

}  // namespace

std::int64_t Scheduler::wall_ms(TimePoint now) const {
  using std::chrono::milliseconds;
  return options_.wall_ms +
         std::chrono::duration_cast<milliseconds>(now.time_since_epoch()).count();
}

Job Scheduler::job_from(StoredJob stored) {
  Job job;
  job.id = std::move(stored.job);
  job.priority = stored.priority;
  job.specification = stored.specification;
  job.digest = job_digest(*job.specification);
  job.submitted_ms = stored.submitted_ms;
  job.model = std::move(stored.model);
  job.ended_ms = stored.ended_ms;
  job.earlier_tallies = std::move(stored.tallies);
  job.end = std::move(stored.end);
  job.state = stored.state;
  job.has_data = stored.has_data;
  job.place = stored.place;
  job.work = work_of(stored);
  job.shard_rows = std::move(stored.shard_rows);
  return job;
}

Actions Scheduler::restore(std::vector<StoredJob> jobs,
                           const std::vector<StoredNode>& nodes,
                           TimePoint now) {
  Actions actions;
  for (const StoredNode& node : nodes) {
    if (!nodes_.find(node.address)) {
      actions.emplace_back(WatchNode{nodes_.add(node.address, node.source, now), node.address});
    }
    const NodeId id = *nodes_.find(node.address);
    if (node.taken_out) {
      nodes_.remove(id, node.incarnation, now);
    } else if (node.source == NodeSource::kAdded) {
      nodes_.want(id, now);
    }
  }
  const std::set<std::string> taken = with_taken_results(jobs);
  for (StoredJob& stored : jobs) {
    Job job = job_from(std::move(stored));
    if (planted("restore-forgets-line")) {
      job.place = jobs_.new_place();
    }
    if (planted("restore-forgets-pause") && job.state == JobState::kPaused) {
      job.state = JobState::kPending;
    }
    jobs_.add(std::move(job));
  }
  jobs_.sort_ended();
  for (const std::string& id : jobs_.ended()) {
    if (Job& job = *jobs_.find(id); taken.contains(id) || !has_result(job)) {
      jobs_.spend(job);
    }
  }
  const std::deque<Job*> line = jobs_.line();
  for (Job* const job : line) {
    if (job->place > 0 || jobs_.running_of(job->priority.level) == options_.running_jobs_max) {
      continue;  // It did not run, or fewer may than before.
    }
    start(*job, JobState::kRecovering, now);
    actions.emplace_back(
        job_note(*job, "recovering", "goes on after " + job->work->done_in_words()));
    end_if_over(*job, now, actions);
  }
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::submit(JobSubmission submission, TimePoint now) {
  const std::vector<std::uint64_t>& rows = submission.shard_rows;
  GRADMILL_CHECK(!rows.empty() && rows.size() == submission.specification->shards.size());
  GRADMILL_CHECK(std::find(rows.begin(), rows.end(), 0U) == rows.end());
  Actions actions;
  StoredJob begun;
  begun.job = std::move(submission.id);
  begun.specification = std::move(submission.specification);
  begun.shard_rows = std::move(submission.shard_rows);
  begun.submitted_ms = wall_ms(now);
  begun.priority = submission.priority;
  begun.model = std::move(submission.model);
  begun.place = jobs_.new_place();
  begun.checkpoint.weights = submission.weights;
  begun.checkpoint.server = std::make_shared<const ml::ServerState>();
  Job job = job_from(std::move(begun));
  save(JobAdded{job.id,
                job.specification,
                job.shard_rows,
                std::move(submission.weights),
                std::move(submission.blobs),
                job.submitted_ms,
                job.priority,
                job.model,
                job.place},
       actions);
  newcomer_came(job);
  actions.emplace_back(job_note(job, "submitted", job.work->in_words()));
  jobs_.add(std::move(job));
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::end(const std::string& id, JobState state, const EndReason& why, TimePoint now) {
  GRADMILL_CHECK(has_ended(state));
  Actions actions;
  Job* const job = jobs_.find(id);
  if (job != nullptr && !has_ended(job->state)) {
    begin_move(*job, {state, why}, now, actions);
  }
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::control(const std::string& id, JobCommand command, TimePoint now) {
  Actions actions;
  Job* const job = jobs_.find(id);
  if (job != nullptr && !has_ended(job->state)) {
    job->cancel_asked |= command == JobCommand::kCancel;
    if (!job->move) {
      obey(*job, command, now, actions);
    } else if (!planted("command-lost")) {
      job->next_command = job->cancel_asked ? JobCommand::kCancel : command;
      ++job->version;
    }
  }
  dispatch(now, actions);
  return actions;
}

void Scheduler::obey(Job& job, JobCommand command, TimePoint now, Actions& actions) {
  const bool is_paused = job.state == JobState::kPaused;
  if (command == JobCommand::kCancel) {
    job.cancel_asked = true;
    begin_move(
        job, {JobState::kCancelled, {"cancelled", "the job was cancelled"}, true}, now, actions);
  } else if (command == JobCommand::kPause && !is_paused) {
    begin_move(job, {JobState::kPaused, {}, true}, now, actions);
  } else if (command == JobCommand::kResume && is_paused) {
    begin_move(job, {JobState::kPending, {}}, now, actions);
  }
}

void Scheduler::data_left(const std::string& id) {
  Job& job = *jobs_.find(id);
  GRADMILL_CHECK(job.state == JobState::kPending);
  job.has_data = false;
}

Actions Scheduler::data_came(const std::string& id, TimePoint now) {
  Actions actions;
  Job& job = *jobs_.find(id);
  if (job.state == JobState::kPaused) {
    newcomer_came(job);
  }
  job.has_data = true;
  job.lacks_room = job.gets_next_room = false;
  if (jobs_.running(id) != nullptr && !job.move) {
    end_if_over(job, now, actions);
  }
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::remove(const std::string& id, TimePoint now) {
  Actions actions;
  const Job* const job = jobs_.find(id);
  if (job != nullptr && has_ended(job->state) && is_forgettable(*job)) {
    jobs_.remove(id);
  }
  dispatch(now, actions);
  return actions;
}

bool Scheduler::result_taken(const std::string& id) {
  Job* const job = jobs_.find(id);
  const bool is_news = job != nullptr && has_ended(job->state) && !job->is_spent;
  if (is_news) {
    jobs_.spend(*job);
  }
  return is_news;
}

void Scheduler::start(Job& job, JobState state, TimePoint now) {
  jobs_.start(job, state);
  job.lacks_room = job.gets_next_room = false;
  job.started_at = now;
  job.done_before = job.work->done();
  shares_.add(job.number, job.work->kind(), job.priority);
}

void Scheduler::start_waiting(TimePoint now, Actions& actions) {
  for (;;) {
    Job* const job = jobs_.next_to_start(options_.running_jobs_max);
    if (job == nullptr || first_to_get_room(*job) != nullptr || is_behind_newcomer(*job, now)) {
      return;
    }
    start(*job, JobState::kRunning, now);
    actions.emplace_back(SaveStart{job->id});
    actions.emplace_back(job_note(*job, "started", ""));
    end_if_over(*job, now, actions);
  }
}

void Scheduler::end_if_over(Job& job, TimePoint now, Actions& actions) {
  if (job.has_data || !job.registers_model()) {
    job.work->end_if_over({job, *this, now, actions});
  }
}

void Scheduler::begin_move(Job& job, Transition move, TimePoint now, Actions& actions) {
  if (job.move) {
    return;  // What was decided first happens.
  }
  job.work->stop({job, *this, now, actions});
  drop_round(job, actions);
  job.work->rewind();
  if (!planted("offer-numbers-again")) {
    job.offers_before = job.last_offer;
  }
  move.ended_ms = has_ended(move.to) ? wall_ms(now) : 0;
  const bool has_place = move.to == JobState::kPending && !planted("turn-keeps-place");
  move.place = has_place ? jobs_.new_place() : 0;
  job.move = std::move(move);
  ++job.version;
  if (job.move->to == JobState::kSucceeded && job.registers_model()) {
    actions.emplace_back(MakeVersion{job.id});
  } else {
    save_move(job, now, actions);
  }
}

Actions Scheduler::version_made(const std::string& id, TimePoint now) {
  Actions actions;
  Job* const job = jobs_.find(id);
  GRADMILL_CHECK(job != nullptr && job->move && !job->move->recorded);
  save_move(*job, now, actions);
  dispatch(now, actions);
  return actions;
}

void Scheduler::save_move(Job& job, TimePoint now, Actions& actions) {
  Transition& move = *job.move;
  move.recorded = true;
  StateChanged record{job.id, move.to, move.end, move.ended_ms, tallies(job)};
  record.place = move.place;
  tickets_.await({.ticket = save(std::move(record), actions), .job = job.id, .since = now});
}

void Scheduler::finish_move_if_settled(Job& job, TimePoint now, Actions& actions) {
  if (!job.move || !job.move->durable ||
      (job.move->awaits_nodes && nodes_.has_open_offers(job.id))) {
    return;
  }
  const Transition move = *std::exchange(job.move, std::nullopt);
  const std::optional<JobCommand> next = std::exchange(job.next_command, std::nullopt);
  job.cancel_asked = false;
  if (shares_.knows(job.number)) {
    shares_.remove(job.number);
  }
  job.place = move.place;
  jobs_.move(job, move.to);
  job.end = move.end;
  Note note = job_note(job, std::string(name_of(move.to)), move.end.message);
  note.event.reason = move.end.reason;
  note.event.warning = move.to == JobState::kFailed;
  actions.emplace_back(std::move(note));
  if (!has_ended(move.to)) {
    if (next) {
      obey(job, *next, now, actions);
    }
    if (job.state == JobState::kPaused && !job.move) {
      actions.emplace_back(JobPaused{job.id, job.specification, job.number});
    }
    return;
  }
  job.ended_ms = move.ended_ms;
  actions.emplace_back(ReleaseJob{job.id, job.specification, job.work->release(), job.number});
  if (!has_result(job)) {
    jobs_.spend(job);
  }
  forget_old_jobs(now, actions);
}

bool Scheduler::is_forgettable(const Job& job) const {
  const bool is_owed = nodes_.has_open_offers(job.id) && !planted("owed-job-forgotten");
  return !is_owed && job.work->is_settled();
}

void Scheduler::forget_old_jobs(TimePoint now, Actions& actions) {
  const std::int64_t now_ms = wall_ms(now);
  const auto may_go = [&](const Job& job) {
    // One that ended in the future ended before a restart and before the clock was set back.
    const bool is_followed =
        job.ended_ms <= now_ms && now_ms - job.ended_ms < kFollowersWait.count();
    return is_forgettable(job) && !is_followed;
  };
  for (int n = 0; n < kForgottenAtOnce && jobs_.ended().size() > options_.retention.jobs &&
                  may_go(*jobs_.find(jobs_.first_to_go()));
       ++n) {
    const std::string id = jobs_.first_to_go();
    save(JobRemoved{id}, actions);
    jobs_.remove(id);
  }
}

}  // namespace gradmill::coordinator
