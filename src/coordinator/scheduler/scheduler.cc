#include "coordinator/scheduler/scheduler.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/check.h"
#include "coordinator/scheduler/attempts.h"
#include "coordinator/scheduler/capacity.h"
#include "coordinator/scheduler/explanation.h"
#include "coordinator/scheduler/job_lifecycle.h"
#include "coordinator/scheduler/node_filters.h"
#include "coordinator/scheduler/outcomes.h"
#include "coordinator/scheduler/placement.h"
#include "coordinator/scheduler/preemption.h"
#include "coordinator/scheduler/state.h"

namespace gradmill::coordinator {

using sched::JobEntry;
using sched::TrackedNode;

struct Scheduler::State : sched::ClusterState {
  using ClusterState::ClusterState;

  /// Advances the time, applies an event and then the scheduling rules.
  template <class Event>
  Actions handle(TimePoint time, const Event& event) {
    charge_slot_time(*this, time - now);
    discount_waiting_time(*this, time - now);
    now = time;
    wakeup = sched::kNever;
    event();
    dispatch();
    return outbox.take();
  }

  template <class Event>
  Actions handle_job(const std::string& id, TimePoint time, const Event& event) {
    return handle(time, [&] {
      if (JobEntry* const job = jobs.find(id)) {
        event(*job);
      }
    });
  }

  template <class Event>
  Actions handle_run(RunId id, TimePoint time, const Event& event) {
    return handle(time, [&] {
      for_each_run([&](sched::Run& run) {
        if (run.id == id) {
          event(run);
        }
      });
    });
  }

  template <class Event>
  Actions handle_node(NodeId id, TimePoint time, const Event& event) {
    return handle(time, [&] {
      if (TrackedNode* const node = nodes.find(id)) {
        event(*node);
      }
    });
  }

  void dispatch() {
    check_nodes();
    update_eligible_nodes(*this);
    accept_unconfirmable_divergences(*this);
    accept_confirmed_worker_faults(*this);
    advance_jobs(*this);
    update_eligible_nodes(*this);  // Runs may have started or ended.
    expire_reservations(*this);
    place_tasks(*this);
    preempt_fits(*this);
    for_each_run([this](const sched::Run& run) { measure_progress(*this, run); });
    copy_stragglers(*this);
    enforce_capacity_timeout(*this);
    report_waiting_jobs(*this);
  }

  void check_nodes() {
    if (nodes.next_detection() <= now) {
      for (const NodeId failed : nodes.detect_failures(now)) {
        abandon_attempts(*this, nodes.at(failed), "node_failed");
      }
    }
    wake_at(nodes.next_detection());
    if (!runs.empty()) {
      for (const TrackedNode* const node : nodes.current()) {
        if (node->consecutive_faults > 0) {
          wake_at(node->open_until);
        }
      }
    }
  }

  void lose_process(TrackedNode& node, const std::string& why, bool foreign) {
    nodes.mark_gone(node, why, foreign);
    abandon_attempts(*this, node, "node_failed");
    resolve_crash_suspects(*this, node, node.state != NodeState::kLeft);
  }
};

Scheduler::Scheduler(const SchedulerOptions& options,
                     std::unique_ptr<Policy> policy,
                     KindFactory make_kind)
    : state_(std::make_unique<State>(options, std::move(policy), std::move(make_kind))) {}

Scheduler::~Scheduler() = default;

Actions Scheduler::restore(std::vector<StoredJob> jobs,
                           const std::vector<StoredNode>& nodes,
                           TimePoint now) {
  return state_->handle(now, [&] {
    for (const StoredNode& stored : nodes) {
      state_->nodes.restore(stored, now);
    }
    restore_jobs(*state_, std::move(jobs));
  });
}

Actions Scheduler::submit(JobAdded submission, TimePoint now) {
  return state_->handle(now, [&] { submit_job(*state_, std::move(submission)); });
}

Actions Scheduler::control(const std::string& id, JobCommand command, TimePoint now) {
  return state_->handle_job(id, now, [&](JobEntry& job) { control_job(*state_, job, command); });
}

Actions Scheduler::fail(const std::string& id, const EndReason& why, TimePoint now) {
  return state_->handle_job(id, now, [&](JobEntry& job) { fail_job(*state_, job, why); });
}

Actions Scheduler::resume_failed(const std::string& id, SavedWork work, TimePoint now) {
  return state_->handle_job(
      id, now, [&](JobEntry& job) { resume_failed_job(*state_, job, std::move(work)); });
}

void Scheduler::annotate(const JobAnnotated& record) {
  if (JobEntry* const job = state_->jobs.find(record.job)) {
    job->options.run = record.run;
    job->is_named = record.is_named;
    ++job->revision;
  }
}

bool Scheduler::release(const std::string& id) {
  JobEntry* const job = state_->jobs.find(id);
  if (job == nullptr || !job->stays_ended() || !job->end.resumable) {
    return false;
  }
  job->end.resumable = false;
  ++job->revision;
  return true;
}

Actions Scheduler::set_batch_rows(const std::string& id, std::uint32_t rows, TimePoint now) {
  return state_->handle_job(id, now, [&](JobEntry& job) { resize_batches(*state_, job, rows); });
}

Actions Scheduler::computed(RunId run, const job::Continuation& continuation, TimePoint now) {
  return state_->handle_run(run, now, [&](sched::Run& current) {
    job::Effects effects;
    continuation(now, effects);
    apply_effects(*state_, current, std::move(effects));
  });
}

Actions Scheduler::computation_failed(RunId run, const std::string& why, TimePoint now) {
  return state_->handle_run(
      run, now, [&](sched::Run& current) { fail_job(*state_, *current.job, {"internal", why}); });
}

Actions Scheduler::finalized(const std::string& id,
                             TimePoint now,
                             const std::optional<job::Commit>& last) {
  return state_->handle_job(id, now, [&](JobEntry& job) { job_finalized(*state_, job, last); });
}

void Scheduler::remove(const std::string& id) {
  if (const JobEntry* const job = state_->jobs.find(id); job != nullptr && job->is_removable()) {
    state_->jobs.erase(*job);
  }
}

bool Scheduler::result_taken(const std::string& id) {
  JobEntry* const job = state_->jobs.find(id);
  if (job == nullptr || !job->stays_ended() || !job->has_unfetched_result()) {
    return false;
  }
  job->result_taken = true;
  return true;
}

Actions Scheduler::add_node(const Address& address, NodeSource source, TimePoint now) {
  return state_->handle(now, [&] { state_->nodes.add(address, source, now); });
}

Actions Scheduler::announce_node(const Address& address,
                                 const std::string& incarnation,
                                 TimePoint now) {
  return state_->handle(now, [&] { state_->nodes.announce(address, incarnation, now); });
}

Actions Scheduler::remove_node(NodeId node, TimePoint now) {
  return state_->handle_node(
      node, now, [&](TrackedNode& tracked) { state_->nodes.remove(tracked, now); });
}

Actions Scheduler::heartbeat(NodeId node, const Heartbeat& beat, TimePoint now) {
  return state_->handle_node(node, now, [&](TrackedNode& tracked) {
    const bool restarted = tracked.hello.incarnation != beat.hello.incarnation;
    if (restarted) {
      abandon_attempts(*state_, tracked, "node_restarted");
      state_->for_each_run([&](sched::Run& run) { run.too_small.erase(node); });
    }
    resolve_crash_suspects(*state_, tracked, restarted && tracked.state != NodeState::kLeft);
    state_->nodes.heartbeat(tracked, beat, now);
  });
}

Actions Scheduler::heartbeat_missed(NodeId node, const std::string& why, TimePoint now) {
  return state_->handle_node(
      node, now, [&](TrackedNode& tracked) { sched::NodeTable::heartbeat_missed(tracked, why); });
}

Actions Scheduler::node_gone(NodeId node, const std::string& why, TimePoint now) {
  return state_->handle_node(
      node, now, [&](TrackedNode& tracked) { state_->lose_process(tracked, why, false); });
}

Actions Scheduler::found_no_node(NodeId node, const std::string& what, TimePoint now) {
  return state_->handle_node(
      node, now, [&](TrackedNode& tracked) { state_->lose_process(tracked, what, true); });
}

Actions Scheduler::node_served(NodeId node,
                               const std::optional<std::string>& fault,
                               TimePoint now) {
  return state_->handle_node(node, now, [&](TrackedNode& tracked) {
    if (fault) {
      state_->nodes.open_breaker(tracked, *fault, now);
    } else {
      state_->nodes.close_breaker(tracked);
    }
  });
}

Actions Scheduler::attempt_running(NodeId node,
                                   const TaskId& task,
                                   ml::FitProgress progress,
                                   TimePoint now) {
  return state_->handle_node(node, now, [&](TrackedNode& tracked) {
    record_progress(*state_, tracked, task, std::move(progress));
  });
}

Actions Scheduler::attempt_ended(NodeId node,
                                 const TaskId& task,
                                 AttemptOutcome outcome,
                                 TimePoint now) {
  return state_->handle_node(node, now, [&](TrackedNode& tracked) {
    record_outcome(*state_, tracked, task, std::move(outcome));
  });
}

Actions Scheduler::saved(std::uint64_t ticket, TimePoint now) {
  return state_->handle(now, [&] { records_saved(*state_, ticket); });
}

Actions Scheduler::set_scheduling(SchedulingMode mode, TimePoint now) {
  return state_->handle(now, [&] {
    if (std::exchange(state_->options.scheduling, mode) != mode) {
      state_->filters_expire_at = now;
      state_->outbox.save(SchedulingSet{mode});
      state_->outbox.log("",
                         {.event = "scheduling_changed",
                          .message = fmt::format("scheduling mode is {}", name_of(mode))});
    }
  });
}

Actions Scheduler::set_provisioning(const Provisioning& provisioning, TimePoint now) {
  return state_->handle(now, [&] { state_->provisioning = provisioning; });
}

Actions Scheduler::tick(TimePoint now) {
  return state_->handle(now, [&] { remove_old_jobs(*state_); });
}

void Scheduler::set_policy(std::unique_ptr<Policy> policy) { state_->policy = std::move(policy); }

void Scheduler::extend_timeouts(Duration gap, TimePoint now) {
  const auto postpone = [&](TimePoint& start) { start = std::min(now, start + gap); };
  postpone(state_->now);  // No job is charged for the gap.
  state_->nodes.extend_timeouts(gap, now);
  for (auto& [number, run] : state_->runs) {
    run.timer = sched::deadline_after(run.timer, gap);
    if (run.stalled_since) {
      postpone(*run.stalled_since);
    }
    for (const auto& [key, task] : run.tasks.in_flight()) {
      for (sched::LiveAttempt& attempt : task->attempts) {
        postpone(attempt.started_at);
      }
    }
  }
}

void Scheduler::set_wall_ms(std::int64_t wall_ms) { state_->options.wall_ms = wall_ms; }

std::optional<TimePoint> Scheduler::wakeup(TimePoint now) const {
  if (state_->wakeup == sched::kNever) {
    return std::nullopt;
  }
  return std::max(state_->wakeup, now + Duration(1));
}

const Job* Scheduler::find(const std::string& id) const { return state_->jobs.find(id); }

std::vector<const Job*> Scheduler::jobs() const {
  std::vector<const Job*> all;
  for (const auto& [number, job] : state_->jobs.all()) {
    all.push_back(job);
  }
  return all;
}

std::size_t Scheduler::unfinished_jobs() const { return state_->jobs.unfinished(); }

JobActivity Scheduler::activity(const Job& job, TimePoint now) const {
  return describe_activity(*state_, state_->jobs.at(job.number), now);
}

NodeTallies Scheduler::tallies(const Job& job) const {
  return state_->nodes.merge_tallies(job.tallies);
}

std::vector<NodeExplanation> Scheduler::explain(const Job& job, TimePoint now) const {
  return explain_nodes(*state_, state_->jobs.at(job.number), now);
}

bool Scheduler::is_removable(const Job& job) const {
  return state_->jobs.at(job.number).is_removable();
}

bool Scheduler::is_permanent(const Job& job) const {
  return sched::is_permanent(*state_, state_->jobs.at(job.number));
}

bool Scheduler::has_unfetched_result(const Job& job) const {
  return state_->jobs.at(job.number).has_unfetched_result();
}

std::size_t Scheduler::unfetched_jobs(TimePoint now) const {
  return static_cast<std::size_t>(std::ranges::count_if(state_->jobs.all(), [&](const auto& entry) {
    return awaits_fetching(*state_, *entry.second, now);
  }));
}

std::vector<std::string> Scheduler::expired_jobs(
    const Retention& rule,
    TimePoint now,
    std::optional<std::chrono::milliseconds> discard_unfetched) const {
  // An age of 0 holds even if the system clock has been set back.
  const auto has_age = [&](const JobEntry& job, std::chrono::milliseconds age) {
    return age.count() == 0 || wall_ms(now) - job.ended_ms >= age.count();
  };
  const auto is_discarded = [&](const JobEntry& job) {
    return discard_unfetched && job.has_unfetched_result() && has_age(job, *discard_unfetched) &&
           !is_permanent(job);
  };
  std::vector<const JobEntry*> jobs = state_->jobs.surplus(rule.jobs, [&](const JobEntry& job) {
    return is_discarded(job) || awaits_fetching(*state_, job, now) || is_permanent(job);
  });
  std::erase_if(jobs, [&](const JobEntry* job) { return !has_age(*job, rule.age); });
  for (const auto& [number, job] : state_->jobs.all()) {
    if (has_ended(job->state) && is_discarded(*job)) {
      jobs.push_back(job);
    }
  }
  std::ranges::stable_sort(jobs, {}, &JobEntry::expiry_order);
  std::vector<std::string> ids(jobs.size());
  std::ranges::transform(jobs, ids.begin(), &JobEntry::id);
  return ids;
}

const Node& Scheduler::node(NodeId id) const { return state_->nodes.at(id); }

const Node* Scheduler::find_node(const Address& address) const {
  return state_->nodes.find(address);
}

std::vector<const Node*> Scheduler::nodes() const {
  return {state_->nodes.current().begin(), state_->nodes.current().end()};
}

ClusterLoad Scheduler::load() const {
  ClusterLoad total;
  for (const auto& [number, run] : state_->runs) {
    total.jobs_waiting_for_nodes += run.waits_for_nodes() ? 1U : 0U;
    total.demanded_slots += std::max<std::size_t>(1, run.tasks.size());
  }
  total.live_nodes = static_cast<std::uint32_t>(
      std::ranges::count(state_->nodes.current(), NodeState::kAlive, &Node::state));
  return total;
}

const Provisioning& Scheduler::provisioning() const { return state_->provisioning; }
std::string_view Scheduler::policy() const { return state_->policy->name(); }
SchedulingMode Scheduler::scheduling() const { return state_->options.scheduling; }
std::uint64_t Scheduler::epoch() const { return state_->options.epoch; }
std::uint64_t Scheduler::last_ticket() const { return state_->outbox.last_ticket(); }
std::uint64_t Scheduler::saved_ticket() const { return state_->saved_ticket; }
std::int64_t Scheduler::wall_ms(TimePoint at) const { return state_->wall_ms(at); }

void Scheduler::check_invariants() const {
  GRADMILL_CHECK(saved_ticket() <= last_ticket());
  std::map<std::string_view, std::size_t> occupied;
  for (const TrackedNode* const known : state_->nodes.current()) {
    for (const auto& [id, attempt] : known->attempts) {
      ++occupied[id.job];
    }
  }
  for (const auto& [number, job] : state_->jobs.all()) {
    const bool has_run = state_->runs.contains(number);
    GRADMILL_CHECK(job->occupied_slots == occupied[job->id]);
    GRADMILL_CHECK(job->definition.specification->ensemble() == nullptr || job->fits.empty() ||
                   job->fits.rbegin()->first < job->latest_summary.rounds);
    GRADMILL_CHECK(!has_run || (job->is_admitted() && !job->transition));
    GRADMILL_CHECK(state_->unsettled.contains(number) ==
                   (job->transition || (job->is_admitted() && !has_run)));
  }
  GRADMILL_CHECK(occupied.size() == state_->jobs.all().size());
  for (const auto& [number, run] : state_->runs) {
    run.tasks.check_invariants();
    GRADMILL_CHECK(run.kind->progress().fraction >= 0 && run.kind->progress().fraction <= 1);
    for (const auto& [key, task] : run.tasks.in_flight()) {
      for (const sched::LiveAttempt& attempt : task->attempts) {
        GRADMILL_CHECK(node(attempt.node).state != NodeState::kFailed);
        GRADMILL_CHECK(node(attempt.node).attempts.contains(run.task_id(key, attempt.id)));
      }
    }
  }
}

}  // namespace gradmill::coordinator
