#include "coordinator/serving/batcher.h"

#include <algorithm>
#include <utility>

#include "base/waiting.h"
#include "protocol/worker_faults.h"

namespace gradmill::coordinator {
namespace {

using RequestState = QueuedRequest::State;

void finish_request(QueuedRequest& request) {
  request.state.store(RequestState::kDone);
  request.state.notify_one();
}

void fail_request(QueuedRequest& request, ErrorCode code, const std::string& message) {
  request.error_code = code;
  request.error = message;
  finish_request(request);
}

void fail_queue(BatchQueue& queue, ErrorCode code, const std::string& message) {
  for (const auto& request : queue.pop_all()) {
    fail_request(*request, code, message);
  }
}

PredictionsView own_predictions(const QueuedRequest& request) {
  return request.predictions->view(request.model->layout)
      .part(request.first_row, request.rows.rows);
}

/// Gives each request its rows of a successful call, combined with those of its earlier attempts.
void assign_predictions(const RequestBatch& batch, const BatchOutcome& outcome, TimePoint sent_at) {
  std::size_t first_row = 0;
  for (const auto& request : batch) {
    request->sent_at = sent_at;
    if (request->predictions == nullptr) {
      request->predictions = outcome.predictions;
      request->first_row = first_row;
    } else {
      Predictions merged = merge_attempts(
          own_predictions(*request),
          outcome.predictions->view(request->model->layout).part(first_row, request->rows.rows));
      merged.compute_ns = outcome.predictions->compute_ns;
      request->predictions = std::make_shared<const Predictions>(std::move(merged));
      request->first_row = 0;
    }
    first_row += request->rows.rows;
  }
}

}  // namespace

Batcher::Batcher(const PredictorOptions& options,
                 NodeLinkFactory make_link,
                 ModelSource& models,
                 NodeHealthReporter report_health)
    : options_(options),
      models_(models),
      report_health_(std::move(report_health)),
      nodes_(std::move(make_link), options.calls_per_node) {
  if (options_.batch_delay.count() > 0) {
    timer_ = std::thread([this] { run_timer(); });
  }
}

Batcher::~Batcher() { stop(); }

void Batcher::stop() {
  Lock lock(mutex_);
  stopping_ = true;
  nodes_.disconnect_all();
  dispatch(std::move(lock));
  timer_changed_.notify_all();
  if (timer_.joinable()) {
    timer_.join();
  }
}

void Batcher::node_changed(const Node& node) {
  Lock lock(mutex_);
  nodes_.update(node);
  dispatch(std::move(lock));
}

std::map<std::string, TimePoint> Batcher::last_served() {
  const Lock lock(mutex_);
  return nodes_.last_served();
}

void Batcher::run(const std::shared_ptr<QueuedRequest>& request) {
  enqueue(request);
  for (;;) {
    request->state.wait(RequestState::kWaiting);
    if (request->state == RequestState::kDone) {
      break;
    }
    request->state = RequestState::kWaiting;
    send(std::move(request->call));
  }
  if (request->predictions == nullptr) {
    throw Error(request->error_code, request->error);
  }
  report_worker_faults(*request);
}

void Batcher::enqueue(const std::shared_ptr<QueuedRequest>& request) {
  Lock lock(mutex_);
  nodes_.check_filter(request->caller.nodes);
  BatchQueue& queue = queue_for(*request);
  if (!queue.empty() && (queue.size() >= options_.queued_requests_max ||
                         queue.rows() + request->rows.rows > options_.queued_rows_max)) {
    throw Error(ErrorCode::kUnavailable,
                "the prediction queue is full (the coordinator's --max-queued-rows and "
                "--max-queued-requests); try again");
  }
  queue.push_back(request);
  dispatch(std::move(lock));
}

BatchQueue& Batcher::queue_for(const QueuedRequest& request) {
  const auto found = std::ranges::find_if(
      queues_, [&](const BatchQueue& queue) { return queue.accepts(request); });
  return found == queues_.end() ? queues_.emplace_back() : *found;
}

void Batcher::dispatch(Lock lock) {
  const TimePoint now = TimePoint::clock::now();
  RequestBatch senders;
  std::list<BatchQueue> blocked;
  while (!queues_.empty()) {
    std::shared_ptr<QueuedRequest> sender =
        queues_.front().empty() ? nullptr : start_batch(queues_.front(), now);
    if (queues_.front().empty()) {
      queues_.pop_front();
    } else {
      std::list<BatchQueue>& target = sender == nullptr ? blocked : queues_;
      target.splice(target.end(), queues_, queues_.begin());
    }
    if (sender != nullptr) {
      senders.push_back(std::move(sender));
    }
  }
  queues_.swap(blocked);
  const bool has_backlog = !queues_.empty();
  lock.unlock();
  for (const auto& sender : senders) {
    sender->call.is_contended = has_backlog || sender->call.requests.size() > 1;
    sender->state.store(RequestState::kSending);
    sender->state.notify_one();
  }
}

std::shared_ptr<QueuedRequest> Batcher::start_batch(BatchQueue& queue, TimePoint now) try {
  if (stopping_) {
    throw Error(ErrorCode::kUnavailable, "the coordinator is stopping");
  }
  const QueuedRequest& oldest = queue.front();
  const Digest& model = oldest.model->file.digest;
  const std::optional<NodeId> node = nodes_.choose(
      model, oldest.caller.nodes, oldest.failed_on, now, oldest.model->backbone.has_value());
  if (!node) {
    return nullptr;
  }
  const auto rows = std::min<std::uint64_t>(queue.rows(), options_.batch_rows);
  if (const TimePoint due = oldest.queued_at + options_.batch_delay;
      now < due && rows < options_.batch_rows && !nodes_.is_idle(*node)) {
    if (!wake_at_ || due < *wake_at_) {
      wake_at_ = due;
      timer_changed_.notify_all();
    }
    return nullptr;
  }
  NodePool::Lease lease = nodes_.acquire(*node, model, rows);
  RequestBatch batch = queue.pop_batch(options_.batch_rows);
  std::shared_ptr<QueuedRequest> sender = batch.front();
  sender->call = {std::move(batch), std::move(lease)};
  return sender;
} catch (const Error& error) {
  fail_queue(queue, error.code(), error.what());
  return nullptr;
} catch (const std::exception&) {  // A connection needs memory and a descriptor.
  fail_queue(queue, ErrorCode::kUnavailable, message_for_peers() + "; try again later");
  return nullptr;
}

void Batcher::send(BatchCall call) {
  const TimePoint sent_at = TimePoint::clock::now();
  if (call.is_contended) {  // Otherwise, serve a client that has only closed its sending side.
    drop_disconnected(call.requests, sent_at);
  }
  BatchOutcome outcome;
  if (!call.requests.empty()) {
    if (listener_ != nullptr) {
      listener_->batch_sent(*call.requests.front()->model, total_rows(call.requests));
    }
    outcome = send_batch(call.requests, *call.lease.link, models_, options_.call_deadline);
  }
  report_health(call.lease, outcome);
  if (outcome.result == CallResult::kSucceeded) {
    assign_predictions(call.requests, outcome, sent_at);
  }

  const TimePoint now = TimePoint::clock::now();
  Lock lock(mutex_);
  nodes_.release(call.lease, outcome.result, outcome.message, now);
  if (outcome.result != CallResult::kSucceeded) {
    retry_or_fail(call, outcome, now);
    call.requests.clear();
  } else if (outcome.has_worker_fault) {
    retry_worker_faults(call, now);
  }
  dispatch(std::move(lock));  // The next batch starts before this one's threads wake up.
  for (const auto& request : call.requests) {
    finish_request(*request);
  }
}

// A client that times out and retries would otherwise queue behind its own abandoned requests.
void Batcher::drop_disconnected(RequestBatch& batch, TimePoint now) const {
  std::erase_if(batch, [&](const auto& request) {
    const bool has_left = now - request->started_at >= options_.long_wait &&
                          request->caller.has_left && request->caller.has_left();
    if (has_left) {
      fail_request(
          *request,
          ErrorCode::kUnavailable,
          "the connection was closed while other requests were queued; try again and keep it open");
    }
    return has_left;
  });
}

void Batcher::report_health(const NodePool::Lease& lease, const BatchOutcome& outcome) {
  const bool is_fault = outcome.result == CallResult::kNodeFault;
  const bool has_recovered =
      outcome.result == CallResult::kSucceeded && !outcome.has_worker_fault && lease.is_probe;
  if (!report_health_ || !(is_fault || has_recovered)) {
    return;
  }
  if (const Lock lock(mutex_); !nodes_.is_active(lease)) {
    return;  // An interrupted call reveals nothing about the node's current process.
  }
  report_health_(lease.node,
                 is_fault ? std::optional("failed to predict: " + outcome.message) : std::nullopt);
}

// A fault counts only once another node has succeeded. Otherwise, a client could keep all circuit
// breakers open by repeating one bad item.
void Batcher::report_worker_faults(const QueuedRequest& request) const {
  if (report_health_ && !request.worker_faults.empty() &&
      !find_worker_fault(own_predictions(request))) {
    for (const auto& [node, fault] : request.worker_faults) {
      report_health_(node, "failed to predict: " + std::string(row_error_text(fault)));
    }
  }
}

bool Batcher::may_retry(const QueuedRequest& request, TimePoint now) const {
  constexpr std::size_t kCallsPerRequestMax = 5;
  const std::size_t failures = request.failed_on.size();
  return failures < kCallsPerRequestMax &&
         (failures <= 1 || now - request.queued_at < options_.request_deadline);
}

void Batcher::retry_worker_faults(BatchCall& call, TimePoint now) {
  for (auto entry = call.requests.rbegin(); entry != call.requests.rend(); ++entry) {
    QueuedRequest& request = **entry;
    if (const std::optional<RowError> fault = find_worker_fault(own_predictions(request))) {
      request.worker_faults[call.lease.node] = *fault;
      request.failed_on.push_back(call.lease.node);
      if (may_retry(request, now) &&
          nodes_.has_untried(call.lease.model, request.caller.nodes, request.failed_on)) {
        queue_for(request).push_front(std::exchange(*entry, nullptr));
      }
    }
  }
  std::erase(call.requests, nullptr);
}

void Batcher::retry_or_fail(const BatchCall& call, const BatchOutcome& outcome, TimePoint now) {
  for (auto entry = call.requests.rbegin(); entry != call.requests.rend(); ++entry) {
    QueuedRequest& request = **entry;
    // A rejection costs no attempt, because that node is not asked for the model again.
    if (outcome.result == CallResult::kNodeFault) {
      request.failed_on.push_back(call.lease.node);
    }
    if (outcome.result == CallResult::kAborted) {
      fail_request(request, outcome.code, outcome.message);
    } else if (!may_retry(request, now)) {
      fail_request(request, outcome.code, "a compute node failed to predict: " + outcome.message);
    } else {
      queue_for(request).push_front(*entry);
    }
  }
}

void Batcher::run_timer() {
  for (;;) {
    Lock lock(mutex_);
    timer_changed_.wait(lock, [&] { return stopping_ || wake_at_; });
    if (stopping_) {
      return;
    }
    const TimePoint due = *wake_at_;
    wait_until(timer_changed_, lock, due);
    wake_at_.reset();
    dispatch(std::move(lock));
  }
}

}  // namespace gradmill::coordinator
