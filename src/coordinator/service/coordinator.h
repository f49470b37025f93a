// The coordinator: connects the scheduler to threads, the clock, the store and the nodes.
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
#include "coordinator/ports/node_events.h"
#include "coordinator/ports/node_listener.h"
#include "coordinator/service/allowed_buckets.h"
#include "coordinator/service/blob_repository.h"
#include "coordinator/service/durable_calls.h"
#include "coordinator/service/durable_registry.h"
#include "coordinator/service/garbage_collector.h"
#include "coordinator/service/job_computations.h"
#include "coordinator/service/job_removal.h"
#include "coordinator/service/job_results.h"
#include "coordinator/service/job_service.h"
#include "coordinator/service/journal.h"
#include "coordinator/service/membership.h"
#include "coordinator/service/model_service.h"
#include "coordinator/service/node_sessions.h"
#include "coordinator/service/note_log.h"
#include "coordinator/service/shared_scheduler.h"
#include "coordinator/service/submissions.h"
#include "coordinator/service/work_listener.h"
#include "coordinator/statistics/job_recorders.h"
#include "coordinator/statistics/task_timer.h"
#include "model/evaluation/validation_rows.h"
#include "pipeline/embed/embedding_cache.h"

namespace gradmill::coordinator {

struct CoordinatorOptions {
  SchedulerOptions scheduler;  ///< The coordinator sets its epoch, mode and wall time.
  std::chrono::milliseconds heartbeat_interval{1000};
  CacheOptions cache{};
  std::uint32_t jobs_max = 1000;       ///< The maximum number of unfinished jobs.
  std::uint32_t unfetched_max = 5000;  ///< With this many unfetched results, new jobs are refused.
  pipeline::EmbeddingCacheOptions embedding_cache{};
  BucketRules bucket_rules{};
  std::shared_ptr<SigningBuckets> buckets{};  ///< May be null if the rules allow nothing.
  bool has_direct_transfers = true;           ///< Whether nodes may use S3 themselves.
};

/// Owns the service's components and their threads. Passes node events to the scheduler, and the
/// scheduler's actions to the components, which do not depend on this class. Thread-safe.
class Coordinator final : private NodeEvents {
 public:
  /// `state` is the result of `store.load()`. The store must outlive the coordinator.
  Coordinator(const CoordinatorOptions& options,
              std::unique_ptr<Policy> policy,
              const std::vector<Address>& nodes,
              NodeLinkFactory make_link,
              JobStore& store,
              StoredState state);
  Coordinator(const Coordinator&) = delete;
  Coordinator& operator=(const Coordinator&) = delete;
  // NOLINTNEXTLINE(bugprone-exception-escape): stop() throws only because of a bug
  ~Coordinator() override;

  /// Sets the listener for node changes. Call it before start(); `listener` must live until stop().
  void set_node_listener(NodeListener& listener) { node_listener_ = &listener; }
  /// Adds a listener for attempts and records, under the same conditions.
  void add_work_listener(WorkListener& listener) { work_listeners_.push_back(&listener); }
  /// Starts the threads and resumes the stored jobs.
  void start();
  /// Commits finished work, wakes waiting clients and joins all threads, within a few seconds.
  /// Unfinished jobs resume after the next start.
  void stop();

  // The components that serve client requests.
  [[nodiscard]] BlobRepository& blobs() noexcept { return blobs_; }
  [[nodiscard]] const std::shared_ptr<AllowedBuckets>& buckets() noexcept { return buckets_; }
  [[nodiscard]] JobStore& store() noexcept { return store_; }
  [[nodiscard]] GarbageCollector& collector() noexcept { return collector_; }
  [[nodiscard]] Submissions& submissions() noexcept { return submissions_; }
  [[nodiscard]] JobService& jobs() noexcept { return jobs_; }
  [[nodiscard]] JobResults& results() noexcept { return results_; }
  [[nodiscard]] JobRemoval& removal() noexcept { return removal_; }
  [[nodiscard]] Membership& membership() noexcept { return membership_; }
  [[nodiscard]] ModelService& models() noexcept { return models_; }

  /// Returns the coordinator's version and uptime, and its job and node counts.
  [[nodiscard]] wire::CoordinatorStatus status();
  /// Throws Error(kUnavailable) if the coordinator is stopping.
  void check_serving() const { static_cast<void>(scheduler_.lock_running()); }
  /// Returns the health of the store, with the disk of the cache as the volume "cache".
  [[nodiscard]] StoreHealth store_health();
  /// Sets the scheduling mode durably; see DurableCalls for `call` and the errors.
  void set_scheduling(SchedulingMode mode, const std::string& call = {});
  [[nodiscard]] SchedulingMode scheduling();
  /// Switches the placement policy until the process exits. Throws Error(kInvalidInput).
  void set_policy(std::string_view name);

  /// Reports the outcome of an online prediction; see NodeHealthReporter.
  void node_served(NodeId node, const std::optional<std::string>& fault);

 private:
  void restore();
  void run_clock();
  [[nodiscard]] job::BlobLoader input_loader();
  [[nodiscard]] KindFactory kind_factory();
  [[nodiscard]] Journal::Hooks journal_hooks();
  /// Runs on the journal's thread.
  void saved(std::uint64_t ticket);
  /// Adds the space that the store uses, or only its last known size during an outage.
  void report_space(wire::CoordinatorStatus& status);
  /// See ModelService::Change.
  void change_models(const CallMade& call,
                     const ModelService::Edit& edit,
                     const ModelService::OnRetry& on_retry);

  // coordinator_events.cc

  void heartbeat(NodeId node, const Heartbeat& beat) override;
  void heartbeat_missed(NodeId node, const std::string& why) override;
  void node_gone(NodeId node, const std::string& why) override;
  void found_no_node(NodeId node, const std::string& what) override;
  void attempt_running(NodeId node, const TaskId& task, ml::FitProgress progress) override;
  void attempt_ended(NodeId node, const TaskId& task, AttemptOutcome outcome) override;
  [[nodiscard]] Blob load(const BlobRef& ref) override { return blobs_.load_input(ref); }
  [[nodiscard]] ObjectStores object_stores() override;
  /// Passes an outcome to the listeners, the scheduler and the statistics. Requires the lock.
  [[nodiscard]] Actions end_attempt(NodeId node,
                                    const TaskId& task,
                                    AttemptOutcome outcome,
                                    TimePoint now);

  // coordinator_actions.cc; all require the lock.
  void perform_all(Actions actions);
  void perform(StartAttempt action);
  void perform(const YieldAttempt& action);
  void perform(const CancelAttempt& action);
  void perform(const AbortCalls& action);
  void perform(Compute action);
  void perform(const StopComputations& action);
  void perform(Save action);
  void perform(const WatchNode& action);
  void perform(const UnwatchNode& action);
  void perform(const NodeChanged& action);
  void perform(const Finalize& action);
  void perform(const JobEnded& action);
  void perform(Note action);

  const TimePoint started_at_ = std::chrono::steady_clock::now();
  const CoordinatorOptions options_;
  JobStore& store_;
  std::atomic<std::uint64_t> store_bytes_ = 0;
  StoredState stored_;  // Emptied by restore().
  NodeListener* node_listener_ = nullptr;
  std::vector<WorkListener*> work_listeners_;
  BlobRepository blobs_;
  const std::shared_ptr<AllowedBuckets> buckets_;
  evaluation::ValidationCacheBudget validation_cache_;
  DurableRegistry durable_registry_;
  ModelService models_;
  GarbageCollector collector_;
  Journal journal_;

  SharedScheduler scheduler_;
  JobRecorders job_recorders_;  // The scheduler's lock guards this and the next five.
  TaskTimer task_timer_;
  DurableCalls calls_;
  NoteLog notes_;
  NodeSessions sessions_;
  JobComputations computations_;
  std::thread clock_;

  Submissions submissions_;
  JobService jobs_;
  JobResults results_;
  JobRemoval removal_;
  Membership membership_;
};

}  // namespace gradmill::coordinator
