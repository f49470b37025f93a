#include "coordinator/service/coordinator.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/error.h"
#include "base/event_log.h"
#include "base/overload.h"
#include "coordinator/service/job_intake.h"
#include "protocol/not_durable.h"

namespace gradmill::coordinator {
namespace {

using Clock = std::chrono::steady_clock;

// Whoever asked makes the call again.
constexpr std::chrono::seconds kDurableWait{2};
// The clock wakes at least this often; when it is as late as kHeld, the process did not run.
constexpr std::chrono::milliseconds kPulse{500};
constexpr std::chrono::milliseconds kHeld{500};

// What the clock on the wall must be off by, to have been set or to have run on in a sleep.
constexpr std::chrono::milliseconds kClockJump{1000};

// Results whose round is not complete, and validation rows that stay laid out, take up to one part
// in so many of what blobs may take, each.
constexpr std::uint64_t kPartForResults = 4;
constexpr std::uint64_t kPartForRows = 4;

/// What the clock on the wall shows when the steady one shows its beginning.
std::int64_t wall_ms_at_zero() {
  using std::chrono::milliseconds;
  const auto wall = std::chrono::system_clock::now().time_since_epoch();
  const auto steady = Clock::now().time_since_epoch();
  return std::chrono::duration_cast<milliseconds>(wall - steady).count();
}

SchedulerOptions scheduler_options(const CoordinatorOptions& options, const StoredState& state) {
  SchedulerOptions all = options.scheduler;
  all.epoch = state.epoch;
  all.scheduling = state.scheduling;
  all.wall_ms = wall_ms_at_zero();
  all.data_bytes_max = options.blob_bytes_max;
  return all;
}

constexpr const char* kDataLost = "data_lost";
EndReason data_lost() { return {kDataLost, "its data is no longer in the state folder"}; }

}  // namespace

Coordinator::Coordinator(const CoordinatorOptions& options,
                         std::unique_ptr<Policy> policy,
                         const std::vector<Address>& nodes,
                         NodeLinkFactory make_link,
                         JobStore& store,
                         StoredState state)
    : options_(options),
      make_link_(std::move(make_link)),
      store_(store),
      stored_(std::move(state)),
      coordinator_(stored_.coordinator),
      blobs_(options.blob_bytes_max),
      results_(options.blob_bytes_max / kPartForResults, store),
      model_keeper_(store),
      models_(model_keeper_,
              blobs_,
              store,
              [this](const CallMade& call, const auto& edit, const auto& again) {
                change_models(call, edit, again);
              }),
      journal_(
          store,
          {.saved = [this](const std::vector<std::uint64_t>& tickets) { saved(tickets); },
           .complete = [this](std::vector<Record>& records) { model_keeper_.complete(records); },
           .waits = [this](const std::string& job) { drop_unsaved(job); }}),
      scheduler_(scheduler_options(options, stored_), std::move(policy)),
      work_(options.blob_bytes_max / kPartForRows, blobs_, model_keeper_, hooks_of_work()) {
  std::vector<StoredNode> members;
  members.reserve(nodes.size() + stored_.nodes.size());
  for (const Address& address : nodes) {
    members.push_back({address, NodeSource::kListed});
  }
  members.insert(members.end(), stored_.nodes.begin(), stored_.nodes.end());
  stored_.nodes = std::move(members);
  model_keeper_.restore(std::move(stored_.models), std::move(stored_.aliases));
  recent_calls_.restore(stored_.calls);
}

// NOLINTNEXTLINE(bugprone-exception-escape): a throw from stop() would be a bug and ends us
Coordinator::~Coordinator() { stop(); }

void Coordinator::start() {
  journal_.start();
  restore();
  clock_ = std::thread([this] { keep_time(); });
  work_.start();
  loads_.start();
}

ServerWork::Hooks Coordinator::hooks_of_work() {
  return {.is_needless =
              [this](const std::string& job, std::size_t (TrainingWork::*stale)() const) {
                const std::lock_guard lock(mutex_);
                return (training_of(job_at(job))->*stale)() > 0;
              },
          .answer =
              [this](const std::string& job, WorkNews answer) {
                handle([&](TimePoint now) { return scheduler_.tell(job, std::move(answer), now); });
              },
          .version_made =
              [this](const std::string& job) {
                handle([&](TimePoint now) { return scheduler_.version_made(job, now); });
              }};
}

void Coordinator::restore() {
  for (StoredJob& job : stored_.jobs) {
    if (has_ended(job.state)) {
      if (job.statistics) {
        job_recorders_.restore(job.job, *job.statistics);
      }
      continue;
    }
    if (job.state == JobState::kPaused) {
      continue;  // Until it is resumed.
    }
    try {
      check_size(job.specification->blobs());
    } catch (const Error& error) {
      throw invalid_input("job '" + job.job + "' of the state folder does not fit in memory: " +
                          error.what() + "; start it with a larger one");
    }
    job.has_data = false;  // It is read beside all else, once the job runs.
  }
  StoredState state = std::exchange(stored_, {});
  handle(
      [&](TimePoint now) { return scheduler_.restore(std::move(state.jobs), state.nodes, now); });
  const std::lock_guard lock(mutex_);
  bring_missing_data();
  for (const std::string& job : scheduler_.jobs().all()) {
    if (!registered(job_at(job)).empty()) {
      scheduler_.result_taken(job);
    }
  }
}

void Coordinator::bring_back_blobs(std::unique_lock<std::mutex>& lock,
                                   const std::string& id,
                                   const std::string& call) {
  const auto are_wanted = [&](const Job* job) {
    return job != nullptr && !has_ended(job->state) && !pinned_.contains(id) &&
           !recent_calls_.find(call);
  };
  const Job& job = job_at(id);
  if (!are_wanted(&job)) {
    return;
  }
  const JobNumber number = job.number;
  const JobState state = job.state;
  const std::shared_ptr<const JobSpecification> specification = job.specification;
  lock.unlock();
  const bool are_here = with_room([&] {
    return pin_stored_blobs(*specification, blobs_, store_, [&] {
      static_cast<void>(lock_running());  // Gigabytes would hold up the end of the process.
    });
  });
  lock.lock();
  check_running();
  // Meanwhile others may have resumed the job, paused or ended it.
  const Job* const now = scheduler_.find(id);
  const bool are_still_wanted = are_wanted(now) && now->number == number && now->state == state;
  if (are_here && are_still_wanted) {
    pinned_.insert(id);
    decide([&](TimePoint time) { return scheduler_.data_came(id, time); });
    tell_of_change();
  } else if (are_here) {
    blobs_.unpin(specification->blobs());
  } else if (are_still_wanted) {
    decide(
        [&](TimePoint time) { return scheduler_.end(id, JobState::kFailed, data_lost(), time); });
    tell_of_change();
  }
}

bool Coordinator::unpin_waiting() {
  const std::lock_guard lock(mutex_);
  bool is_any = false;
  for (const std::string& id : scheduler_.jobs().live()) {
    const Job& job = job_at(id);
    const auto asked = asked_.find(id);
    const bool is_stored = asked == asked_.end() || scheduler_.tickets().is_settled(asked->second);
    if (job.state == JobState::kPending && !job.move && is_stored && pinned_.erase(id) == 1) {
      work_.forget_rows(job.number);
      blobs_.unpin(job.specification->blobs());
      scheduler_.data_left(id);
      is_any = true;
    }
  }
  return is_any;
}

void Coordinator::bring_missing_data() {
  const auto& running = scheduler_.jobs().running();
  const bool is_any_missing = std::any_of(
      running.begin(), running.end(), [](const auto& one) { return !one.second->has_data; });
  if (is_any_missing && !std::exchange(is_loading_, true)) {
    loads_.add(
        {}, {}, [this, tried = std::set<JobNumber>()]() mutable { return bring_next_data(tried); });
  }
}

bool Coordinator::bring_next_data(std::set<JobNumber>& tried) {
  std::unique_lock lock(mutex_);
  const Job* next = nullptr;
  for (const auto& [number, job] : scheduler_.jobs().running()) {
    if (!job->has_data && !tried.contains(number) &&
        (next == nullptr || job->priority.level > next->priority.level)) {
      next = job;
    }
  }
  if (next == nullptr || stopping_) {
    is_loading_ = false;
    return false;
  }
  tried.insert(next->number);
  const std::string id = next->id;
  try {
    bring_back_blobs(lock, id, {});
  } catch (const std::exception& error) {  // The clock tries again.
    if (lock.owns_lock()) {
      lock.unlock();
    }
    const auto* const known = dynamic_cast<const Error*>(&error);
    if (known != nullptr && known->code() == ErrorCode::kUnavailable) {
      handle([&](TimePoint now) { return scheduler_.data_found_no_room(id, now); });
    }
  }
  return true;
}

void Coordinator::check_data(const std::string& job) const {
  const Job& one = job_at(job);
  if (has_ended(one.state) && one.end.reason == kDataLost) {
    throw Error(ErrorCode::kFailed, "job '" + job + "' cannot go on: " + one.end.message);
  }
}

void Coordinator::stop() {
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(stopping_, true)) {
      return;
    }
    changed_.notify_all();
    ended_.notify_all();
    time_changed_.notify_all();
  }
  if (clock_.joinable()) {
    clock_.join();
  }
  work_.stop();
  loads_.stop();
  journal_.stop();
  {
    const std::lock_guard lock(mutex_);
    is_journal_closed_ = true;
    changed_.notify_all();
  }
  // Nobody adds to them any more: whoever could has seen that we stop.
  for (const auto& session : sessions_) {
    if (session != nullptr) {
      session->stop();
    }
  }
  for (const auto& session : retired_) {
    session->stop();
  }
}

TimePoint Coordinator::time_now() {
  const TimePoint now = Clock::now();
  if (now - awake_at_ > kHeld) {
    // Held since some time after the last event: what nodes said then is not heard yet.
    scheduler_.excuse_silence(now - alive_at_, now);
    awake_at_ = now;
  }
  alive_at_ = now;
  // Smaller differences are those of reading two clocks one after the other.
  const std::int64_t wall_ms = wall_ms_at_zero();
  if (std::abs(wall_ms - scheduler_.wall_ms(TimePoint{})) > kClockJump.count()) {
    scheduler_.set_wall_ms(wall_ms);
  }
  return now;
}

void Coordinator::tell_of_change() {
  changed_.notify_all();
  const std::optional<TimePoint> wakeup = scheduler_.wakeup(Clock::now());
  if (wakeup && (!wakeup_ || *wakeup < *wakeup_)) {
    time_changed_.notify_all();
  }
}

void Coordinator::tell_of_node(NodeId id) {
  if (listener_ == nullptr) {
    return;
  }
  const Node& node = scheduler_.nodes().at(id);
  told_.resize(scheduler_.nodes().size(), NodeState::kFailed);
  told_[id] = node.state;
  if (node.state == NodeState::kAlive) {
    listener_->node_serves(id, node.address, node.hello.incarnation);
  } else if (node.state == NodeState::kSuspect) {
    listener_->node_silent(id);
  } else {
    listener_->node_gone(id);
  }
}

void Coordinator::tell_of_changed_nodes() {
  told_.resize(scheduler_.nodes().size(), NodeState::kFailed);
  for (NodeId id = 0; id < told_.size(); ++id) {
    if (scheduler_.nodes().at(id).state != told_[id]) {
      tell_of_node(id);
    }
  }
}

void Coordinator::saved(const std::vector<std::uint64_t>& tickets) {
  model_keeper_.publish();
  const std::lock_guard lock(mutex_);
  if (stopping_) {  // Nothing is begun any more, but those who wait learn what is durable.
    static_cast<void>(scheduler_.saved(tickets, time_now()));
    changed_.notify_all();
  } else {
    handle_locked([&](TimePoint now) { return scheduler_.saved(tickets, now); });
  }
}

void Coordinator::await_durable(std::unique_lock<std::mutex>& lock, const std::string& job) {
  const auto asked = asked_.find(job);
  const std::uint64_t ticket = asked == asked_.end() ? 0 : asked->second;
  const auto is_durable = [&] { return scheduler_.tickets().is_settled(ticket); };
  const auto is_decided = [&] { return is_journal_closed_ || is_durable(); };
  if (!changed_.wait_for(lock, kDurableWait, is_decided) && stopping_) {
    changed_.wait(lock, is_decided);  // Nobody could ask again; the journal's last commit decides.
  }
  if (is_durable()) {
    return;
  }
  check_running();
  const std::string trouble = journal_.trouble_of(job);
  throw NotDurableYet("accepted, but not durable yet: " +
                      (trouble.empty() ? "the state folder is slow" : trouble));
}

void Coordinator::drop_unsaved(const std::string& job) {
  handle([&](TimePoint now) {
    const std::vector<std::uint64_t> tickets =
        scheduler_.may_drop_unsaved(job) ? journal_.withdraw(job) : std::vector<std::uint64_t>{};
    return tickets.empty() ? Actions{} : scheduler_.unsaved_dropped(job, tickets, now);
  });
}

void Coordinator::check_store() {
  if (const std::string trouble = journal_.trouble(); !trouble.empty()) {
    throw Error(ErrorCode::kFailed, trouble);
  }
}

void Coordinator::heartbeat(NodeId node, const Heartbeat& beat) {
  handle_of(node, [&](TimePoint now) { return scheduler_.heartbeat(node, beat, now); });
}

void Coordinator::heartbeat_missed(NodeId node, const std::string& why) {
  handle_of(node, [&](TimePoint now) { return scheduler_.heartbeat_missed(node, why, now); });
}

void Coordinator::node_gone(NodeId node, const std::string& why, Duration took) {
  handle_of(node, [&](TimePoint now) { return scheduler_.node_gone(node, why, took, now); });
}

void Coordinator::found_no_node(NodeId node, const std::string& what, Duration took) {
  handle_of(node, [&](TimePoint now) { return scheduler_.found_no_node(node, what, took, now); });
}

void Coordinator::task_taken(const TaskId& task) {
  handle([&](TimePoint now) { return scheduler_.task_taken(task, now); });
}

void Coordinator::task_accepted(const TaskId& task) {
  handle([&](TimePoint now) { return scheduler_.task_accepted(task, now); });
}

void Coordinator::task_ended(NodeId node, const TaskId& task, TaskOutcome outcome) {
  handle([&](TimePoint now) {
    for (WorkListener* const listener : work_listeners_) {
      // The calls to a node that has failed are cancelled, which is not what became of its tasks.
      const Node& from = scheduler_.nodes().at(node);
      const auto* const lost = std::get_if<TaskLost>(&outcome);
      const bool is_cut_off = from.state == NodeState::kFailed && lost != nullptr &&
                              lost->reason == LossReason::kCancelled;
      const TaskOutcome cut_off = TaskLost{LossReason::kNodeFailed, {}};
      listener->answered(task, from.address, is_cut_off ? cut_off : outcome);
    }
    return std::visit(
        Overload{[&](TaskRefused&) { return scheduler_.task_refused(node, task, now); },
                 [&](TaskResult& result) { return task_done(node, task, std::move(result), now); },
                 [&](TaskFailed& failed) {
                   return scheduler_.task_failed(node, task, failed.reason, failed.why, now);
                 },
                 [&](TaskDiverged&) { return scheduler_.task_diverged(node, task, now); },
                 [&](TaskLost& lost) {
                   return scheduler_.task_lost(node, task, lost.reason, lost.fault, now);
                 }},
        outcome);
  });
}

std::vector<std::string> Coordinator::live_jobs() {
  const std::lock_guard lock(mutex_);
  return scheduler_.jobs().live();
}

std::optional<Blob> Coordinator::blob(const Digest& digest) { return blobs_.find(digest); }

const Job& Coordinator::job_at(const std::string& id) const {
  const Job* const job = scheduler_.find(id);
  if (job == nullptr) {
    throw Error(ErrorCode::kNotFound, "there is no job '" + id + "'");
  }
  return *job;
}

void Coordinator::keep_time() {
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    const TimePoint now = Clock::now();
    wakeup_ = scheduler_.wakeup(now);
    awake_at_ = std::min(wakeup_.value_or(TimePoint::max()), now + kPulse);
    time_changed_.wait_until(lock, awake_at_);
    if (!stopping_) {
      const TimePoint woken = time_now();
      if (woken >= watch_again_) {
        for (const WatchNode& node : std::exchange(unwatched_, {})) {
          enact(node);
        }
      }
      enact(scheduler_.tick(woken));
      tell_of_changed_nodes();
      bring_missing_data();
      changed_.notify_all();
    }
    awake_at_ = TimePoint::max();
    stop_retired(lock);
  }
}

void Coordinator::stop_retired(std::unique_lock<std::mutex>& lock) {
  while (!retired_.empty()) {
    const std::unique_ptr<NodeSession> session = std::move(retired_.back());
    retired_.pop_back();
    lock.unlock();
    session->stop();
    lock.lock();
  }
}

}  // namespace gradmill::coordinator
