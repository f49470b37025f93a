#include "compute_node/worker/worker.h"

#include <algorithm>
#include <utility>

#include "base/checksum.h"
#include "base/error.h"
#include "base/random_id.h"
#include "compute_node/worker/thread_group.h"
#include "ml/kernel/kernels.h"
#include "ml/parallel.h"

namespace gradmill::node {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kCancelWait{2};
// A coordinator that was silent for longer has other ways to learn that the node is gone.
constexpr std::chrono::seconds kHeardLately{3};
constexpr std::chrono::milliseconds kTellMax{500};

TaskAnswer answer_of(const TaskId& task, TaskState state) {
  TaskAnswer answer;
  answer.task = task;
  answer.state = state;
  return answer;
}

}  // namespace

Worker::Worker(const WorkerOptions& options, LoadSimulation load)
    : options_(options),
      load_(std::move(load)),
      incarnation_(random_id(16)),
      samples_(options.sample_cache_bytes),
      blobs_(options.cache),
      models_(options.model_cache_bytes),
      arrivals_(blobs_.disk_capacity()) {
  std::vector<ThreadPlan> plans(
      options_.slots,
      {.prepare = [this] { ml::start_workers(options_.threads); }, .run = [this] { work(); }});
  plans.push_back({.prepare = {}, .run = [this] { watch_leases(); }});
  threads_ = start_together(plans);
}

Worker::~Worker() {
  leave(std::chrono::milliseconds(0));
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    queued_.notify_all();
    stopped_.notify_all();
  }
  for (std::thread& thread : threads_) {
    thread.join();
  }
}

NodeHello Worker::hello() const {
  return {.incarnation = incarnation_,
          .kernel_id = ml::kernel_id(),
          .slots = options_.slots,
          .load_probability = load_.probability()};
}

TaskAnswer Worker::run(const Fence& fence, TaskRequest request, std::chrono::milliseconds wait) {
  if (request.weights_blob) {  // Before the lock, because it may write to disk.
    request.weights_blob->bytes = blobs_.hold(request.weights_blob->bytes);
  }
  std::unique_lock lock(mutex_);
  fences_.admit(fence, Clock::now());
  const TaskId id = request.task;
  const TaskKey key = key_of(fence, id);
  replace_weights({fence.coordinator, id.job}, request.weights.digest);
  if (request.weights_blob) {
    blobs_.put(*request.weights_blob);
  }
  if (const std::shared_ptr<NodeTask> known = take_over(key, request)) {
    known->epoch = fence.epoch;
    return wait_for(lock, known, id, wait);
  }
  // Whoever offers a task of a round has ended those before.
  forget_rounds_before(fence.coordinator, id);
  free_slot_of_orphan(fence);
  if (const std::optional<TaskAnswer> answer = turn_away(key, request)) {
    return *answer;
  }
  const std::shared_ptr<NodeTask> task = begin(key, std::move(request));
  task->epoch = fence.epoch;
  TaskAnswer missing = answer_of(id, TaskState::kMissing);
  missing.missing = task->work->gather();
  if (!missing.missing.empty() && !arrivals_.add(task)) {
    turns_.waits_for_room(fence.coordinator, Clock::now());
    return busy_for(fence.coordinator, id);
  }
  turns_.served(fence.coordinator, Clock::now());
  if (!missing.missing.empty()) {
    const auto offers = std::ranges::count_if(arrivals_.tasks(), [&](const auto& one) {
      return std::get<0>(one.first) == fence.coordinator && !one.second->turned_away_at;
    });
    turns_.lacks_blobs(
        fence.coordinator,
        std::min<std::size_t>(static_cast<std::size_t>(offers), options_.slots - busy_),
        Clock::now());
    return missing;
  }
  tasks_[key] = task;
  queue_.push_back(task);
  ++busy_;
  turns_.began(fence.coordinator);
  queued_.notify_one();
  return wait_for(lock, task, id, wait);
}

std::shared_ptr<NodeTask> Worker::begin(const TaskKey& key, TaskRequest request) {
  const TaskId id = request.task;
  std::shared_ptr<NodeTask> task = arrivals_.take(key, request);
  if (task == nullptr) {
    task = std::make_shared<NodeTask>();
    task->key = key;
    task->request = std::move(request);
    task->request.weights_blob.reset();
    task->work = work_of(task->request, {blobs_, samples_, models_});
  }
  task->request.task = id;
  task->accepted_as = id;
  task->asked_at = Clock::now();
  task->turned_away_at.reset();
  return task;
}

std::shared_ptr<NodeTask> Worker::take_over(const TaskKey& key, const TaskRequest& request) {
  const auto known = tasks_.find(key);
  if (known == tasks_.end()) {
    return nullptr;
  }
  NodeTask& task = *known->second;
  const bool usable =
      !task.stop.stop_requested() && (!task.ended || task.answer.state == TaskState::kDone ||
                                      task.answer.state == TaskState::kDiverged);
  if (!is_same_work(task.request, request) || !usable) {
    drop(key);
    return nullptr;
  }
  task.request.task.offer = request.task.offer;
  task.is_fetched = false;
  return known->second;
}

std::optional<TaskAnswer> Worker::turn_away(const TaskKey& key, const TaskRequest& request) {
  const std::string& coordinator = std::get<0>(key);
  const TimePoint now = Clock::now();
  // One that was asked for its blobs holds room, which it must be able to give back.
  const bool is_its_turn = turns_.is_turn_of(coordinator, options_.slots - busy_, now) ||
                           (arrivals_.has(key) && turns_.is_room_wanted(now));
  const bool has_slot = !leaving_ && busy_ < options_.slots && is_its_turn;
  if (!has_slot || !has_room_for_results()) {
    if (has_slot) {
      turns_.waits_for_room(coordinator, now);
    } else {
      turns_.waits(coordinator, now);
    }
    arrivals_.turned_away(key, now);
    return busy_for(coordinator, request.task);
  }
  if (load_.refuses(request.job_digest, request.task, request.load_rule)) {
    arrivals_.turned_away(key, now);
    turns_.served(coordinator, now);
    return answer_of(request.task, TaskState::kRefused);
  }
  return std::nullopt;
}

TaskAnswer Worker::busy_for(const std::string& coordinator, const TaskId& task) {
  const TimePoint now = Clock::now();
  const auto is_of_others = [&](const auto& one) {
    return std::get<0>(one.first) != coordinator && !one.second->ended;
  };
  const Tasks& arriving = arrivals_.tasks();
  TaskAnswer answer = answer_of(task, TaskState::kBusy);
  answer.works_for_others =
      !leaving_ && (!turns_.is_turn_of(coordinator, options_.slots - busy_, now) ||
                    std::any_of(tasks_.begin(), tasks_.end(), is_of_others) ||
                    std::any_of(arriving.begin(), arriving.end(), is_of_others));
  return answer;
}

TaskAnswer Worker::poll(const Fence& fence, const TaskId& task, std::chrono::milliseconds wait) {
  std::unique_lock lock(mutex_);
  fences_.admit(fence, Clock::now());
  const auto known = tasks_.find(key_of(fence, task));
  if (known == tasks_.end()) {
    return answer_of(task, TaskState::kNotFound);
  }
  return wait_for(lock, std::shared_ptr(known->second), task, wait);
}

TaskAnswer Worker::wait_for(std::unique_lock<std::mutex>& lock,
                            const std::shared_ptr<NodeTask>& task,
                            const TaskId& id,
                            std::chrono::milliseconds wait) {
  task->asked_at = Clock::now();
  changed_.wait_for(lock, wait, [&] {
    return task->ended || task->stop.stop_requested() || task->request.task.offer != id.offer;
  });
  if (task->request.task.offer != id.offer) {
    return answer_of(id, TaskState::kNotFound);
  }
  if (task->stop.stop_requested()) {
    return answer_of(id, TaskState::kCancelled);
  }
  if (!task->ended) {
    return answer_of(id, TaskState::kRunning);
  }
  TaskAnswer answer = task->answer;
  answer.task = id;
  return answer;
}

void Worker::cancel(const Fence& fence, const TaskId& task) {
  std::unique_lock lock(mutex_);
  fences_.admit(fence, Clock::now());
  const TaskKey key = key_of(fence, task);
  arrivals_.drop(key, task.offer);
  const auto known = tasks_.find(key);
  if (known == tasks_.end() || known->second->request.task.offer != task.offer) {
    return;
  }
  const std::shared_ptr<NodeTask> held = known->second;
  drop(key);
  changed_.wait_for(lock, kCancelWait, [&] { return held->ended; });
}

std::uint32_t Worker::heartbeat(const Fence& fence, const std::vector<std::string>& live_jobs) {
  const std::lock_guard lock(mutex_);
  fences_.admit(fence, Clock::now());
  if (leaving_) {
    fences_.tell(fence);
    changed_.notify_all();
  }
  drop_unlisted(tasks_, fence, live_jobs);
  drop_unlisted(arrivals_.tasks(), fence, live_jobs);
  erase_weights_if([&](const JobKey& job) {
    return job.first == fence.coordinator &&
           std::ranges::find(live_jobs, job.second) == live_jobs.end();
  });
  return busy_;
}

std::uint32_t Worker::slots_of_others(const std::string& coordinator) {
  const std::lock_guard lock(mutex_);
  return static_cast<std::uint32_t>(
      turns_.slots_of_others(coordinator, options_.slots, Clock::now()));
}

void Worker::admit(const Fence& fence) {
  const std::lock_guard lock(mutex_);
  fences_.admit(fence, Clock::now());
}

void Worker::expect_blob(const Fence& fence, const Digest& blob, std::uint64_t piece_bytes) {
  const std::lock_guard lock(mutex_);
  fences_.admit(fence, Clock::now());
  arrivals_.note(fence.coordinator, blob, Clock::now());
  turns_.moves_blob(fence.coordinator, Clock::now());
  for (const auto& [key, task] : arrivals_.tasks()) {
    const BlobRef& model = task->request.weights;
    if (task->request.batch && model.digest == blob && model.bytes > piece_bytes) {
      models_.check_size(model.bytes);
    }
  }
}

void Worker::put_blob(const Fence& fence, const Blob& blob) {
  const Blob held{blob.ref, blobs_.hold(blob.bytes)};  // Before the lock, as in run().
  const std::lock_guard lock(mutex_);
  fences_.admit(fence, Clock::now());
  const Blob pinned = blobs_.put(held);
  arrivals_.note(fence.coordinator, pinned.ref.digest, Clock::now());
  arrivals_.gather();
}

Blob Worker::get_blob(const Fence& fence, const BlobRef& blob) {
  const std::lock_guard lock(mutex_);
  fences_.admit(fence, Clock::now());
  const std::shared_ptr<NodeTask> task = task_with_result(blob);
  if (task == nullptr) {
    throw Error(ErrorCode::kNotFound, "the blob " + blob.digest.hex() + " was not found");
  }
  task->asked_at = Clock::now();
  turns_.moves_blob(fence.coordinator, task->asked_at);
  return {blob, task->answer.delta_bytes};
}

void Worker::has_fetched(const Fence& fence, const BlobRef& blob) {
  const std::lock_guard lock(mutex_);
  fences_.admit(fence, Clock::now());
  if (const std::shared_ptr<NodeTask> task = task_with_result(blob)) {
    task->is_fetched = true;
  }
}

std::shared_ptr<NodeTask> Worker::task_with_result(const BlobRef& blob) const {
  const auto found = std::find_if(tasks_.begin(), tasks_.end(), [&](const auto& one) {
    const NodeTask& task = *one.second;
    return task.ended && task.answer.state == TaskState::kDone && task.answer.delta == blob;
  });
  return found == tasks_.end() ? nullptr : found->second;
}

void Worker::leave(std::chrono::milliseconds grace) {
  std::unique_lock lock(mutex_);
  leaving_ = true;
  const TimePoint since = Clock::now() - kHeardLately;
  changed_.wait_for(lock, grace, [&] { return busy_ == 0 && fences_.all_told(since); });
  for (auto& [key, task] : tasks_) {
    if (!task->ended) {
      task->stop.request_stop();
    }
  }
  changed_.notify_all();
  // Pollers learn of it, and ask at once how the node is.
  changed_.wait_for(lock, std::min(grace, kTellMax), [&] { return fences_.all_told(since); });
}

bool Worker::leaving() const {
  const std::lock_guard lock(mutex_);
  return leaving_;
}

bool Worker::drain(std::chrono::milliseconds wait) {
  std::unique_lock lock(mutex_);
  return changed_.wait_for(lock, wait, [this] { return busy_ == 0; });
}

TimePoint Worker::last_heard(const std::string& coordinator) const {
  const std::lock_guard lock(mutex_);
  return fences_.last_heard(coordinator);
}

std::chrono::milliseconds Worker::uptime() const {
  return std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - started_);
}

void Worker::work() {
  ml::Trainer trainer(options_.threads);
  std::unique_lock lock(mutex_);
  for (;;) {
    queued_.wait(lock, [this] { return stopping_ || !queue_.empty(); });
    if (queue_.empty()) {
      return;
    }
    const std::shared_ptr<NodeTask> task = std::move(queue_.front());
    queue_.pop_front();
    lock.unlock();
    const TimePoint began = Clock::now();
    try {
      execute(*task, trainer);
    } catch (const std::exception&) {
      task->answer.state = TaskState::kFailed;
      task->answer.message = message_for_peers();
      trainer = ml::Trainer(options_.threads);  // What it keeps may be half made, or in the way.
    }
    task->work.reset();
    lock.lock();
    if (task->request.batch) {
      task->request.batch->values.reset();
      task->request.batch->rows.values = {};
    }
    task->ended = true;
    --busy_;
    const TimePoint now = Clock::now();
    turns_.ended(std::get<0>(task->key), now - began, now);
    changed_.notify_all();
  }
}

void Worker::execute(NodeTask& task, ml::Trainer& trainer) {
  const TaskRequest& request = task.request;
  const std::stop_token stop = task.stop.get_token();
  TaskAnswer& answer = task.answer;
  answer.weights = request.weights.digest;
  if (options_.faults.begin) {
    options_.faults.begin();
  }
  if (load_.delays(request.job_digest, task.accepted_as)) {
    const Clock::time_point start = Clock::now();
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, stop, options_.load_delay, [] { return false; });
    answer.delay_seconds = std::chrono::duration<double>(Clock::now() - start).count();
  }
  const Clock::time_point start = Clock::now();
  answer.state = TaskState::kDone;
  std::optional<std::string> bytes = task.work->compute(trainer, stop, answer);
  if (!bytes) {
    return;
  }
  if (options_.faults.hold_back) {
    const auto more = options_.faults.hold_back(Clock::now() - start);
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, stop, more, [] { return false; });
    if (stop.stop_requested()) {
      answer.state = TaskState::kCancelled;
      return;
    }
  }
  answer.compute_seconds = std::chrono::duration<double>(Clock::now() - start).count();
  const bool is_inline = bytes->size() <= kInlineBytesMax;
  const Blob result = is_inline ? Blob{{{}, bytes->size()}, share_bytes(*std::move(bytes))}
                                : make_blob(*std::move(bytes));
  answer.delta = result.ref;
  answer.delta_checksum = is_inline ? checksum(*result.bytes) : 0;
  answer.delta_bytes = result.bytes;
}

}  // namespace gradmill::node
