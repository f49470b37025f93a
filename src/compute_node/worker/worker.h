// The core of a compute node: runs task attempts in a fixed number of slots.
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
#include <string>
#include <thread>
#include <vector>

#include "base/time.h"
#include "compute_node/worker/cluster_fence.h"
#include "compute_node/worker/decision_log.h"
#include "compute_node/worker/load_simulation.h"
#include "compute_node/worker/staged_task.h"
#include "compute_node/worker/usage_meter.h"
#include "protocol/task.h"

namespace gradmill::node {

/// Optional hooks for fault injection, called on the thread that runs an attempt.
struct TaskFaults {
  std::function<void()> begin;
  /// Returns the delay to add to an attempt that has computed for `compute`.
  std::function<std::chrono::nanoseconds(std::chrono::nanoseconds compute)> slowdown_delay;
  /// May damage a computed result, before any part of it leaves the node.
  std::function<void(TaskResponse&)> corrupt{};
};

struct WorkerOptions {
  std::string name{};
  std::string runtime{};                       ///< See NodeHello::runtime.
  std::string finetune_runtime{};              ///< See NodeHello::finetune_runtime.
  std::vector<std::string> sandbox_missing{};  ///< See NodeHello::sandbox_missing.
  std::uint32_t slots = 1;                     ///< The number of concurrent attempts.
  int threads = 1;                             ///< Per attempt.
  std::chrono::milliseconds load_delay{3000};
  CacheOptions cache{};
  std::uint64_t sample_cache_bytes = std::uint64_t{1} << 30U;
  std::uint64_t model_cache_bytes = std::uint64_t{1} << 30U;
  TaskFaults faults{};
  DecisionLog::Sink log_decision{};
  TimeSource now = TimePoint::clock::now;  ///< For expiry and fencing. Must be thread-safe.
};

/// Runs the attempts of one coordinator and holds their results until they are fetched.
///
/// An attempt waits for its inputs, then occupies a slot, then has a result. Methods that take a
/// fence throw like ClusterFence::admit(); when another coordinator takes over, all attempts are
/// cancelled. Thread-safe.
class Worker {
 public:
  /// A running attempt is cancelled if it is not polled for this long.
  static constexpr std::chrono::seconds kPollTimeout{5};
  /// An attempt without a slot is forgotten if its inputs or its result do not move for this long.
  static constexpr std::chrono::seconds kTransferTimeout{30};

  /// Throws Error(kFailed) if the threads cannot be started.
  Worker(WorkerOptions options, LoadSimulation load);
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;
  ~Worker();

  [[nodiscard]] NodeHello hello() const;
  [[nodiscard]] Heartbeat heartbeat(const Fence& fence);
  /// Checks the fence of a request that involves no attempt.
  void admit(const Fence& fence);

  /// Starts an attempt and waits up to `wait` for it to end. Idempotent. After kMissing, upload
  /// the blobs and repeat the call.
  [[nodiscard]] TaskResponse run(const Fence& fence, TaskRequest request, Duration wait);
  /// Waits up to `wait` for an attempt to end. `yield` asks a fit to end with a checkpoint.
  [[nodiscard]] TaskResponse poll(const Fence& fence, const TaskId& id, bool yield, Duration wait);
  /// Stops and forgets an attempt. Waits up to 2 s for its slot to become free.
  void cancel(const Fence& fence, const TaskId& id);
  /// Forgets an attempt and its result, unless it is running.
  void release(const Fence& fence, const TaskId& id);

  /// Records that an upload has progressed, so that the attempts that wait for it do not expire.
  void note_upload(const Fence& fence, const Digest& blob);
  /// Caches an uploaded blob and pins it for the attempts that wait for it.
  void put_blob(const Fence& fence, const Blob& blob);
  /// Returns the output or a payload of an attempt. Throws Error(kNotFound).
  [[nodiscard]] Blob get_blob(const Fence& fence, const BlobRef& blob);
  /// Records that such a blob has left the node. Returns whether the attempt's whole result has.
  bool note_delivery(const Fence& fence, const TaskId& id, const Digest& blob);
  /// Records that a transfer for an attempt is in progress, so that the attempt does not expire.
  void note_transfer(const Fence& fence, const TaskId& id);
  [[nodiscard]] BlobCache& blobs() noexcept { return caches_.blobs; }
  [[nodiscard]] ModelCache& models() noexcept { return caches_.models; }

  /// Applies the timeouts and measures resource use. The worker itself calls it twice a second.
  void tick();
  /// Stops accepting attempts and asks fits to yield. Waits up to `grace` for the coordinator to
  /// fetch the results and to learn of the shutdown, then cancels what still runs.
  void leave(Duration grace);
  /// Waits up to `wait` for all slots to become free, and returns whether they are.
  [[nodiscard]] bool drain(Duration wait);

  [[nodiscard]] std::uint32_t busy_slots() const;
  /// See ClusterFence::last_heard().
  [[nodiscard]] TimePoint last_heard(const std::string& cluster) const;

 private:
  struct Attempt;
  using AttemptPtr = std::shared_ptr<Attempt>;
  using Lock = std::unique_lock<std::mutex>;

  /// Takes the lock and checks the fence.
  [[nodiscard]] Lock enter(const Fence& fence);

  // These methods require the lock.
  [[nodiscard]] AttemptPtr find(const TaskId& id) const;
  /// Returns the response to a request that the node does not accept.
  [[nodiscard]] std::optional<TaskResponse> reject(const TaskRequest& request) const;
  [[nodiscard]] TaskResponse await(Lock& lock, Attempt& attempt, Duration wait);
  void forget_if(const std::function<bool(const Attempt&)>& matches);
  void forget(const TaskId& id);
  void evict_previous_weights(const TaskRequest& request);

  void run_slot();
  void run_ticks();
  [[nodiscard]] TaskResponse execute(Attempt& attempt, job::TaskRunner& runner);

  const WorkerOptions options_;
  const LoadSimulation load_;
  const std::string incarnation_;
  const TimePoint started_at_;
  NodeCaches caches_;
  DecisionLog decisions_;
  std::vector<std::thread> threads_;

  mutable std::mutex mutex_;  // Guards the members below.
  std::condition_variable changed_;
  std::condition_variable queued_;
  std::condition_variable stopped_;
  ClusterFence fence_;
  UsageMeter meter_;
  LruCache<std::string, Digest> latest_weights_;  // By job.
  std::map<TaskId, AttemptPtr> attempts_;
  std::deque<AttemptPtr> queue_;
  std::uint32_t busy_slots_ = 0;  // Includes cancelled attempts that have yet to stop.
  bool leaving_ = false;
  std::uint32_t leaving_heartbeats_ = 0;  // Those answered since leave(), under the current fence.
  bool stopping_ = false;
};

}  // namespace gradmill::node
