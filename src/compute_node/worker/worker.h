// The compute node: takes offers, works on them, keeps results until they are fetched.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/blob.h"
#include "base/blob_cache.h"
#include "compute_node/prediction/model_cache.h"
#include "compute_node/worker/arrivals.h"
#include "compute_node/worker/fence_table.h"
#include "compute_node/worker/load_simulation.h"
#include "compute_node/worker/node_task.h"
#include "compute_node/worker/sample_cache.h"
#include "compute_node/worker/slot_turns.h"
#include "ml/trainer.h"
#include "protocol/task.h"

namespace gradmill::node {

/// What is done to tasks on purpose; empty functions: nothing. Called by the threads that work on
/// them.
struct TaskFaults {
  std::function<void()> begin;  ///< A task begins.
  /// A task has computed for so long: how much longer it is to take.
  std::function<std::chrono::nanoseconds(std::chrono::nanoseconds compute)> hold_back;
};

struct WorkerOptions {
  std::uint32_t slots = 1;  ///< Tasks at a time.
  int threads = 1;          ///< Threads of one task.
  std::chrono::milliseconds load_delay{3000};
  CacheOptions cache{};
  std::uint64_t sample_cache_bytes = std::uint64_t{128} << 20U;  ///< Bound on decoded shards.
  std::uint64_t model_cache_bytes = std::uint64_t{1} << 30U;     ///< Bound on the models kept.
  /// While results that nobody has fetched take so much, and are as many as the slots, offers are
  /// turned away.
  std::uint64_t result_bytes_max = std::uint64_t{1} << 28U;
  /// A coordinator that is not heard of for this long loses its tasks.
  std::chrono::milliseconds lease{30'000};
  /// A coordinator that does not ask for a task for this long has forgotten it, or is gone.
  std::chrono::milliseconds orphaned_after{5000};
  /// The same if another coordinator wants the slot, which knows nothing of the task. After one
  /// lost call the owner may take 11 s to ask again: its deadline, the node's time aside, and a new
  /// connection.
  std::chrono::milliseconds orphaned_for_others_after{15'000};
  TaskFaults faults{};
};

/// Does what one or more coordinators ask. A result stays until its coordinator has it, or the job
/// goes on without it. Thread-safe; owns its threads. Requests of a coordinator's earlier start
/// throw Error(kNotAllowed).
class Worker {
 public:
  /// Throws Error(kFailed) if there are not enough threads for all slots.
  Worker(const WorkerOptions& options, LoadSimulation load);
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;
  ~Worker();

  [[nodiscard]] NodeHello hello() const;

  /// Decides an offer; if it is accepted, waits up to `wait` for its end. A task whose content is
  /// already here under another offer is taken over rather than begun again.
  [[nodiscard]] TaskAnswer run(const Fence& fence,
                               TaskRequest request,
                               std::chrono::milliseconds wait);
  /// How the offer stands, once it has ended or after `wait`.
  [[nodiscard]] TaskAnswer poll(const Fence& fence,
                                const TaskId& task,
                                std::chrono::milliseconds wait);
  /// The coordinator has what it wanted of the offer's result, which is no longer kept.
  void release(const Fence& fence, const TaskId& task);
  /// Ends the task if it is here under this offer; returns once it no longer runs, or after 2 s.
  void cancel(const Fence& fence, const TaskId& task);
  /// Drops what is here for jobs of this coordinator that two lists in a row lack. Returns the
  /// number of tasks that hold a slot.
  std::uint32_t heartbeat(const Fence& fence, const std::vector<std::string>& live_jobs);
  /// The slots that the coordinator should leave to others; less than all.
  [[nodiscard]] std::uint32_t slots_of_others(const std::string& coordinator);
  /// Notes that the coordinator asked for something that is no task.
  void admit(const Fence& fence);
  /// The cache of shards and weights, which also buffers incoming blobs.
  [[nodiscard]] BlobCache& blobs() noexcept { return blobs_; }
  /// What it predicts by.
  [[nodiscard]] ModelCache& models() noexcept { return models_; }
  /// Notes that a piece of the blob came: offers that wait for it are not forgotten. Throws
  /// Error(kInvalidInput) if more is to come of a model that is too large to predict by.
  void expect_blob(const Fence& fence, const Digest& blob, std::uint64_t piece_bytes = 0);
  /// Takes a blob for an offer that is to come.
  void put_blob(const Fence& fence, const Blob& blob);
  /// The delta of a finished task. Throws Error(kNotFound).
  [[nodiscard]] Blob get_blob(const Fence& fence, const BlobRef& blob);
  /// The last byte of that delta went out: from now on it makes room for others if need be.
  void has_fetched(const Fence& fence, const BlobRef& blob);

  /// Takes no more offers, lets what runs end within `grace` and then ends it: pollers are told it
  /// was cancelled. Within that time coordinators are to hear by a heartbeat that the node leaves.
  void leave(std::chrono::milliseconds grace);
  [[nodiscard]] bool leaving() const;
  /// Whether no task is being worked on any more, now or within `wait`.
  [[nodiscard]] bool drain(std::chrono::milliseconds wait);

  /// When this coordinator last asked anything; the epoch of the clock if never.
  [[nodiscard]] TimePoint last_heard(const std::string& coordinator) const;
  /// Since construction.
  [[nodiscard]] std::chrono::milliseconds uptime() const;

 private:
  using Tasks = Arrivals::Tasks;
  using JobKey = std::pair<std::string, std::string>;  // Coordinator and job.

  [[nodiscard]] TaskAnswer wait_for(std::unique_lock<std::mutex>& lock,
                                    const std::shared_ptr<NodeTask>& task,
                                    const TaskId& id,
                                    std::chrono::milliseconds wait);
  [[nodiscard]] std::shared_ptr<NodeTask> take_over(const TaskKey& key, const TaskRequest& request);
  [[nodiscard]] std::optional<TaskAnswer> turn_away(const TaskKey& key, const TaskRequest& request);
  /// The answer to an offer that has to wait.
  [[nodiscard]] TaskAnswer busy_for(const std::string& coordinator, const TaskId& task);
  [[nodiscard]] bool has_room_for_results();
  [[nodiscard]] std::shared_ptr<NodeTask> task_with_result(const BlobRef& blob) const;
  /// The offer with what has come for it, if it was here before.
  [[nodiscard]] std::shared_ptr<NodeTask> begin(const TaskKey& key, TaskRequest request);
  void drop(const TaskKey& key);
  void drop_unlisted(Tasks& tasks, const Fence& fence, const std::vector<std::string>& live_jobs);
  void forget_rounds_before(const std::string& coordinator, const TaskId& newest);
  /// If all slots are taken, ends a task that its coordinator has forgotten. Until a slot is wanted
  /// such a task runs on, since an offer may still take it over.
  void free_slot_of_orphan(const Fence& offering);
  /// Erases the weights of the job's previous round, which would otherwise push shards out of the
  /// cache.
  void replace_weights(const JobKey& job, const Digest& weights);
  void erase_weights_if(const std::function<bool(const JobKey&)>& is_over);
  void work();
  void execute(NodeTask& task, ml::Trainer& trainer);
  void watch_leases();

  const WorkerOptions options_;
  const LoadSimulation load_;
  const std::string incarnation_;
  const TimePoint started_ = std::chrono::steady_clock::now();
  SampleCache samples_;
  BlobCache blobs_;
  ModelCache models_;

  mutable std::mutex mutex_;
  std::condition_variable_any changed_;  // tasks: for those who wait for an end
  std::condition_variable queued_;       // for the threads that work
  std::condition_variable stopped_;      // for the watch on leases
  FenceTable fences_;                    // guarded by mutex_, as all below
  SlotTurns turns_;
  Arrivals arrivals_;
  std::map<JobKey, Digest> latest_weights_;
  Tasks tasks_;                                  // accepted
  std::deque<std::shared_ptr<NodeTask>> queue_;  // those not begun
  std::uint32_t busy_ = 0;                       // those not ended
  bool leaving_ = false;
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace gradmill::node
