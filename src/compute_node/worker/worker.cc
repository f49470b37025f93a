#include "compute_node/worker/worker.h"

#include <algorithm>
#include <set>
#include <stop_token>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/error.h"
#include "base/random_id.h"
#include "compute_node/worker/thread_group.h"
#include "job/result_seal.h"
#include "ml/ensemble/learner.h"
#include "ml/threads/parallel.h"

namespace gradmill::node {
namespace {

constexpr std::chrono::seconds kCancelWait{2};
constexpr std::chrono::milliseconds kLastHeartbeatWait{500};
constexpr std::chrono::milliseconds kTickInterval{500};
constexpr std::uint64_t kTrackedJobsMax = 1024;

/// The id alone does not identify an attempt, because a deleted job's id can be reused.
bool is_same_work(const TaskRequest& a, const TaskRequest& b) {
  const auto content = [](const TaskRequest& request) {
    const TaskInput& input = request.input;
    return std::tuple(request.job_digest,
                      input.weights.ref,
                      input.shard,
                      input.batch ? input.batch->values : std::string_view());
  };
  return content(a) == content(b) && a.stores_payloads == b.stores_payloads &&
         std::ranges::equal(a.input.attachments, b.input.attachments, {}, &Blob::ref, &Blob::ref);
}

/// Removes the bytes from a request's inline blobs and returns the blobs, held by `cache`.
std::vector<Blob> take_inline_blobs(TaskInput& input, BlobCache& cache) {
  std::vector<Blob> blobs;
  for (Blob* const blob : {&input.weights, input.checkpoint ? &*input.checkpoint : nullptr}) {
    if (blob != nullptr && blob->bytes != nullptr) {
      blobs.push_back({blob->ref, cache.hold(std::exchange(blob->bytes, nullptr))});
    }
  }
  return blobs;
}

/// Returns the blobs of a result that its response does not carry.
std::map<Digest, Blob> detached_blobs(const TaskResult& result) {
  std::map<Digest, Blob> blobs;
  if (result.output.ref.bytes > kInlineBytesMax) {
    blobs[result.output.ref.digest] = result.output;
  }
  for (const Payload& payload :
       are_inline(result.payloads) ? std::span<const Payload>() : result.payloads) {
    blobs[payload.blob.ref.digest] = payload.blob;
  }
  return blobs;
}

TaskResponse failure_response(const TaskId& id, std::string message, bool too_large) {
  return {.task = id,
          .state = TaskState::kFailed,
          .message = std::move(message),
          .too_large = too_large};
}

std::string_view rejection_reason(const TaskResponse& rejection) {
  if (rejection.state == TaskState::kFailed) {
    return rejection.message;
  }
  return rejection.state == TaskState::kRefused ? "simulated load" : "no slot is available";
}

void sleep_unless_stopped(Duration duration, const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(lock, stop, duration, [] { return false; });
}

}  // namespace

struct Worker::Attempt {
  Attempt(TaskRequest task_request, NodeCaches& caches)
      : request(std::move(task_request)),
        task(std::in_place, request, caches),
        response{.task = request.id, .state = TaskState::kMissing} {}

  [[nodiscard]] bool is_staging() const { return response.state == TaskState::kMissing; }
  [[nodiscard]] bool is_running() const { return response.state == TaskState::kRunning; }

  const TaskRequest request;
  std::optional<StagedTask> task;  // Belongs to the slot's thread while the attempt is running.
  std::stop_source stop;
  std::stop_source yield;

  // Guarded by the worker's mutex.
  TaskResponse response;
  TimePoint used_at{};
  std::map<Digest, Blob> detached;  // See detached_blobs().
  std::set<Digest> delivered;       // Of those.
  bool is_delivered = false;        // The whole result has left the node.
};

Worker::Worker(WorkerOptions options, LoadSimulation load)
    : options_(std::move(options)),
      load_(std::move(load)),
      incarnation_(random_id(16)),
      started_at_(options_.now()),
      caches_{BlobCache(options_.cache),
              LruCache<SampleKey, job::PreparedShard>(options_.sample_cache_bytes),
              ModelCache(options_.model_cache_bytes)},
      decisions_(options_.log_decision, options_.now),
      meter_(started_at_),
      latest_weights_(kTrackedJobsMax) {
  std::vector<ThreadPlan> plans(
      options_.slots,
      {.prepare = [this] { ml::start_workers(options_.threads); }, .run = [this] { run_slot(); }});
  plans.push_back({.prepare = {}, .run = [this] { run_ticks(); }});
  threads_ = start_together(plans);
}

Worker::~Worker() {
  {
    const Lock lock(mutex_);
    forget_if([](const Attempt&) { return true; });
    stopping_ = true;
  }
  queued_.notify_all();
  stopped_.notify_all();
  for (std::thread& thread : threads_) {
    thread.join();
  }
}

NodeHello Worker::hello() const {
  return {.incarnation = incarnation_,
          .kernel_id = ml::arithmetic_id(),
          .slots = options_.slots,
          .load_probability = load_.probability(),
          .name = options_.name,
          .runtime = options_.runtime,
          .finetune_runtime = options_.finetune_runtime,
          .sandbox_missing = options_.sandbox_missing};
}

Heartbeat Worker::heartbeat(const Fence& fence) {
  const Lock lock = enter(fence);
  if (leaving_) {
    ++leaving_heartbeats_;
    changed_.notify_all();
  }
  Heartbeat beat = {.hello = hello(), .leaving = leaving_, .usage = meter_.usage()};
  beat.uptime = std::chrono::floor<std::chrono::milliseconds>(options_.now() - started_at_);
  beat.usage.models = caches_.models.list(kReportedModelsMax);
  return beat;
}

void Worker::admit(const Fence& fence) { const Lock lock = enter(fence); }

Worker::Lock Worker::enter(const Fence& fence) {
  Lock lock(mutex_);
  if (fence_.admit(fence, options_.now())) {
    forget_if([](const Attempt&) { return true; });
    leaving_heartbeats_ = 0;
  }
  return lock;
}

TaskResponse Worker::run(const Fence& fence, TaskRequest request, Duration wait) {
  std::vector<Blob> inlined = take_inline_blobs(request.input, caches_.blobs);  // May do I/O.
  Lock lock = enter(fence);
  evict_previous_weights(request);
  for (Blob& blob : inlined) {
    blob = caches_.blobs.put(blob);
  }
  AttemptPtr attempt = find(request.id);
  if (attempt == nullptr || !is_same_work(attempt->request, request)) {
    forget(request.id);
    attempt = std::make_shared<Attempt>(std::move(request), caches_);
    attempts_.emplace(attempt->request.id, attempt);
  }
  if (attempt->is_staging()) {
    if (const std::optional<TaskResponse> rejection = reject(attempt->request)) {
      forget(attempt->request.id);
      lock.unlock();
      decisions_.record(rejection->task, "refused", rejection_reason(*rejection));
      return *rejection;
    }
    attempt->response.missing = attempt->task->gather();
    if (attempt->response.missing.empty()) {
      queue_.push_back(attempt);
      attempt->response.state = TaskState::kRunning;
      ++busy_slots_;
      queued_.notify_one();
    }
  }
  return await(lock, *attempt, wait);
}

std::optional<TaskResponse> Worker::reject(const TaskRequest& request) const {
  if (leaving_ || busy_slots_ == options_.slots) {
    return TaskResponse{.task = request.id, .state = TaskState::kBusy};
  }
  if (load_.refuses(request.job_digest, request.id, request.load_rule)) {
    return TaskResponse{.task = request.id, .state = TaskState::kRefused};
  }
  if (request.input.is_inference()) {
    try {
      caches_.models.check_size(request.input.weights.ref.bytes);
    } catch (const ModelTooLarge& error) {
      return failure_response(request.id, error.what(), true);
    }
  }
  return std::nullopt;
}

// The weights of past rounds would otherwise push shards out of the cache.
void Worker::evict_previous_weights(const TaskRequest& request) {
  const Digest& weights = request.input.weights.ref.digest;
  const std::string& job = request.id.job;
  if (const auto previous = latest_weights_.find(job);
      previous != nullptr && *previous != weights) {
    caches_.blobs.erase(*previous);
    latest_weights_.erase(job);
  }
  latest_weights_.put(job, std::make_shared<const Digest>(weights), 1);
}

TaskResponse Worker::poll(const Fence& fence, const TaskId& id, bool yield, Duration wait) {
  Lock lock = enter(fence);
  const AttemptPtr attempt = find(id);
  if (attempt == nullptr) {
    return {.task = id, .state = TaskState::kNotFound};
  }
  if (yield) {
    attempt->yield.request_stop();
  }
  return await(lock, *attempt, wait);
}

TaskResponse Worker::await(Lock& lock, Attempt& attempt, Duration wait) {
  attempt.used_at = options_.now();
  changed_.wait_for(
      lock, wait, [&] { return !attempt.is_running() || attempt.stop.stop_requested(); });
  attempt.used_at = options_.now();
  if (attempt.stop.stop_requested()) {
    return {.task = attempt.request.id, .state = TaskState::kCancelled};
  }
  attempt.is_delivered = !attempt.is_staging() && !attempt.is_running() &&
                         attempt.delivered.size() == attempt.detached.size();
  if (leaving_) {
    changed_.notify_all();
  }
  return attempt.response;
}

void Worker::cancel(const Fence& fence, const TaskId& id) {
  Lock lock = enter(fence);
  if (const AttemptPtr attempt = find(id)) {
    forget(id);
    changed_.wait_for(lock, kCancelWait, [&] { return !attempt->is_running(); });
  }
}

void Worker::release(const Fence& fence, const TaskId& id) {
  const Lock lock = enter(fence);
  if (const AttemptPtr attempt = find(id); attempt != nullptr && !attempt->is_running()) {
    forget(id);
  }
}

Worker::AttemptPtr Worker::find(const TaskId& id) const {
  const auto found = attempts_.find(id);
  return found == attempts_.end() ? nullptr : found->second;
}

void Worker::forget(const TaskId& id) {
  if (const AttemptPtr attempt = find(id)) {
    attempts_.erase(id);
    attempt->stop.request_stop();
    if (!attempt->is_delivered) {
      changed_.notify_all();
    }
  }
}

void Worker::forget_if(const std::function<bool(const Attempt&)>& matches) {
  for (auto next = attempts_.begin(); next != attempts_.end();) {
    if (const AttemptPtr attempt = (next++)->second; matches(*attempt)) {
      forget(attempt->request.id);
    }
  }
}

void Worker::note_upload(const Fence& fence, const Digest& blob) {
  const Lock lock = enter(fence);
  for (const auto& [id, attempt] : attempts_) {
    if (std::ranges::count(attempt->response.missing, blob) > 0) {
      attempt->used_at = options_.now();
    }
  }
}

void Worker::put_blob(const Fence& fence, const Blob& blob) {
  const Blob held{blob.ref, caches_.blobs.hold(blob.bytes)};  // May do I/O.
  const Lock lock = enter(fence);
  const Blob pinned = caches_.blobs.put(held);
  for (const auto& [id, attempt] : attempts_) {
    if (attempt->is_staging()) {
      attempt->response.missing = attempt->task->gather();
    }
  }
}

Blob Worker::get_blob(const Fence& fence, const BlobRef& blob) {
  const Lock lock = enter(fence);
  for (const auto& [id, attempt] : attempts_) {
    if (const auto found = attempt->detached.find(blob.digest);
        found != attempt->detached.end() && found->second.ref == blob) {
      attempt->used_at = options_.now();
      return found->second;
    }
  }
  throw Error(ErrorCode::kNotFound, fmt::format("the blob {} was not found", blob.digest.hex()));
}

bool Worker::note_delivery(const Fence& fence, const TaskId& id, const Digest& blob) {
  const Lock lock = enter(fence);
  const AttemptPtr attempt = find(id);
  if (attempt == nullptr || !attempt->detached.contains(blob)) {
    return false;
  }
  attempt->delivered.insert(blob);
  attempt->is_delivered = attempt->delivered.size() == attempt->detached.size();
  if (leaving_) {
    changed_.notify_all();
  }
  return attempt->is_delivered;
}

void Worker::note_transfer(const Fence& fence, const TaskId& id) {
  const Lock lock = enter(fence);
  if (const AttemptPtr attempt = find(id)) {
    attempt->used_at = options_.now();
  }
}

void Worker::tick() {
  const Lock lock(mutex_);
  const TimePoint now = options_.now();
  forget_if([&](const Attempt& attempt) {
    return now - attempt.used_at >= (attempt.is_running() ? kPollTimeout : kTransferTimeout);
  });
  meter_.sample(now);
}

void Worker::leave(Duration grace) {
  Lock lock(mutex_);
  leaving_ = true;
  for (const auto& [id, attempt] : attempts_) {
    attempt->yield.request_stop();
  }
  if (!fence_.is_active(options_.now())) {
    grace = {};  // No coordinator is there to wait for.
  }
  // The second heartbeat acknowledges the response to the first. Until then, the coordinator may
  // take a closed connection for a failure.
  const auto is_acknowledged = [this] { return leaving_heartbeats_ >= 2; };
  changed_.wait_for(lock, grace, [&] {
    return is_acknowledged() && std::ranges::all_of(attempts_, [](const auto& entry) {
             return entry.second->is_delivered;
           });
  });
  forget_if([](const Attempt& attempt) { return attempt.is_running(); });
  // A cancelled attempt makes the coordinator send a heartbeat at once.
  changed_.wait_for(lock, std::min<Duration>(grace, kLastHeartbeatWait), is_acknowledged);
}

bool Worker::drain(Duration wait) {
  Lock lock(mutex_);
  return changed_.wait_for(lock, wait, [this] { return busy_slots_ == 0; });
}

std::uint32_t Worker::busy_slots() const {
  const Lock lock(mutex_);
  return busy_slots_;
}

TimePoint Worker::last_heard(const std::string& cluster) const {
  const Lock lock(mutex_);
  return fence_.last_heard(cluster);
}

void Worker::run_ticks() {
  Lock lock(mutex_);
  while (!stopped_.wait_for(lock, kTickInterval, [this] { return stopping_; })) {
    lock.unlock();
    try {
      tick();
    } catch (const std::bad_alloc&) {  // The next tick catches up.
    }
    lock.lock();
  }
}

void Worker::run_slot() {
  job::TaskRunner runner(options_.threads);
  Lock lock(mutex_);
  for (;;) {
    queued_.wait(lock, [this] { return stopping_ || !queue_.empty(); });
    if (stopping_) {
      return;
    }
    const AttemptPtr attempt = std::move(queue_.front());
    queue_.pop_front();
    lock.unlock();
    TaskResponse response;
    try {
      response = execute(*attempt, runner);
    } catch (const ModelTooLarge& error) {
      response = failure_response(attempt->request.id, error.what(), true);
    } catch (const std::exception&) {
      runner = job::TaskRunner(options_.threads);  // Frees buffers that may be half initialised.
      response = failure_response(attempt->request.id, message_for_peers(), false);
    }
    attempt->task.reset();
    lock.lock();
    attempt->detached = detached_blobs(response.result);
    attempt->response = std::move(response);
    --busy_slots_;
    changed_.notify_all();
  }
}

TaskResponse Worker::execute(Attempt& attempt, job::TaskRunner& runner) {
  const TaskRequest& request = attempt.request;
  const std::stop_token stop = attempt.stop.get_token();
  if (options_.faults.begin) {
    options_.faults.begin();
  }
  const TimePoint accepted_at = TimePoint::clock::now();
  TimePoint start = accepted_at;
  if (request.load_rule != LoadRule::kNone && load_.delays(request.job_digest, request.id)) {
    decisions_.record(request.id, "delayed", "simulated load");
    sleep_unless_stopped(options_.load_delay, stop);
    start = TimePoint::clock::now();
  } else {
    decisions_.record(request.id, "accepted");
  }
  const auto publish = [&](const ml::FitProgress& progress) {
    const Lock lock(mutex_);
    attempt.response.result.progress = progress;
  };
  job::RunResult outcome = attempt.task->run(runner, {stop, attempt.yield.get_token(), publish});
  if (outcome.result.output.bytes == nullptr) {
    return {.task = request.id, .state = outcome.state};
  }
  TaskResponse response = {.task = request.id,
                           .state = outcome.state,
                           .weights = request.input.weights.ref.digest,
                           .result = std::move(outcome.result)};
  response.seal = job::seal_of(response);
  if (options_.faults.slowdown_delay) {
    sleep_unless_stopped(options_.faults.slowdown_delay(TimePoint::clock::now() - start), stop);
  }
  response.result.delay_seconds = to_seconds(start - accepted_at);
  response.result.compute_seconds = to_seconds(TimePoint::clock::now() - start);
  if (options_.faults.corrupt) {
    options_.faults.corrupt(response);
  }
  return response;
}

}  // namespace gradmill::node
