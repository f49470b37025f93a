// Queues online prediction requests and sends them to nodes in batches.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "coordinator/ports/node_listener.h"
#include "coordinator/serving/batch_sender.h"
#include "coordinator/serving/prediction_listener.h"

namespace gradmill::coordinator {

struct PredictorOptions {
  std::uint32_t batch_rows = 4096;            ///< Requests are merged up to this many rows.
  std::chrono::microseconds batch_delay{0};   ///< How long a batch for a busy node waits to fill.
  std::uint64_t queued_rows_max = 1U << 20U;  ///< Per queue. Further requests are rejected.
  std::uint32_t queued_requests_max = 1024;   ///< Per queue.
  std::uint32_t calls_per_node = 2;           ///< Concurrent calls, each with its own connection.
  std::chrono::milliseconds call_deadline{3000};       ///< Excluding computation.
  std::chrono::milliseconds request_deadline{10'000};  ///< Only a first retry may start later.
  std::chrono::milliseconds long_wait{1000};  ///< Older requests are checked for a disconnection.
};

/// One FIFO queue per model and node filter, served round-robin. A failed batch is retried on
/// another node.
///
/// The thread of a batch's oldest request makes the call (the Leader/Followers pattern), so a
/// request to an idle cluster needs no context switch. Thread-safe.
class Batcher {
 public:
  /// `models` must outlive the batcher. `report_health` may be empty.
  Batcher(const PredictorOptions& options,
          NodeLinkFactory make_link,
          ModelSource& models,
          NodeHealthReporter report_health);
  Batcher(const Batcher&) = delete;
  Batcher& operator=(const Batcher&) = delete;
  ~Batcher();

  /// Blocks until the request has its predictions. Throws as RemotePredictor::predict() does.
  void run(const std::shared_ptr<QueuedRequest>& request);

  /// Reports batch sizes to `listener`. Call before the first request.
  void set_listener(PredictionListener& listener) { listener_ = &listener; }
  void node_changed(const Node& node);
  /// See NodePool::last_served().
  [[nodiscard]] std::map<std::string, TimePoint> last_served();
  /// Fails all current and future requests.
  void stop();

 private:
  using Lock = std::unique_lock<std::mutex>;

  void enqueue(const std::shared_ptr<QueuedRequest>& request);
  void send(BatchCall call);
  void drop_disconnected(RequestBatch& batch, TimePoint now) const;
  void report_health(const NodePool::Lease& lease, const BatchOutcome& outcome);
  void report_worker_faults(const QueuedRequest& request) const;
  void run_timer();

  // These require the lock.
  [[nodiscard]] BatchQueue& queue_for(const QueuedRequest& request);
  [[nodiscard]] bool may_retry(const QueuedRequest& request, TimePoint now) const;
  /// Moves the requests with worker faults from `call` back to their queue, if another node can
  /// try.
  void retry_worker_faults(BatchCall& call, TimePoint now);
  void retry_or_fail(const BatchCall& call, const BatchOutcome& outcome, TimePoint now);
  /// Starts every batch that can start, releases the lock, and wakes the senders.
  void dispatch(Lock lock);
  /// Assigns the next batch to a node and returns its sender, or null if there is none. Fails the
  /// queued requests if no node can serve them.
  [[nodiscard]] std::shared_ptr<QueuedRequest> start_batch(BatchQueue& queue, TimePoint now);

  const PredictorOptions options_;
  ModelSource& models_;
  const NodeHealthReporter report_health_;
  PredictionListener* listener_ = nullptr;

  std::mutex mutex_;  // Guards the members below. Never held during a call or a health report.
  NodePool nodes_;
  std::list<BatchQueue> queues_;  // Least recently served first.
  bool stopping_ = false;
  std::optional<TimePoint> wake_at_;  // When the first delayed batch is due.
  std::condition_variable timer_changed_;
  std::thread timer_;  // Runs only with a batch delay.
};

}  // namespace gradmill::coordinator
