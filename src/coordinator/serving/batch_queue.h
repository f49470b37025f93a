// Dynamic batching: queued prediction requests leave in batches, first in, first out.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "coordinator/serving/node_pool.h"
#include "protocol/prediction.h"

namespace gradmill::coordinator {

/// The per-request options of an online prediction.
struct PredictionCaller {
  NodeFilter nodes{};
  /// If set, returns whether the client has disconnected. Any thread may call it.
  std::function<bool()> has_left{};
  bool is_monitored = true;  ///< Whether input monitoring counts the rows.
};

struct QueuedRequest;
using RequestBatch = std::vector<std::shared_ptr<QueuedRequest>>;

/// A batch and the connection that is reserved for it.
struct BatchCall {
  RequestBatch requests;
  NodePool::Lease lease;
  bool is_contended = false;  ///< Whether more than one request was queued.
};

/// Rows that fit in one call to a node, and their result. The predictor's lock guards a queued
/// request; a dispatched request belongs to the thread that sends its batch.
struct QueuedRequest {
  enum class State : int { kWaiting, kSending, kDone };

  std::shared_ptr<const ServedModel> model;
  RawRows rows;
  PredictionCaller caller;
  TimePoint started_at{};  ///< When the client's request, which may have several chunks, began.
  TimePoint queued_at{};
  TimePoint sent_at{};
  std::vector<NodeId> failed_on;  ///< The node of each failed attempt.
  /// The nodes whose workers failed on some rows. `predictions` then has the best result so far.
  std::map<NodeId, RowError> worker_faults;

  /// Publishes the members below to the request's own thread, which waits on it.
  std::atomic<State> state = State::kWaiting;
  BatchCall call;                                  ///< For kSending: the batch to send.
  std::shared_ptr<const Predictions> predictions;  ///< For kDone: of the whole batch, or null.
  std::size_t first_row = 0;                       ///< This request's offset in `predictions`.
  ErrorCode error_code = ErrorCode::kUnavailable;  ///< If `predictions` is null.
  std::string error;
};

/// The queued requests that share a model, an element type and a node filter. Not thread-safe.
class BatchQueue {
 public:
  [[nodiscard]] bool empty() const { return requests_.empty(); }
  [[nodiscard]] std::size_t size() const { return requests_.size(); }
  [[nodiscard]] std::uint64_t rows() const { return rows_; }
  /// Returns the oldest request. The queue must not be empty.
  [[nodiscard]] const QueuedRequest& front() const { return *requests_.front(); }
  /// Returns whether `request` can be batched with the queued requests.
  [[nodiscard]] bool accepts(const QueuedRequest& request) const;

  void push_back(std::shared_ptr<QueuedRequest> request);
  void push_front(std::shared_ptr<QueuedRequest> request);
  /// Removes the oldest request, and its successors as far as `rows_max` and the size of a call
  /// allow. A retry joins only a request that avoids the same nodes. The queue must not be empty.
  [[nodiscard]] RequestBatch pop_batch(std::uint64_t rows_max);
  [[nodiscard]] RequestBatch pop_all();

 private:
  std::list<std::shared_ptr<QueuedRequest>> requests_;
  std::uint64_t rows_ = 0;
};

/// Returns the total number of rows in a batch.
[[nodiscard]] std::uint32_t total_rows(const RequestBatch& batch);

}  // namespace gradmill::coordinator
