#include "coordinator/core/scheduler/job_life.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/check.h"
#include "coordinator/core/job/job_note.h"
#include "coordinator/core/planted.h"

namespace gradmill::coordinator {
namespace {

// Whoever follows a job may take so long to hear of its end and to fetch its weights.
constexpr std::chrono::milliseconds kFollowersWait{60'000};

// What else is to be durable waits for these.
constexpr std::size_t kForgottenAtOnce = 8;

/// For the log of the process: that of the job goes with it.
Note note_of_lost_result(const std::string& job, const Retention& rule) {
  Note note;
  note.event.event = "result_removed";
  note.event.warning = true;
  note.event.message =
      "job " + job + " was deleted before its result was fetched: only " +
      std::to_string(rule.jobs) +
      " such jobs are retained; restart the coordinator with --keep-jobs N to retain more";
  return note;
}

Transition move_for(JobCommand command) {
  if (command == JobCommand::kCancel) {
    return {JobState::kCancelled, {"cancelled", "the job was cancelled"}, true};
  }
  return command == JobCommand::kPause ? Transition{JobState::kPaused, {}, true}
                                       : Transition{JobState::kPending, {}};
}

}  // namespace

void JobLife::start(Job& job, JobState state, TimePoint now) {
  jobs_.start(job, state);
  job.started_at = now;
  job.done_before = job.work->done();
  slots_.add(job);
}

void JobLife::take_turns(TimePoint now, Actions& actions) {
  while (Job* const job = turns_.next_to_yield(now)) {
    yield(*job, now, actions);
  }
  while (Job* const job = turns_.next_to_start()) {
    start(*job, JobState::kRunning, now);
    actions.emplace_back(SaveStart{job->id});
    actions.emplace_back(job_note(*job, "started", ""));
    end_if_over(*job, now, actions);
  }
}

void JobLife::take_back_success(Job& job, TimePoint now, Actions& actions) {
  job.move.reset();
  obey(job, *std::exchange(job.next_command, std::nullopt), now, actions);
}

void JobLife::yield(Job& job, TimePoint now, Actions& actions) {
  actions.emplace_back(
      job_note(job, "turn_over", "time slice expired; requeued behind the waiting jobs"));
  begin_move(job, {JobState::kPending, {}, true}, now, actions);
}

void JobLife::obey(Job& job, JobCommand command, TimePoint now, Actions& actions) {
  const bool is_paused = job.state == JobState::kPaused;
  job.cancel_asked |= command == JobCommand::kCancel;
  if (command == JobCommand::kCancel || is_paused == (command == JobCommand::kResume)) {
    begin_move(job, move_for(command), now, actions);
  }
}

void JobLife::end_if_over(Job& job, TimePoint now, Actions& actions) {
  job.work->end_if_over({job, *this, now, actions});
}

void JobLife::end_if_hopeless(Job& job, std::uint32_t shard, TimePoint now, Actions& actions) {
  if (!job.round) {
    return;
  }
  if (const std::optional<EndReason> end =
          job.round->hopeless(shard,
                              job.work->name_of(job, shard),
                              nodes_.hoped_for(options_.capacity_timeout, now),
                              nodes_)) {
    begin_move(job, {JobState::kFailed, *end}, now, actions);
  }
}

void JobLife::end_if_diverged(Job& job, std::uint32_t shard, TimePoint now, Actions& actions) {
  if (job.round && job.round->diverged(shard, nodes_)) {
    job.work->task_diverged({job, *this, now, actions}, shard);
  }
}

void JobLife::begin_move(Job& job, Transition move, TimePoint now, Actions& actions) {
  if (job.move) {
    return;  // What was decided first happens.
  }
  job.work->stop({job, *this, now, actions});
  drop_round(job, actions);
  job.work->rewind();
  if (!planted("offer-numbers-again")) {
    job.offers_before = job.last_offer;
  }
  move.ended_ms = has_ended(move.to) ? options_.wall_ms_at(now) : 0;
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

void JobLife::save_move(Job& job, TimePoint now, Actions& actions) {
  Transition& move = *job.move;
  move.recorded = true;
  StateChanged record{job.id, move.to, move.end, move.ended_ms, tallies(job)};
  record.place = move.place;
  tickets_.await({.ticket = save(std::move(record), actions), .job = job.id, .since = now});
}

void JobLife::redirect_move(Job& job, TimePoint now, Actions& actions) {
  if (!job.next_command || has_ended(job.move->to)) {
    return;
  }
  Transition next = move_for(*job.next_command);
  if (next.to != job.move->to) {
    next.awaits_nodes = true;
    job.move.reset();
    begin_move(job, std::move(next), now, actions);
  }
}

void JobLife::finish_move_if_settled(Job& job, TimePoint now, Actions& actions) {
  if (!job.move || !job.move->durable) {
    return;
  }
  if (job.move->awaits_nodes && nodes_.has_open_offers(job.id)) {
    redirect_move(job, now, actions);
    return;
  }
  const Transition move = *std::exchange(job.move, std::nullopt);
  const std::optional<JobCommand> next = std::exchange(job.next_command, std::nullopt);
  job.cancel_asked = false;
  slots_.remove(job);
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
      actions.emplace_back(JobPaused{job.id, job.number});
    }
    return;
  }
  job.ended_ms = move.ended_ms;
  job.end_shown_ms = options_.wall_ms_at(now);
  actions.emplace_back(ReleaseJob{job.id, job.specification, job.work->release(), job.number});
  if (!job.work->has_result()) {
    jobs_.spend(job);
  }
  forget_old_jobs(now, actions);
}

void JobLife::saved(std::uint64_t ticket, TimePoint now, Actions& actions) {
  for (const SaveTickets::Pending& pending : tickets_.settle(ticket)) {
    Job* const job = jobs_.find(pending.job);
    GRADMILL_CHECK(job != nullptr);
    ++job->version;
    // Before its end, with which it may be forgotten.
    job->unsaved_since = tickets_.waits_since(job->id);
    if (pending.is_progress) {
      job->work->saved({*job, *this, now, actions}, pending.ticket);
    } else {
      job->move->durable = true;
      finish_move_if_settled(*job, now, actions);
    }
  }
}

bool JobLife::is_forgettable(const Job& job) const {
  const bool is_owed = nodes_.has_open_offers(job.id) && !planted("owed-job-forgotten");
  return !is_owed && job.work->is_settled();
}

void JobLife::forget_old_jobs(TimePoint now, Actions& actions) {
  const std::int64_t now_ms = options_.wall_ms_at(now);
  const auto is_followed = [&](const std::string& id) {
    // One that ended in the future ended before a restart and before the clock was set back.
    const std::int64_t ended_ms = jobs_.find(id)->end_shown_ms;
    return ended_ms <= now_ms && now_ms - ended_ms < kFollowersWait.count();
  };
  // No result goes for the sake of a job that has just ended, which may soon be the one to go.
  const auto may_go = [&](const Job& job) {
    return is_forgettable(job) && !is_followed(job.id) &&
           (job.is_spent || !is_followed(jobs_.unspent_behind(options_.retention.jobs)));
  };
  for (const std::string& id : jobs_.first_to_go(options_.retention.jobs, kForgottenAtOnce)) {
    if (!may_go(*jobs_.find(id))) {
      return;
    }
    if (!jobs_.find(id)->is_spent) {
      actions.emplace_back(note_of_lost_result(id, options_.retention));
    }
    save(JobRemoved{id}, actions);
    jobs_.remove(id);
  }
}

std::uint64_t JobLife::save(Record record, Actions& actions) {
  const std::uint64_t ticket = tickets_.give();
  actions.emplace_back(Save{ticket, std::move(record)});
  if (planted("move-saved-before-rounds") && actions.size() >= 2) {
    if (Save* const before = std::get_if<Save>(&actions[actions.size() - 2])) {
      std::swap(before->record, std::get<Save>(actions.back()).record);
    }
  }
  return ticket;
}

std::uint64_t JobLife::save_progress(Job& job, Record record, TimePoint now, Actions& actions) {
  if (!job.unsaved_since) {
    job.unsaved_since = now;
  }
  const std::uint64_t ticket = save(std::move(record), actions);
  tickets_.await({.ticket = ticket, .job = job.id, .is_progress = true, .since = now});
  return ticket;
}

void JobLife::end(Job& job, JobState state, const EndReason& why, TimePoint now, Actions& actions) {
  begin_move(job, {state, why}, now, actions);
}

bool JobLife::is_held_back(const Job& job, TimePoint now) const {
  return job.unsaved_since && now - *job.unsaved_since > options_.unsaved_max;
}

void JobLife::begin_round(Job& job, std::uint32_t number, std::size_t tasks, TimePoint now) {
  // What the numbers of its offers start behind: offers of earlier starts and rounds had others.
  const std::uint64_t of_earlier_starts = (options_.epoch - 1) << 20U;
  job.round.emplace(number, tasks, now, std::max(of_earlier_starts, job.offers_before));
  tasks_came(job, now);
}

void JobLife::drop_round(Job& job, Actions& actions) {
  if (job.round) {
    for (std::uint32_t shard = job.round->first(); shard < job.round->size(); ++shard) {
      for (const Round::Lease& lease : job.round->task(shard).leases) {
        actions.emplace_back(CancelTask{lease.node, job.round->id(job.id, shard, lease.offer)});
      }
    }
    nodes_.drop_queued(job.number);
  }
  job.work->round_dropped(job);
  job.round.reset();
}

void JobLife::skip_rest(Job& job, Actions& actions) {
  nodes_.drop_queued(job.number);
  for (const auto& [shard, lease] : job.round->skip_rest()) {
    actions.emplace_back(CancelTask{lease.node, job.round->id(job.id, shard, lease.offer)});
  }
}

std::map<std::string, NodeTally> JobLife::tallies(const Job& job) const {
  std::map<std::string, NodeTally> all = job.earlier_tallies;
  for (const auto& [node, tally] : job.tallies) {
    NodeTally& sum = all[nodes_.at(node).address.text()];
    sum.tasks += tally.tasks;
    sum.refused += tally.refused;
    sum.failed += tally.failed;
  }
  return all;
}

}  // namespace gradmill::coordinator
