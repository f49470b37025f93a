// The call that takes a batch to a node, and what follows if it fails.
#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "base/error.h"
#include "base/event_log.h"
#include "coordinator/service/prediction/predictor_request.h"

namespace gradmill::coordinator {
namespace {

// A request that failed so often on its way is not tried again.
constexpr int kTriesOfBatchMax = 5;
// A node that still lacks a model after so many deliveries is at fault.
constexpr int kPredictionDeliveriesMax = 3;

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

}  // namespace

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
      throw Error(ErrorCode::kFailed, "still reports the model as missing after receiving it");
    }
    give(model, *trip.link->link);
  }
}

bool RemotePredictor::may_send_model(const Trip& trip) {
  Link& link = *trip.link;
  if (!link.sends_model) {
    const std::lock_guard lock(mutex_);
    link.sends_model = choice_.begin_sending(link.node, trip.batch.front()->model->file);
  }
  return link.sends_model;
}

// Whoever gives up tries again, and would wait behind what he himself has left in the queue.
bool RemotePredictor::drops_abandoned(const Trip& trip) {
  const auto is_abandoned = [&](const std::shared_ptr<Request>& request) {
    return request->sent - request->asked >= options_.long_wait && request->has_left &&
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
  const Error why(
      ErrorCode::kUnavailable,
      "the connection was closed while other requests were queued; try again and keep it open");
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
  const bool is_too_small = dynamic_cast<const ModelRefused*>(&error) != nullptr;
  const bool is_news = is_nodes_fault && !was_cut && note_fault(trip, error, now - self->sent);
  const Error failure = for_clients(trip, error);
  Batch again;
  Batch ended;
  for (const std::shared_ptr<Request>& request : trip.batch) {
    // It may have taken all of that time to find out that one node does not answer.
    const bool in_time = request->tries == 1 || now - request->arrived < options_.request_deadline;
    const bool may_help = is_nodes_fault || may_pass(error);
    // However many nodes are too small, the one that is not must be reached.
    if (is_too_small && is_news) {
      --request->tries;
    }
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

/// What clients are told of an error.
Error RemotePredictor::for_clients(const Trip& trip, const Error& error) {
  if (dynamic_cast<const NoModelFile*>(&error) != nullptr) {
    return error;
  }
  const std::string why = error.what();
  if (dynamic_cast<const ModelRefused*>(&error) != nullptr) {
    const std::lock_guard lock(mutex_);
    if (choice_.refusals_of(trip.batch.front()->model->file) < nodes_hoped_for_) {
      return {ErrorCode::kUnavailable,
              "no compute node that can hold the model is available (see gradmill node list); "
              "another node reported: " +
                  why};
    }
  }
  return {may_pass(error) ? ErrorCode::kUnavailable : ErrorCode::kFailed,
          "a compute node failed to predict: " + why};
}

/// The node did not answer as it should, though nobody cut the connection. Whether that is news.
bool RemotePredictor::note_fault(const Trip& trip, const Error& error, Duration took) {
  const NodeId id = trip.link->node;
  std::string address;
  {
    const std::lock_guard lock(mutex_);
    const auto now = Clock::now();
    const BlobRef& model = trip.batch.front()->model->file;
    const bool is_news = dynamic_cast<const ModelRefused*>(&error) != nullptr
                             ? choice_.refuses(id, model)
                             : choice_.fails(id, model, took, now);
    const auto node = nodes_.find(id);
    if (node == nodes_.end()) {
      return false;
    }
    if (error.code() == ErrorCode::kUnreachable) {
      node->second.drop_idle();
    }
    node->second.failed_at = now;
    node->second.fault = error.what();
    if (!is_news) {
      return false;
    }
    address = node->second.address.text();
  }
  log_event({.level = LogLevel::kWarning,
             .event = "prediction_failed",
             .fields = {{"node", address}, {"reason", error.what()}},
             .message = "temporarily routing predictions to other nodes"});
  return true;
}

}  // namespace gradmill::coordinator
