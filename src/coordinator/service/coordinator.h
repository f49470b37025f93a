// The coordinator: the scheduler with threads, time and nodes around it.
#pragma once

#include <chrono>
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <thread>
#include <type_traits>
#include <vector>

#include <wire/coordinator_types.h>

#include "base/blob_cache.h"
#include "base/byte_room.h"
#include "base/error.h"
#include "coordinator/core/kinds/prediction.h"
#include "coordinator/core/scheduler/scheduler.h"
#include "coordinator/ports/job_store.h"
#include "coordinator/service/event_quota.h"
#include "coordinator/service/journal.h"
#include "coordinator/service/model_keeper.h"
#include "coordinator/service/model_service.h"
#include "coordinator/service/node_listener.h"
#include "coordinator/service/node_session.h"
#include "coordinator/service/recent_calls.h"
#include "coordinator/service/result_room.h"
#include "coordinator/service/server_work.h"
#include "coordinator/service/sliced_work.h"
#include "coordinator/service/statistics/job_recorders.h"
#include "coordinator/service/work_listener.h"
#include "protocol/job_specification.h"
#include "protocol/job_status.h"
#include "protocol/node_status.h"
#include "protocol/retention.h"
#include "protocol/submit_options.h"

namespace gradmill::wire {
class AnswerRoom;
}

namespace gradmill::coordinator {

struct CoordinatorOptions {
  SchedulerOptions scheduler;  ///< Its epoch and clock are set here.
  std::chrono::milliseconds heartbeat_interval{1000};
  /// Shards and weights kept in memory, unfinished uploads among them.
  std::uint64_t blob_bytes_max = std::uint64_t{4} << 30U;
  std::uint32_t jobs_max = 1000;  ///< That have not ended.
};

/// A place in the list of jobs: that of a job, or, once it is gone, of its time.
struct JobCursor {
  std::string job;
  std::int64_t submitted_ms = 0;
};

/// Serves clients and drives nodes. Thread-safe. One mutex guards the scheduler; no call to a node
/// or to the store is made under it, and it is never held while another lock is taken but those of
/// the short, leaf-level critical sections of NodeSession, BlobCache, Journal and SlicedWork.
///
/// Whatever clients change is durable on return. A call that throws NotDurableYet has made the
/// change, which will be durable once the store can take it; the same call again waits on for that.
/// What has a `call` is made once for all calls with the same one: the others wait for it, and say
/// how things stand. Whoever gives none makes a change of its own.
class Coordinator final : private NodeEvents, private ByteRoom {
 public:
  /// `store` was loaded, and `state` is what it had; it must outlive the coordinator.
  Coordinator(const CoordinatorOptions& options,
              std::unique_ptr<Policy> policy,
              const std::vector<Address>& nodes,
              NodeLinkFactory make_link,
              JobStore& store,
              StoredState state);
  Coordinator(const Coordinator&) = delete;
  Coordinator& operator=(const Coordinator&) = delete;
  // NOLINTNEXTLINE(bugprone-exception-escape): a throw from stop() would be a bug and ends us
  ~Coordinator() override;

  /// Tells `listener` of nodes, from start() on. It must live until stop().
  void tell_of_nodes(NodeListener& listener) { listener_ = &listener; }
  /// Tells `listener`, beside any others, of offers and records, from start() on. It must live
  /// until stop().
  void tell_of_work(WorkListener& listener) { work_listeners_.push_back(&listener); }
  /// Takes up the jobs of the state where they were.
  void start();
  /// Makes durable what is finished, wakes followers and joins all threads. Within seconds. Jobs go
  /// on with the next start.
  void stop();

  /// Queues the job and returns nothing, or returns the blobs that must be put first. The same id
  /// with the same specification is the same job, already submitted. Throws Error(kInvalidInput)
  /// that names what is wrong, Error(kUnavailable) when stopping or when there are too many jobs,
  /// Error(kFailed) when the store cannot take it.
  [[nodiscard]] std::vector<Digest> submit(const std::string& id,
                                           const JobSpecification& specification,
                                           const SubmitOptions& options = {});
  /// How the job stands: at once if it has changed since query.version, else when it changes or
  /// after `wait`. Throws Error(kNotFound).
  [[nodiscard]] wire::JobStatus follow(const JobQuery& query, std::chrono::milliseconds wait);
  /// Cancels, pauses or resumes the job, which does nothing to one that has ended; returns once
  /// every node has acknowledged it, or after `wait`. Throws Error(kNotFound), and, if there is no
  /// room in memory for the data of a job that is to go on, Error(kUnavailable).
  wire::ControlJobResponse control(const std::string& job,
                                   JobCommand command,
                                   std::chrono::milliseconds wait,
                                   const std::string& call = {});
  /// The newest jobs, or those older than `after`, newest first; all of them if `limit` is 0.
  [[nodiscard]] std::vector<wire::JobSummary> jobs(std::uint32_t limit,
                                                   const std::optional<JobCursor>& after = {});
  /// The jobs that have not ended, and those that are not among `ended` by their number. Afterwards
  /// that has the ids of all ended jobs that are still here.
  [[nodiscard]] std::vector<wire::JobSummary> jobs_beyond(
      std::vector<std::pair<JobNumber, std::string>>& ended);
  /// Throws Error(kNotFound).
  [[nodiscard]] wire::GetJobResponse job(const std::string& job);
  /// As lists have the job. Throws Error(kNotFound).
  [[nodiscard]] wire::JobSummary summary(const std::string& job);
  /// Which node has what of the job, and why the others do not. Throws Error(kNotFound).
  [[nodiscard]] wire::ExplainJobResponse explain(const std::string& job);
  /// Throws Error(kFailed) if the store cannot take it, as do all changes below.
  void set_scheduling(SchedulingMode mode, const std::string& call = {});
  [[nodiscard]] SchedulingMode scheduling();
  /// Events after `after`, once there are any, the job has ended, or after `wait`. Throws
  /// Error(kNotFound).
  [[nodiscard]] wire::JobLogsResponse logs(const std::string& job,
                                           std::uint64_t after,
                                           std::chrono::milliseconds wait);
  /// The lowest sequence from `after` on behind which the log has at most `count` events.
  [[nodiscard]] std::uint64_t before_last_events(const std::string& id,
                                                 std::uint64_t after,
                                                 std::uint32_t count);
  /// Predictions of a prediction job from `first_row` on, at most `rows_max`: once there are any,
  /// the job has ended, or after `wait`. Throws Error(kNotFound), Error(kInvalidInput) for another
  /// kind of job or a row beyond the last one, Error(kFailed) if they can no longer be read.
  [[nodiscard]] JobPredictions predictions(const std::string& job,
                                           std::uint64_t first_row,
                                           std::uint32_t rows_max,
                                           std::chrono::milliseconds wait);
  /// Batches of the prediction job that no node has yet are made anew, of so many rows. Throws
  /// Error(kNotFound), and Error(kInvalidInput) for another kind of job, one that has ended, or a
  /// size that batches cannot have.
  void set_batch_rows(const std::string& job,
                      std::uint32_t batch_rows,
                      const std::string& call = {});
  /// How long its tasks took. Throws Error(kNotFound).
  [[nodiscard]] wire::JobStatisticsResponse statistics(const std::string& job);
  /// Forgets an ended job once that is durable. Throws Error(kNotFound), Error(kInvalidInput) if it
  /// has not ended, Error(kFailed) if the store cannot: then it is still there.
  void remove(const std::string& job, const std::string& call = {});
  /// Applies a retention rule, the coordinator's own unless another is given, for some 20 s at
  /// most. Returns what is gone, also if the rest could not be removed; throws only if nothing was.
  [[nodiscard]] wire::CollectGarbageResponse collect_garbage(bool dry_run,
                                                             const std::optional<Retention>& rule);

  /// For all calls about models.
  [[nodiscard]] ModelService& models() noexcept { return models_; }

  /// How the coordinator itself stands.
  [[nodiscard]] wire::CoordinatorStatus status();

  /// Throws Error(kUnavailable) if the coordinator is stopping.
  void check_serving() const { static_cast<void>(lock_running()); }
  /// Throws Error(kFailed) if nothing becomes durable.
  void check_store();
  /// Places tasks by the policy of this name until the process ends. Throws Error(kInvalidInput).
  void set_policy(std::string_view name);

  /// A node announces itself.
  [[nodiscard]] JoinAnswer join(const Address& address, const std::string& incarnation);
  /// A client adds a node. Throws Error(kInvalidInput) if no node answers there, within seconds.
  wire::NodeStatus add_node(const Address& address, const std::string& call = {});
  /// A client takes a node out: returns once it has no tasks, or after `wait`. Throws
  /// Error(kNotFound).
  wire::NodeStatus remove_node(const Address& address,
                               std::chrono::milliseconds wait,
                               const std::string& call = {});
  // Both lists are in order of arrival.
  [[nodiscard]] std::vector<wire::NodeStatus> nodes();
  [[nodiscard]] std::vector<NodeMember> members();

  /// Notes that a piece of the blob came: room that others have made for it stays free.
  void expect_blob(const BlobRef& blob) {
    const std::lock_guard lock(mutex_);
    scheduler_.newcomer_goes_on(blob, std::chrono::steady_clock::now());
  }
  void put_blob(const Blob& blob) {
    with_room([&] { blobs_.put(blob); });
  }
  /// For blobs that a client puts before it submits what they are for.
  [[nodiscard]] HeldBlobs held_blobs() { return HeldBlobs(blobs_); }
  /// For blobs on their way in.
  [[nodiscard]] ByteRoom& room() noexcept { return *this; }
  [[nodiscard]] std::uint64_t blob_bytes_max() const noexcept { return options_.blob_bytes_max; }
  /// Whatever is here of that name, data too. Throws Error(kNotFound).
  [[nodiscard]] Blob get_blob(const BlobRef& ref);
  /// Whether the blob is a registered model, or what a job has for a result now.
  [[nodiscard]] bool is_result(const BlobRef& ref);
  /// Somebody has all of the blob: if it is the result of an ended job, that need not be kept for
  /// him any longer than others.
  void note_taken(const BlobRef& ref);
  /// Somebody has all predictions of the job: if it has ended, it need not be kept for him any
  /// longer than others.
  void note_taken(const std::string& job);

 private:
  // coordinator.cc: threads, events of nodes, and what the scheduler wants done.

  void heartbeat(NodeId node, const Heartbeat& beat) override;
  void heartbeat_missed(NodeId node, const std::string& why) override;
  void node_gone(NodeId node, const std::string& why, Duration took) override;
  void found_no_node(NodeId node, const std::string& what, Duration took) override;
  void task_taken(const TaskId& task) override;
  void task_accepted(const TaskId& task) override;
  void keep(TaskResult& result) override { results_.keep(result); }
  void task_ended(NodeId node, const TaskId& task, TaskOutcome outcome) override;
  [[nodiscard]] std::vector<std::string> live_jobs() override;
  [[nodiscard]] std::optional<Blob> blob(const Digest& digest) override;

  /// Takes up what was stored.
  void restore();
  void take_room(std::uint64_t bytes) override {
    with_room([&] { blobs_.take_room(bytes); });
  }
  void give_room_back(std::uint64_t bytes) noexcept override { blobs_.give_room_back(bytes); }
  /// Runs `take`, which takes room for blobs; if there is none, once more without the data of jobs
  /// that wait in line. Not under the lock.
  template <class Take>
  std::invoke_result_t<const Take&> with_room(const Take& take) {
    try {
      return take();
    } catch (const Error& error) {
      if (error.code() != ErrorCode::kUnavailable || !unpin_waiting()) {
        throw;
      }
    }
    return take();
  }
  /// The data of jobs that wait in line may go, since it is stored; false if none was pinned.
  bool unpin_waiting();
  /// Brings the data of running jobs that lack it, beside other work, those of a high priority
  /// first. Again and again, since there may be no room. With the lock.
  void bring_missing_data();
  /// Brings those of one job that is not among `tried`, and adds it there; false if there is none.
  bool bring_next_data(std::set<JobNumber>& tried);
  /// Pins the blobs of a job that runs, or that `call` is about to resume. Fails the job if they
  /// are gone. Lets go of the lock meanwhile, and also if it throws for want of room.
  void bring_back_blobs(std::unique_lock<std::mutex>& lock,
                        const std::string& id,
                        const std::string& call);

  /// Throws Error(kFailed) if the job has ended for want of its data.
  void check_data(const std::string& job) const;

  /// Runs `event` on the scheduler, now, and enacts what it answers. For want of memory the process
  /// ends: the state folder is whole, while a scheduler that has half decided is not.
  template <class Event>
  // NOLINTNEXTLINE(bugprone-exception-escape): that is the end of the process, as is said above
  void decide(const Event& event) noexcept {
    enact(event(time_now()));
  }
  /// As decide(), with the lock, unless the coordinator is stopping.
  template <class Event>
  void handle(const Event& event) {
    const std::lock_guard lock(mutex_);
    if (!stopping_) {
      handle_locked(event);
    }
  }
  template <class Event>
  void handle_locked(const Event& event) {
    decide(event);
#ifndef NDEBUG
    scheduler_.check_invariants();
#endif
    tell_of_change();
  }
  /// As handle(), of what changes the state of a node, which the listener hears of.
  template <class Event>
  void handle_of(NodeId node, const Event& event) {
    handle([&](TimePoint now) {
      Actions actions = event(now);
      tell_of_node(node);
      return actions;
    });
  }
  /// Decides on what a client asks for by `call`, which was not made yet, of `job` if it is about
  /// one that is here. The call is durable with the change that it makes, and not before.
  template <class Event>
  void make(const std::string& call, const Event& event, const std::string& job = {}) {
    asked_by_ = {call, scheduler_.wall_ms(std::chrono::steady_clock::now())};
    asked_about_ = job;
    recent_calls_.add(asked_by_);
    decide(event);
    asked_by_ = {};
    tell_of_change();
  }
  /// As make(), for what await_durable() then waits for.
  template <class Event>
  void ask(const std::string& call, const Event& event) {
    asking_ = true;
    make(call, event);
    asking_ = false;
  }
  void enact(Actions actions);
  void enact(SendOffer action);
  void enact(const CancelTask& action);
  void enact(const EndCalls& action);
  void enact(AggregateRound action);
  void enact(const ValidateRound& action) { work_.add(job_at(action.job), action); }
  void enact(Save action);
  void enact(SaveStart action);
  void enact(const WatchNode& action);
  void enact(const UnwatchNode& action);
  void enact(const MakeVersion& action) { work_.add_version(job_at(action.job)); }
  void enact(const JobPaused& action);
  void enact(const ReleaseJob& action);
  void enact(Note action);
  /// With the lock: throws Error(kUnavailable) if the coordinator is stopping.
  void check_running() const;
  /// The lock, after check_running().
  [[nodiscard]] std::unique_lock<std::mutex> lock_running() const;
  /// Throws Error(kUnavailable) if there are too many members for one more.
  void check_room_for(const Address& address) const;
  /// Throws Error(kInvalidInput) unless a compute node answers there. Not under the lock.
  void check_answers(const Address& address);
  [[nodiscard]] bool is_taken_out(const Address& address) const;
  /// Of the node that answers at the address. Throws Error(kUnavailable) if none does. Not under
  /// the lock.
  [[nodiscard]] std::string incarnation_at(const Address& address);
  [[nodiscard]] wire::JobSummary summary_of(const Job& job);
  /// What holds the job up, for people.
  [[nodiscard]] std::string notice_of(const Job& job);
  /// Without reports of rounds.
  [[nodiscard]] wire::JobStatus status_of(const Job& job, wire::AnswerRoom& room);
  /// Makes the removal of ended jobs durable and then forgets them; returns those that may go. In
  /// the journal's thread, without the lock.
  std::vector<std::string> remove_stored(std::span<const std::string> ids, const CallMade& call);
  /// Removes jobs and files by turns, for some time, and adds them to `garbage` as they go.
  void collect(std::span<const std::string> old, wire::CollectGarbageResponse& garbage);
  /// Throws Error(kInvalidInput) if the blobs are more than is ever kept.
  void check_size(const std::vector<BlobRef>& blobs) const;
  /// Sees to it that there is room for what is missing of a job that is about to be submitted, or
  /// will be when its client tries again.
  void prepare_room(const std::vector<BlobRef>& blobs, const JobPriority& priority);
  /// See job_intake.h. Throws Error(kNotFound) if the model of a prediction job is not here.
  [[nodiscard]] JobSubmission admit(const std::string& id,
                                    const std::shared_ptr<const JobSpecification>& specification);
  /// Throws Error(kInvalidInput) unless it is a prediction job.
  [[nodiscard]] const PredictionProgress& prediction_at(const std::string& job) const;
  /// Throws Error(kUnavailable) if there are too many jobs for one more, or too many weights.
  void check_room_for_a_job(const JobSpecification& specification) const;
  /// The job is among the first to be forgotten, also after a restart, if it has ended.
  void spend(const std::string& job);
  /// The last job whose result is this blob; empty: there is none.
  [[nodiscard]] std::string job_with_result(const BlobRef& ref);
  [[nodiscard]] const Job& job_at(const std::string& id) const;
  [[nodiscard]] NodeId node_at(const Address& address) const;
  [[nodiscard]] wire::NodeStatus status_of(NodeId node) const;
  /// The time for events, once what happened while the process did not run is accounted for.
  [[nodiscard]] TimePoint time_now();
  /// Tells the listener of a node, or of all that have another state than it knows.
  void tell_of_node(NodeId node);
  void tell_of_changed_nodes();
  /// Tells followers, and the clock if it sleeps for too long now.
  void tell_of_change();
  void keep_time();
  void stop_retired(std::unique_lock<std::mutex>& lock);
  /// In the journal's thread.
  void saved(const std::vector<std::uint64_t>& tickets);
  /// Waits for some time until all that clients asked for so far about the job, or, if that is
  /// empty, about nodes and their use, is durable; throws NotDurableYet, or Error(kUnavailable) if
  /// the coordinator has stopped without it.
  void await_durable(std::unique_lock<std::mutex>& lock, const std::string& job);
  /// Lets a job that was cancelled end without what there is no room for. In a thread of the
  /// journal's.
  void drop_unsaved(const std::string& job);
  /// The result of a task, which the statistics count if the scheduler does.
  [[nodiscard]] Actions task_done(NodeId node,
                                  const TaskId& task,
                                  TaskResult result,
                                  TimePoint now);
  /// What the store is to know of a job that ends, or to forget with it.
  void complete(Record& record);
  /// What the registry has the job's result as, NAME@VERSION; empty if it has not.
  [[nodiscard]] std::string registered(const Job& job) const;

  /// See ModelService::Change.
  void change_models(const CallMade& call,
                     const ModelService::Edit& edit,
                     const ModelService::Again& again);
  /// When the call was made, if it was.
  [[nodiscard]] std::optional<std::int64_t> made(const std::string& call) const;
  [[nodiscard]] ServerWork::Hooks hooks_of_work();

  const TimePoint started_at_ = std::chrono::steady_clock::now();
  const CoordinatorOptions options_;
  const NodeLinkFactory make_link_;
  JobStore& store_;
  StoredState stored_;  // until it is restored
  const std::string coordinator_;
  BlobCache blobs_;
  ResultRoom results_;
  ModelKeeper model_keeper_;
  ModelService models_;
  Journal journal_;

  mutable std::mutex mutex_;
  std::condition_variable changed_;       // jobs, nodes, what is durable: for those who wait
  std::condition_variable ended_;         // a job's state: for followers that gather news
  std::condition_variable time_changed_;  // the next wake-up: for the clock thread
  Scheduler scheduler_;                   // guarded by mutex_, as all below
  JobRecorders job_recorders_;
  std::map<std::string, std::uint64_t> asked_;  // tickets that clients wait for, by job
  bool asking_ = false;                         // ask() is under way
  CallMade asked_by_;                           // of make(), until its change has it
  std::string asked_about_;                     // the job, if any
  RecentCalls recent_calls_;
  std::optional<TimePoint> wakeup_;        // when the scheduler wants to be asked
  TimePoint awake_at_ = TimePoint::max();  // until when the clock sleeps, if it does
  TimePoint alive_at_{};                   // of the last event
  std::uint64_t events_ = 0;               // noted so far
  EventQuota event_quota_;
  TimePoint next_round_logged_{};  // when the log may tell of a round again
  NodeListener* listener_ = nullptr;
  std::vector<WorkListener*> work_listeners_;
  std::vector<NodeState> told_;  // by NodeId: what the listener knows
  // Jobs whose blobs are: those that run, unless they wait for room, and of those that wait in line
  // the ones whose room nobody needed.
  std::set<std::string> pinned_;
  bool is_loading_ = false;  // data of running jobs
  bool stopping_ = false;
  bool is_journal_closed_ = false;  // after its last commit
  std::vector<std::unique_ptr<NodeSession>>
      sessions_;  // by NodeId; null for those forgotten or unwatched
  std::vector<std::unique_ptr<NodeSession>> retired_;  // to be stopped
  std::vector<WatchNode> unwatched_;                   // for want of threads or descriptors
  TimePoint watch_again_{};                            // when to try them again

  std::thread clock_;
  ServerWork work_;
  // Data on their way back from the store: all of a job's in one part, since two jobs that had half
  // of theirs each could fill the room.
  SlicedWork loads_;
};

}  // namespace gradmill::coordinator
