#include "coordinator/service/prediction/remote_predictor.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "base/error.h"
#include "base/event_log.h"
#include "protocol/model_name.h"

namespace gradmill::coordinator {
namespace {

using Clock = std::chrono::steady_clock;

// A request that failed so often on its way is not tried again.
constexpr int kTriesOfBatchMax = 5;
// A node that still lacks a model after so many deliveries is at fault.
constexpr int kPredictionDeliveriesMax = 3;

[[nodiscard]] Error no_node() {
  return {ErrorCode::kUnavailable, "no compute node can predict now; see client node list"};
}

[[nodiscard]] Error stopping() { return {ErrorCode::kUnavailable, "the coordinator is stopping"}; }

bool may_pass(const Error& error) {
  return error.code() == ErrorCode::kUnreachable || error.code() == ErrorCode::kUnavailable;
}

/// What a slow node may take to compute so many rows. To give up on one that lives would only add
/// the same work to what it has; calls to one that has failed are interrupted.
std::chrono::milliseconds time_for(std::uint64_t rows, const ServedModel& model) {
  // Of weights, a row at a time: less than half of what the plainest kernel gets through.
  constexpr std::uint64_t kBytesPerMillisecond = 500'000;
  const std::uint64_t counted = std::min<std::uint64_t>(rows, rows_at_once(model));
  return std::chrono::milliseconds(counted * model.file.bytes / kBytesPerMillisecond);
}

/// Throws as a call does that found nobody who makes sense.
void check(const Predictions& predictions, std::uint64_t rows, const ServedModel& model) {
  try {
    check_predictions(predictions.view(model.layout), static_cast<std::uint32_t>(rows), model);
  } catch (const Error& error) {
    throw Error(ErrorCode::kUnreachable, error.what());
  }
}

bool is_deleted(ModelSource& models, const ServedModel& model) try {
  static_cast<void>(models.resolve(version_reference(model.model, model.version)));
  return false;
} catch (const Error& error) {
  return error.code() == ErrorCode::kNotFound;
}

/// The coordinator itself lacks the model's file: no fault of the node that was to have it.
class NoModelFile final : public Error {
 public:
  explicit NoModelFile(const Error& error) : Error(error) {}
};

/// The node does not take this model, since it is too large for it, most likely.
class ModelRefused final : public Error {
 public:
  explicit ModelRefused(const Error& error) : Error(error) {}
};

/// What clients are told of an error.
Error for_clients(const Error& error) {
  if (dynamic_cast<const NoModelFile*>(&error) != nullptr) {
    return error;
  }
  return {may_pass(error) ? ErrorCode::kUnavailable : ErrorCode::kFailed,
          "a compute node failed to predict: " + std::string(error.what())};
}

}  // namespace

/// Why a request came to nothing. Each has a text of its own, for the thread that throws it.
struct RemotePredictor::Failure {
  ErrorCode code = ErrorCode::kUnavailable;
  std::string message;
};

/// A caller's rows on their way, and its thread that sleeps meanwhile. Written by one thread at a
/// time: its own, or the one that holds the lock while it waits, or the one that leads its batch.
struct RemotePredictor::Request : QueuedRows {
  std::atomic<State> state = State::kWaits;  // Tells its thread.
  Trip trip;                                 // kLeads
  std::function<bool()> has_left;
  int tries = 0;
  std::vector<NodeId> failed_by;  // nodes that did not answer it
  Clock::time_point sent{};
  std::shared_ptr<const Predictions> answer;  // kEnded, unless there is an error
  std::size_t first_row = 0;                  // of its own in the answer
  std::optional<Failure> failure;
};

RemotePredictor::RemotePredictor(const PredictorOptions& options,
                                 NodeLinkFactory make_link,
                                 ModelSource& models)
    : options_(options),
      make_link_(std::move(make_link)),
      models_(models),
      choice_(options.calls_per_node),
      queue_(options.queued_requests_max, options.queued_rows_max, options.batch_rows) {
  if (options_.batch_delay.count() > 0) {
    timer_ = std::thread([this] { keep_time(); });
  }
}

RemotePredictor::~RemotePredictor() { stop(); }

void RemotePredictor::stop() {
  Batch woken;
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    for (auto& [id, node] : nodes_) {
      for (const std::shared_ptr<Link>& link : node.links) {
        link->interrupted = true;
        link->link->interrupt();
      }
    }
    woken = queue_.take_all();
    fail(woken, stopping());
    held_back_.notify_all();
  }
  wake(woken);
  if (timer_.joinable()) {
    timer_.join();
  }
}

std::shared_ptr<void> RemotePredictor::admit(const Request& request) {
  std::unique_lock lock(mutex_);
  // Enough to keep all nodes busy, and as many again that wait.
  const std::uint64_t calls =
      std::uint64_t{2} * options_.calls_per_node * std::max<std::size_t>(1, nodes_.size());
  lock.unlock();
  return caller_rows_.admit(
      request.caller, {request.rows.rows, rows_at_once(*request.model)}, calls);
}

void RemotePredictor::await_answer(const std::shared_ptr<Request>& self) {
  const RawRows& rows = self->rows;
  const ServedModel& model = *self->model;
  if (rows.features != model.features) {
    throw invalid_input("the rows have " + std::to_string(rows.features) + " features; model " +
                        version_reference(model.model, model.version) + " takes " +
                        std::to_string(model.features));
  }
  check_call(rows, model.layout);
  {
    std::unique_lock lock(mutex_);
    if (stopping_) {
      throw stopping();
    }
    const std::optional<NodeId> node = choice_.choose(model.file.digest, self->arrived);
    if (node && queue_.empty() &&
        (options_.batch_delay.count() == 0 || choice_.has_idle_node(self->arrived))) {
      self->trip = start({self}, *node);
      self->state.store(State::kLeads, std::memory_order_relaxed);
    } else {
      if (!choice_.has_node() && !choice_.has_calls()) {
        throw no_node();
      }
      if (!queue_.add(self)) {
        throw Error(ErrorCode::kUnavailable,
                    "too many predictions wait for a node (the coordinator's --max-queued-rows and "
                    "--max-queued-requests); try again");
      }
      const Batch woken = serve_waiting();
      lock.unlock();
      wake(woken);
    }
  }
  for (;;) {
    self->state.wait(State::kWaits, std::memory_order_acquire);
    if (self->state.load(std::memory_order_acquire) == State::kEnded) {
      break;
    }
    lead(self);
  }
  if (self->failure) {
    throw Error(self->failure->code, self->failure->message);
  }
}

ModelPredictions RemotePredictor::predict(const std::string& reference,
                                          const RawRows& rows,
                                          PredictionCaller caller) {
  return predict(models_.resolve(reference), rows, std::move(caller));
}

ModelPredictions RemotePredictor::predict(std::shared_ptr<const ServedModel> served,
                                          const RawRows& rows,
                                          PredictionCaller caller) {
  const auto self = std::make_shared<Request>();
  self->model = std::move(served);
  self->rows = rows;
  self->caller = std::move(caller.name);
  self->has_left = std::move(caller.has_left);
  self->arrived = Clock::now();
  const ServedModel& model = *self->model;
  if (listener_ != nullptr) {
    listener_->asked(model);
  }
  try {
    const std::shared_ptr<void> under_way = self->caller.empty() ? nullptr : admit(*self);
    await_answer(self);
  } catch (const Error& error) {
    if (listener_ != nullptr) {
      listener_->failed(model, error.code());
    }
    throw;
  }
  record(*self);
  Predictions own = copy_of(self->answer->view(model.layout).part(self->first_row, rows.rows));
  own.compute_ns = self->answer->compute_ns;
  return {.model = model.model,
          .version = model.version,
          .rows = std::move(own),
          .queue_ns = std::chrono::nanoseconds(self->sent - self->arrived).count(),
          .file = model.file.digest};
}

void RemotePredictor::record(const Request& request) const {
  const auto now = Clock::now();
  const Duration taken = now - request.sent;
  // No node computes for longer than it had the rows, whatever it says.
  const Duration compute =
      std::clamp<Duration>(std::chrono::nanoseconds(request.answer->compute_ns), {}, taken);
  const QueryTiming timing = {.queue = request.sent - request.arrived,
                              .compute = compute,
                              .total = now - request.arrived,
                              .rows = request.rows.rows};
  const ServedModel& model = *request.model;
  // Nobody else would forget a version that was deleted while the request was under way.
  if (recorders_ != nullptr && recorders_->add_request(model.model, model.version, timing, now) &&
      is_deleted(models_, model)) {
    recorders_->forget(model.model, model.version);
  }
  if (listener_ != nullptr) {
    listener_->predicted(model, timing);
  }
}

/// Makes the call of a batch whose first request is `self`.
void RemotePredictor::lead(const std::shared_ptr<Request>& self) {
  const Trip trip = std::move(self->trip);
  self->state.store(State::kWaits, std::memory_order_relaxed);
  const auto sent = Clock::now();
  for (const std::shared_ptr<Request>& request : trip.batch) {
    request->sent = sent;
    ++request->tries;
  }
  std::shared_ptr<const Predictions> answer;
  try {
    if (drops_abandoned(trip)) {
      return;
    }
    std::optional<Predictions> predictions = ask(trip);
    if (!predictions) {
      postpone(trip, trip.batch);
      return;
    }
    answer = std::make_shared<const Predictions>(*std::move(predictions));
    trip.link->answered_at = Clock::now();
  } catch (const Error& error) {
    try_again(self, trip, error);
    return;
  } catch (...) {  // Out of memory, most likely.
    const Error error(ErrorCode::kUnavailable, message_for_peers() + "; try again later");
    drop(trip.link);
    fail(trip.batch, error);
    wake(trip.batch);
    end(trip);
    return;
  }
  // The next batch is not to wait for all of this one to be woken.
  deliver(trip, answer);
  end(trip);
  wake(trip.batch);
}

/// Nothing if the node lacks the model and is being sent one by another connection.
std::optional<Predictions> RemotePredictor::ask(const Trip& trip) {
  const ServedModel& model = *trip.batch.front()->model;
  std::vector<RawRows> parts;
  parts.reserve(trip.batch.size());
  for (const std::shared_ptr<Request>& request : trip.batch) {
    parts.push_back(request->rows);
  }
  for (int delivery = 0;; ++delivery) {
    std::optional<Predictions> predictions = trip.link->link->predict(
        model.file.digest, parts, options_.call_deadline + time_for(trip.rows, model));
    if (predictions) {
      check(*predictions, trip.rows, model);
      trip.link->model_kept = predictions->model_kept;
      return predictions;
    }
    if (!may_send_model(trip)) {
      return std::nullopt;
    }
    if (delivery == kPredictionDeliveriesMax) {
      throw Error(ErrorCode::kFailed, "lacks the model that it was sent");
    }
    give(model, *trip.link->link);
  }
}

bool RemotePredictor::may_send_model(const Trip& trip) {
  Link& link = *trip.link;
  if (!link.sends_model) {
    const std::lock_guard lock(mutex_);
    link.sends_model = choice_.begin_sending(link.node, trip.batch.front()->model->file.digest);
  }
  return link.sends_model;
}

// Whoever gives up tries again, and would wait behind what he himself has left in the queue.
bool RemotePredictor::drops_abandoned(const Trip& trip) {
  const auto is_abandoned = [&](const std::shared_ptr<Request>& request) {
    return request->sent - request->arrived >= options_.long_wait && request->has_left &&
           request->has_left();
  };
  if (std::ranges::none_of(trip.batch, is_abandoned)) {
    return false;
  }
  Batch abandoned;
  Batch waiting;
  std::ranges::partition_copy(
      trip.batch, std::back_inserter(abandoned), std::back_inserter(waiting), is_abandoned);
  // One who has only ended his side may still read, and alone he is in nobody's way.
  if (const std::lock_guard lock(mutex_); waiting.empty() && queue_.empty()) {
    return false;
  }
  const Error why(ErrorCode::kUnavailable,
                  "the connection was closed while others waited; try again, and keep it open");
  postpone(trip, waiting);
  fail(abandoned, why);
  wake(abandoned);
  return true;
}

void RemotePredictor::postpone(const Trip& trip, const Batch& waiting) {
  {
    const std::lock_guard lock(mutex_);
    for (const std::shared_ptr<Request>& request : waiting) {
      --request->tries;
    }
    if (stopping_) {
      fail(waiting, stopping());
    } else {
      queue_.put_back(waiting);
    }
  }
  end(trip);
  wake(waiting);
}

void RemotePredictor::give(const ServedModel& model, NodeLink& link) {
  const Blob file = file_of(model);
  try {
    link.put_model(file);
  } catch (const Error& error) {
    if (error.code() == ErrorCode::kInvalidInput) {
      throw ModelRefused(error);
    }
    throw;
  }
}

Blob RemotePredictor::file_of(const ServedModel& model) {
  try {
    return models_.file(model.file);
  } catch (const Error& error) {
    throw NoModelFile(error);
  }
}

void RemotePredictor::deliver(const Trip& trip, const std::shared_ptr<const Predictions>& answer) {
  std::size_t first = 0;
  for (const std::shared_ptr<Request>& request : trip.batch) {
    request->answer = answer;
    request->first_row = first;
    first += request->rows.rows;
    request->state.store(State::kEnded, std::memory_order_release);
  }
}

/// The call failed: whatever may still be answered in time is asked of another node.
void RemotePredictor::try_again(const std::shared_ptr<Request>& self,
                                const Trip& trip,
                                const Error& error) {
  const auto now = Clock::now();
  // A call that we have cut says nothing of the process that now has the node's address.
  const bool was_cut = trip.link->interrupted;
  // A connection that has answered before may have died alone; the node is only set aside for it.
  const bool hangs =
      now - self->sent > options_.call_deadline / 2 && trip.link->answered_at == TimePoint{};
  const bool refused = dynamic_cast<const ConnectionRefused*>(&error) != nullptr;
  const bool is_nodes_fault = dynamic_cast<const NoModelFile*>(&error) == nullptr &&
                              dynamic_cast<const OutOfResources*>(&error) == nullptr;
  const Error failure = for_clients(error);
  if (is_nodes_fault && !was_cut) {
    note_fault(trip, error, now - self->sent);
  }
  Batch again;
  Batch ended;
  for (const std::shared_ptr<Request>& request : trip.batch) {
    // It may have taken all of that time to find out that one node does not answer.
    const bool in_time = request->tries == 1 || now - request->arrived < options_.request_deadline;
    const bool may_help = is_nodes_fault || may_pass(error);
    (may_help && in_time && request->tries < kTriesOfBatchMax ? again : ended).push_back(request);
    if (is_nodes_fault) {
      request->failed_by.push_back(trip.link->node);
    }
  }
  drop(trip.link);
  {
    const std::lock_guard lock(mutex_);
    if ((refused || hangs) && !was_cut) {
      choice_.pauses(trip.link->node);  // Until its next heartbeat.
    }
    if (!stopping_) {
      queue_.put_back(again);
    } else {
      ended.insert(ended.end(), again.begin(), again.end());
    }
    fail(ended, failure);
  }
  end(trip);  // Starts what waits, if it can.
  wake(ended);
}

/// The node did not answer as it should, though nobody cut the connection.
void RemotePredictor::note_fault(const Trip& trip, const Error& error, Duration took) {
  const NodeId id = trip.link->node;
  std::string address;
  {
    const std::lock_guard lock(mutex_);
    const auto now = Clock::now();
    const Digest& model = trip.batch.front()->model->file.digest;
    const bool is_news = dynamic_cast<const ModelRefused*>(&error) != nullptr
                             ? choice_.refuses(id, model)
                             : choice_.fails(id, model, took, now);
    const auto node = nodes_.find(id);
    if (node == nodes_.end()) {
      return;
    }
    if (error.code() == ErrorCode::kUnreachable) {
      node->second.drop_idle();
    }
    node->second.failed_at = now;
    node->second.fault = error.what();
    if (!is_news) {
      return;
    }
    address = node->second.address.text();
  }
  log_event({.level = LogLevel::kWarning,
             .event = "prediction_failed",
             .fields = {{"node", address}, {"reason", error.what()}},
             .message = "others are asked instead for some time"});
}

/// Takes a connection for a batch. Under the lock.
RemotePredictor::Trip RemotePredictor::start(Batch batch, NodeId id) {
  Node& node = nodes_.at(id);
  Trip trip;
  if (node.idle.empty()) {
    trip.link = std::make_shared<Link>();
    trip.link->node = id;
    trip.link->link = make_link_(node.address);
    node.links.push_back(trip.link);
  } else {
    trip.link = std::move(node.idle.back());
    node.idle.pop_back();
  }
  for (const std::shared_ptr<Request>& request : batch) {
    trip.rows += request->rows.rows;
  }
  if (listener_ != nullptr) {
    listener_->batched(*batch.front()->model, trip.rows);
  }
  choice_.begin(id, trip.rows);
  choice_.holds(id, batch.front()->model->file.digest);
  trip.batch = std::move(batch);
  return trip;
}

/// The connection is free; whoever waits may have it.
void RemotePredictor::end(const Trip& trip) {
  Batch woken;
  {
    const std::lock_guard lock(mutex_);
    const bool sent_model = std::exchange(trip.link->sends_model, false);
    if (sent_model) {
      choice_.end_sending(trip.link->node);
    }
    choice_.end(trip.link->node, trip.rows);
    const auto node = nodes_.find(trip.link->node);
    if (node != nodes_.end() && !trip.link->interrupted &&
        std::find(node->second.links.begin(), node->second.links.end(), trip.link) !=
            node->second.links.end()) {
      if (trip.link->answered_at > node->second.answered_at) {
        node->second.answered_at = trip.link->answered_at;
        choice_.works(trip.link->node);
      }
      if (sent_model && trip.link->model_kept) {
        choice_.holds(trip.link->node, trip.batch.front()->model->file.digest);
      }
      node->second.idle.push_back(trip.link);
    }
    woken = serve_waiting();
  }
  wake(woken);
}

/// The connection is not used again.
void RemotePredictor::drop(const std::shared_ptr<Link>& link) {
  const std::lock_guard lock(mutex_);
  link->interrupted = true;
  if (const auto node = nodes_.find(link->node); node != nodes_.end()) {
    std::erase(node->second.links, link);
  }
}

bool RemotePredictor::holds_back() const {
  const auto now = Clock::now();
  return options_.batch_delay.count() > 0 && !choice_.has_idle_node(now) &&
         !queue_.has_full_batch() && now < queue_.front().arrived + options_.batch_delay;
}

/// Gives what waits to nodes with room; returns those who make the calls, to be woken. Under the
/// lock.
RemotePredictor::Batch RemotePredictor::serve_waiting() {
  Batch leaders;
  while (!queue_.empty()) {
    std::optional<NodeId> node;
    const bool has_room = queue_.bring_forward([&](const Request& next) {
      const auto found = choice_.choose(next.model->file.digest, Clock::now(), next.failed_by);
      node = found ? found : node;
      return found.has_value();
    });
    if (!has_room && !choice_.has_calls() && !choice_.has_node()) {
      Batch lost = queue_.take_all();
      fail(lost, no_node());
      std::move(lost.begin(), lost.end(), std::back_inserter(leaders));
      break;
    }
    if (!has_room) {
      break;
    }
    if (holds_back()) {
      held_back_.notify_all();
      break;
    }
    const Batch batch = queue_.take();
    const std::shared_ptr<Request>& leader = batch.front();
    try {
      leader->trip = start(batch, *node);
      leader->state.store(State::kLeads, std::memory_order_release);
      leaders.push_back(leader);
    } catch (const std::exception&) {  // No descriptor or no memory for a connection.
      Batch lost = queue_.take_all();
      lost.insert(lost.end(), batch.begin(), batch.end());
      fail(lost, Error(ErrorCode::kUnavailable, message_for_peers() + "; try again later"));
      std::move(lost.begin(), lost.end(), std::back_inserter(leaders));
    }
  }
  return leaders;
}

void RemotePredictor::fail(const Batch& batch, const Error& error) {
  for (const std::shared_ptr<Request>& request : batch) {
    request->failure = {error.code(), error.what()};
    request->state.store(State::kEnded, std::memory_order_release);
  }
}

void RemotePredictor::wake(const Batch& woken) {
  for (const std::shared_ptr<Request>& request : woken) {
    request->state.notify_one();
  }
}

void RemotePredictor::Node::end_calls() {
  for (const std::shared_ptr<Link>& link : std::exchange(links, {})) {
    link->interrupted = true;
    link->link->interrupt();
  }
  idle.clear();
}

void RemotePredictor::Node::drop_idle() {
  for (const std::shared_ptr<Link>& link : std::exchange(idle, {})) {
    std::erase(links, link);
  }
}

void RemotePredictor::node_serves(NodeId id,
                                  const Address& address,
                                  const std::string& incarnation) {
  Batch woken;
  {
    const std::lock_guard lock(mutex_);
    Node& node = nodes_[id];
    node.address = address;
    if (std::exchange(node.incarnation, incarnation) != incarnation) {
      node.end_calls();  // A machine that vanished has closed no connection.
    }
    choice_.serves(id, incarnation);
    woken = serve_waiting();
  }
  wake(woken);
}

void RemotePredictor::node_silent(NodeId id) {
  const std::lock_guard lock(mutex_);
  choice_.pauses(id);
  if (const auto node = nodes_.find(id); node != nodes_.end()) {
    node->second.drop_idle();
  }
}

void RemotePredictor::node_gone(NodeId id) {
  Batch woken;
  {
    const std::lock_guard lock(mutex_);
    choice_.remove(id);
    if (const auto node = nodes_.find(id); node != nodes_.end()) {
      node->second.end_calls();
      nodes_.erase(node);
    }
    woken = serve_waiting();
  }
  wake(woken);
}

void RemotePredictor::keep_time() {
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    if (queue_.empty()) {
      held_back_.wait(lock);
    } else {
      const auto due = queue_.front().arrived + options_.batch_delay;
      if (Clock::now() < due) {
        held_back_.wait_until(lock, due);
      } else {
        // It waits for a call to end, which serves it.
        held_back_.wait(lock);
      }
    }
    const Batch woken = serve_waiting();
    lock.unlock();
    wake(woken);
    lock.lock();
  }
}

}  // namespace gradmill::coordinator
