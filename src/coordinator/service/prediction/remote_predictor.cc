#include "coordinator/service/prediction/remote_predictor.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/error.h"
#include "coordinator/service/prediction/predictor_request.h"
#include "protocol/model_name.h"

namespace gradmill::coordinator {
namespace {

bool is_deleted(ModelSource& models, const ServedModel& model) try {
  static_cast<void>(models.resolve(version_reference(model.model, model.version)));
  return false;
} catch (const Error& error) {
  return error.code() == ErrorCode::kNotFound;
}

}  // namespace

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
                        version_reference(model.model, model.version) + " expects " +
                        std::to_string(model.features));
  }
  check_call(rows, model.layout);
  {
    std::unique_lock lock(mutex_);
    if (stopping_) {
      throw stopping();
    }
    const std::optional<NodeId> node = choice_.choose(model.file, self->arrived);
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
                    "the prediction queue is full (the coordinator's --max-queued-rows and "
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
  const std::uint32_t at_once = rows_at_once(*served);
  const auto asked = Clock::now();
  // What is wrong is refused, and counted, as a whole.
  if (rows.rows <= at_once || rows.features != served->features ||
      call_bytes(rows, served->layout) > kCallBytesMax) {
    return predict_part(std::move(served), rows, std::move(caller), asked);
  }
  const std::size_t row_bytes = rows.values.size() / rows.rows;
  const auto predict_from = [&](std::uint32_t first) {
    RawRows part = rows;
    part.rows = std::min(at_once, rows.rows - first);
    part.values = rows.values.substr(first * row_bytes, part.rows * row_bytes);
    return predict_part(served, part, caller, asked);
  };
  ModelPredictions all = predict_from(0);
  for (std::uint32_t first = at_once; first < rows.rows; first += at_once) {
    const ModelPredictions more = predict_from(first);
    all.rows.classes += more.rows.classes;
    all.rows.values += more.rows.values;
    all.rows.compute_ns += more.rows.compute_ns;
    all.queue_ns += more.queue_ns;
  }
  return all;
}

ModelPredictions RemotePredictor::predict_part(std::shared_ptr<const ServedModel> served,
                                               const RawRows& rows,
                                               PredictionCaller caller,
                                               Clock::time_point asked) {
  const auto self = std::make_shared<Request>();
  self->asked = asked;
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

Error RemotePredictor::no_node() {
  return {ErrorCode::kUnavailable,
          "no compute node is available for prediction; see gradmill node list"};
}

Error RemotePredictor::stopping() {
  return {ErrorCode::kUnavailable, "the coordinator is stopping"};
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

}  // namespace gradmill::coordinator
