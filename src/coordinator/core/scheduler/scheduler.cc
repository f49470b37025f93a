#include "coordinator/core/scheduler/scheduler.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "coordinator/core/planted.h"

namespace gradmill::coordinator {
namespace {

// Longer waits are not told from this one, and times stay far from overflow.
constexpr std::chrono::hours kCapacityTimeoutMax{24 * 3650};
// A policy may hold a task for a busy node; it is asked again after this, since views age.
constexpr std::chrono::milliseconds kHoldMax{250};

std::string seconds_in_words(Duration duration) {
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
  return ms % 1000 == 0 ? std::to_string(ms / 1000) + " s" : std::to_string(ms) + " ms";
}

}  // namespace

Scheduler::Scheduler(const SchedulerOptions& options, std::unique_ptr<Policy> policy)
    : options_(options),
      nodes_(options.detection),
      turns_(options_, jobs_),
      slots_(options.scheduling, nodes_, jobs_),
      placement_(std::move(policy), options.seed, options.capacity_timeout, nodes_, jobs_, slots_),
      life_(options_, jobs_, nodes_, slots_, placement_, turns_) {
  options_.capacity_timeout = std::min<Duration>(options_.capacity_timeout, kCapacityTimeoutMax);
}

Actions Scheduler::set_scheduling(SchedulingMode mode, TimePoint now) {
  Actions actions;
  if (mode != slots_.job_nodes().mode()) {
    slots_.set_mode(mode);
    if (!planted("mode-not-durable")) {
      life_.save(SchedulingSet{mode}, actions);
    }
    for (NodeId node = 0; node < nodes_.size(); ++node) {
      placement_.reclaim_queue(node);
    }
    Note note;
    note.event.event = "scheduling_changed";
    note.event.message = "scheduling mode is " + std::string(name_of(mode));
    actions.emplace_back(std::move(note));
  }
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::tick(TimePoint now) {
  Actions actions;
  life_.forget_old_jobs(now, actions);
  dispatch(now, actions);
  return actions;
}

std::optional<TimePoint> Scheduler::wakeup(TimePoint now) const {
  std::optional<TimePoint> earliest;
  const auto consider = [&](std::optional<TimePoint> time) {
    if (time && *time > now) {
      earliest = earliest ? std::min(*earliest, *time) : *time;
    }
  };
  consider(nodes_.next_judgement());
  const bool may_move_queued =
      nodes_.has_free_slot() &&
      std::any_of(jobs_.running().begin(), jobs_.running().end(), [](const auto& one) {
        return one.second->round && one.second->round->queued() > 0;
      });
  for (const auto& [number, job] : jobs_.running()) {
    if (job->round && !job->round->complete()) {
      consider(wakeup(*job, now));
      if (may_move_queued) {
        consider(job->round->next_late_node(now));
        consider(nodes_.next_usable(now));
      }
    }
    if (!jobs_.line().empty()) {
      consider(job->started_at + options_.turn);
    }
  }
  return earliest;
}

std::optional<TimePoint> Scheduler::wakeup(const Job& job, TimePoint now) const {
  std::optional<TimePoint> earliest;
  const auto consider = [&](std::optional<TimePoint> time) {
    if (time && *time > now) {
      earliest = earliest ? std::min(*earliest, *time) : *time;
    }
  };
  const Round& round = *job.round;
  consider(job.work->next_step(job));
  if (!round.has_takers() && !job.crowded_out) {
    consider(round.idle_since() + options_.capacity_timeout);
  }
  for (const std::uint32_t shard : round.restricted()) {
    consider(round.task(shard).retry_at);
  }
  if (!round.pending().empty()) {
    consider(nodes_.next_usable(now));
  }
  consider(round.next_late());
  if (placement_.holds_back(job, now)) {
    consider(now + kHoldMax);
  }
  return earliest;
}

std::string Scheduler::why_waiting(const Job& job, TimePoint now) const {
  if (job.move && job.move->awaits_nodes) {
    return job.move->durable ? "is waiting for " + nodes_.nodes_not_acked(job.id)
                             : "is waiting for its state change to be saved";
  }
  if (job.unsaved_since && now - *job.unsaved_since > std::chrono::seconds(1)) {
    return "is waiting for its last round to be saved";
  }
  const bool waits = job.round && !job.round->complete() && job.round->offered() == 0;
  return waits && !slots_.is_crowded_out(job, now)
             ? "no node can accept a task: " + nodes_.in_words(job.tallies, job.round->too_small())
             : "";
}

void Scheduler::dispatch(TimePoint now, Actions& actions) {
  judge_silence(now, actions);
  const std::map<JobNumber, Job*> ran = jobs_.running();
  for (const auto& [number, job] : ran) {
    if (job->crowded_out && job->round) {
      job->round->excuse_idleness(now);
    }
    if (out_of_capacity(*job, now)) {
      life_.begin_move(
          *job,
          {JobState::kFailed,
           {"no_capacity",
            "no node accepted a task for " + seconds_in_words(options_.capacity_timeout) + ": " +
                nodes_.in_words(job->tallies, job->round->too_small())}},
          now,
          actions);
    }
    // A move waits for nodes, and jobs that do not run wait for none.
    life_.finish_move_if_settled(*job, now, actions);
  }
  life_.take_turns(now, actions);
  for (const auto& [number, job] : jobs_.running()) {
    job->work->go_on({*job, life_, now, actions});
  }
  placement_.place_tasks(now, actions);
}

void Scheduler::excuse_silence(Duration gap, TimePoint now) {
  nodes_.excuse_silence(gap, now);
  slots_.excuse_silence(gap, now);
  for (const auto& [number, job] : jobs_.running()) {
    if (job->round) {
      job->round->excuse_silence(gap, now);
    }
  }
}

bool Scheduler::out_of_capacity(const Job& job, TimePoint now) const {
  return job.round && !job.round->complete() && !job.round->has_takers() &&
         now - job.round->idle_since() >= options_.capacity_timeout;
}

void Scheduler::check_invariants() const {
  jobs_.check_invariants();
  for (const auto& [number, job] : jobs_.running()) {
    GRADMILL_CHECK(jobs_.running_of(job->priority.level) <= options_.running_jobs_max);
    job->work->check_invariants(*job);
    if (job->round) {
      job->round->check_invariants();
      job->round->check_invariants(job->id, job->number, nodes_);
    }
  }
  slots_.check_invariants();
  placement_.check_invariants();
  GRADMILL_CHECK(tickets().last_settled() <= tickets().last());
}

}  // namespace gradmill::coordinator
