// The coordinator: the scheduler with threads, time and nodes around it.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <wire/coordinator_types.h>

#include "coordinator/ports/job_store.h"
#include "coordinator/service/blob_repository.h"
#include "coordinator/service/durable_calls.h"
#include "coordinator/service/garbage_collector.h"
#include "coordinator/service/job_removal.h"
#include "coordinator/service/job_results.h"
#include "coordinator/service/job_service.h"
#include "coordinator/service/journal.h"
#include "coordinator/service/membership.h"
#include "coordinator/service/model_keeper.h"
#include "coordinator/service/model_service.h"
#include "coordinator/service/node_sessions.h"
#include "coordinator/service/note_log.h"
#include "coordinator/service/server_work.h"
#include "coordinator/service/shared_scheduler.h"
#include "coordinator/service/statistics/job_recorders.h"
#include "coordinator/service/submissions.h"
#include "coordinator/service/work_listener.h"

namespace gradmill::coordinator {

struct CoordinatorOptions {
  SchedulerOptions scheduler;  ///< Its epoch and clock are set here.
  std::chrono::milliseconds heartbeat_interval{1000};
  CacheOptions cache{};
  std::uint32_t jobs_max = 1000;  ///< That have not ended.
};

/// Puts the parts together, starts and stops their threads, brings the events of nodes to the
/// scheduler, and hands its actions to the parts. No part knows it. Thread-safe.
class Coordinator final : private NodeEvents {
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
  void tell_of_nodes(NodeListener& listener) { sessions_.tell_of_nodes(listener); }
  /// Tells `listener`, beside any others, of offers and records, from start() on. It must live
  /// until stop().
  void tell_of_work(WorkListener& listener) { work_listeners_.push_back(&listener); }
  /// Takes up the jobs of the state where they were.
  void start();
  /// Makes durable what is finished, wakes followers and joins all threads. Within seconds. Jobs go
  /// on with the next start.
  void stop();

  // What clients ask for.
  [[nodiscard]] BlobRepository& blobs() noexcept { return blobs_; }
  [[nodiscard]] GarbageCollector& collector() noexcept { return collector_; }
  [[nodiscard]] Submissions& submissions() noexcept { return submissions_; }
  [[nodiscard]] JobService& jobs() noexcept { return jobs_; }
  [[nodiscard]] JobResults& results() noexcept { return results_; }
  [[nodiscard]] JobRemoval& removal() noexcept { return removal_; }
  [[nodiscard]] Membership& membership() noexcept { return membership_; }
  [[nodiscard]] ModelService& models() noexcept { return models_; }

  /// How the coordinator itself stands.
  [[nodiscard]] wire::CoordinatorStatus status();
  /// Throws Error(kUnavailable) if the coordinator is stopping.
  void check_serving() const { static_cast<void>(scheduler_.lock_running()); }
  /// Throws the store's error while commits are failing.
  void check_store() { calls_.check_store(); }
  /// Durable on return, and a `call` is as in DurableCalls. Throws Error(kFailed) if the store
  /// cannot take it.
  void set_scheduling(SchedulingMode mode, const std::string& call = {});
  [[nodiscard]] SchedulingMode scheduling();
  /// Places tasks by the policy of this name until the process ends. Throws Error(kInvalidInput).
  void set_policy(std::string_view name);

 private:
  /// Takes up what was stored.
  void restore();
  void keep_time();
  [[nodiscard]] ServerWork::Hooks hooks_of_work();
  [[nodiscard]] Journal::Hooks hooks_of_journal();
  /// In the journal's thread.
  void saved(std::uint64_t ticket);
  /// Returns the size of the store, or its last known size during an outage.
  [[nodiscard]] std::uint64_t store_bytes();
  /// See ModelService::Change.
  void change_models(const CallMade& call,
                     const ModelService::Edit& edit,
                     const ModelService::Again& again);

  // coordinator_events.cc

  void heartbeat(NodeId node, const Heartbeat& beat) override;
  void heartbeat_missed(NodeId node, const std::string& why) override;
  void node_gone(NodeId node, const std::string& why, Duration took) override;
  void found_no_node(NodeId node, const std::string& what, Duration took) override;
  void task_taken(const TaskId& task) override;
  void task_accepted(const TaskId& task) override;
  void keep(TaskResult& result) override;
  void task_ended(NodeId node, const TaskId& task, TaskOutcome outcome) override;
  [[nodiscard]] std::vector<std::string> live_jobs() override;
  [[nodiscard]] Blob load_input(const std::string& job, const BlobRef& ref) override;
  /// The result of a task, which the statistics count if the scheduler does.
  [[nodiscard]] Actions task_done(NodeId node,
                                  const TaskId& task,
                                  TaskResult result,
                                  TimePoint now);
  /// Handles an event of what changes the state of a node, which the listener hears of.
  template <class Event>
  void handle_of(NodeId node, const Event& event) {
    scheduler_.handle([&](TimePoint now) {
      Actions actions = event(now);
      sessions_.tell_of_node(node);
      return actions;
    });
  }

  // coordinator_actions.cc, with the lock.

  void enact(Actions actions);
  void enact(SendOffer action);
  void enact(const CancelTask& action) { sessions_.of(action.node)->cancel(action.task); }
  void enact(const EndCalls& action) { sessions_.of(action.node)->end_calls(); }
  void enact(const WatchNode& action) { sessions_.watch(action); }
  void enact(const UnwatchNode& action) { sessions_.unwatch(action); }
  void enact(AggregateRound action);
  void enact(const ValidateRound& action) { work_.add(scheduler_.job_at(action.job), action); }
  void enact(const MakeVersion& action) { work_.add_version(scheduler_.job_at(action.job)); }
  void enact(Save action);
  void enact(SaveStart action);
  void enact(const JobPaused& action) { work_.forget_rows(action.number); }
  void enact(const ReleaseJob& action);
  void enact(Note action) { notes_.add(std::move(action)); }
  /// What the store is to know of a job that ends, or to forget with it.
  void complete(Record& record);

  const TimePoint started_at_ = std::chrono::steady_clock::now();
  const CoordinatorOptions options_;
  JobStore& store_;
  std::atomic<std::uint64_t> store_bytes_ = 0;
  StoredState stored_;  // until it is restored
  std::vector<WorkListener*> work_listeners_;
  BlobRepository blobs_;
  ModelKeeper model_keeper_;
  ModelService models_;
  GarbageCollector collector_;
  Journal journal_;

  SharedScheduler scheduler_;
  JobRecorders job_recorders_;  // guarded by the scheduler's lock, as the next three
  DurableCalls calls_;
  NoteLog notes_;
  NodeSessions sessions_;
  ServerWork work_;
  std::thread clock_;

  Submissions submissions_;
  JobService jobs_;
  JobResults results_;
  JobRemoval removal_;
  Membership membership_;
};

}  // namespace gradmill::coordinator
