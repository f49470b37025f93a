// What a worker forgets, and when.
#include <algorithm>
#include <utility>

#include "compute_node/worker/worker.h"

namespace gradmill::node {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kLeaseCheck{500};
constexpr unsigned kBeatsUnlistedMax = 2;
// What a task that has ended takes beside its result, or a little more.
constexpr std::uint64_t kTaskBytes = 4096;

}  // namespace

void Worker::release(const Fence& fence, const TaskId& task) {
  const std::lock_guard lock(mutex_);
  const auto known = tasks_.find(key_of(fence, task));
  if (known != tasks_.end() && known->second->ended &&
      known->second->request.task.offer == task.offer) {
    tasks_.erase(known);
  }
}

void Worker::drop(const TaskKey& key) {
  const auto found = tasks_.find(key);
  if (found != tasks_.end()) {
    found->second->stop.request_stop();
    tasks_.erase(found);
    changed_.notify_all();
  }
}

void Worker::drop_unlisted(Tasks& tasks,
                           const Fence& fence,
                           const std::vector<std::string>& live_jobs) {
  std::erase_if(tasks, [&](const auto& one) {
    const auto& [coordinator, job, round, shard] = one.first;
    if (coordinator != fence.coordinator) {
      return false;
    }
    // A list may be older than the job, so one that lacks it is not enough.
    NodeTask& task = *one.second;
    const bool live = std::find(live_jobs.begin(), live_jobs.end(), job) != live_jobs.end();
    task.beats_unlisted = live ? 0 : task.beats_unlisted + 1;
    if (task.beats_unlisted < kBeatsUnlistedMax) {
      return false;
    }
    task.stop.request_stop();
    changed_.notify_all();
    return true;
  });
}

void Worker::forget_rounds_before(const std::string& coordinator, const TaskId& newest) {
  const auto is_older = [&](const TaskKey& key) {
    return std::get<0>(key) == coordinator && std::get<1>(key) == newest.job &&
           std::get<2>(key) < newest.round;
  };
  std::erase_if(arrivals_.tasks(), [&](const auto& one) { return is_older(one.first); });
  std::erase_if(tasks_, [&](const auto& one) { return one.second->ended && is_older(one.first); });
}

void Worker::replace_weights(const JobKey& job, const Digest& weights) {
  if (const Digest previous = std::exchange(latest_weights_[job], weights); previous != weights) {
    blobs_.erase(previous);
  }
}

void Worker::erase_weights_if(const std::function<bool(const JobKey&)>& is_over) {
  std::erase_if(latest_weights_, [&](const auto& one) {
    if (!is_over(one.first)) {
      return false;
    }
    blobs_.erase(one.second);
    return true;
  });
}

void Worker::free_slot_of_orphan(const Fence& offering) {
  if (busy_ < options_.slots) {
    return;
  }
  const TimePoint now = Clock::now();
  std::uint32_t running = 0;
  const NodeTask* orphan = nullptr;
  for (const auto& [key, task] : tasks_) {
    if (task->ended || task->stop.stop_requested()) {
      continue;
    }
    ++running;
    const auto unasked = now - task->asked_at;
    if (std::get<0>(key) == offering.coordinator
            ? task->epoch != offering.epoch || unasked > options_.orphaned_after
            : unasked > options_.orphaned_for_others_after) {
      orphan = task.get();
    }
  }
  if (orphan != nullptr && running == busy_) {  // Else a slot is about to be free.
    drop(orphan->key);
  }
}

bool Worker::has_room_for_results() {
  const auto has_room = [this] {
    std::uint64_t bytes = 0;
    std::uint32_t results = 0;
    for (const auto& [key, task] : tasks_) {
      bytes += task->ended ? kTaskBytes + task->answer.delta.bytes : 0;
      results += task->ended ? 1 : 0;
    }
    // One that is being fetched is no reason to leave the other slots idle.
    return bytes < options_.result_bytes_max || results < options_.slots;
  };
  if (has_room()) {
    return true;
  }
  // Some may be of tasks that were done elsewhere when a connection was lost, and some wait only
  // for the next offer on theirs. Those of a silent coordinator give way as its tasks do.
  const TimePoint now = Clock::now();
  std::erase_if(tasks_, [&](const auto& one) {
    const NodeTask& task = *one.second;
    const auto silence = now - fences_.last_heard(std::get<0>(one.first));
    return task.ended && (task.is_fetched || now - task.asked_at > options_.lease ||
                          silence > options_.orphaned_for_others_after);
  });
  // A later start may still take over those of an earlier one, so no more go than have to.
  while (!has_room()) {
    const auto orphan = std::ranges::find_if(tasks_, [this](const auto& one) {
      return one.second->ended && fences_.is_over({std::get<0>(one.first), one.second->epoch});
    });
    if (orphan == tasks_.end()) {
      return false;
    }
    tasks_.erase(orphan);
  }
  return true;
}

void Worker::watch_leases() {
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    stopped_.wait_for(lock, kLeaseCheck, [this] { return stopping_; });
    const TimePoint now = Clock::now();
    for (auto& [key, task] : tasks_) {
      const bool abandoned = now - fences_.last_heard(std::get<0>(key)) > options_.lease;
      if (abandoned && !task->ended && !task->stop.stop_requested()) {
        task->stop.request_stop();
        changed_.notify_all();
      }
    }
    // What has come for them stays in the cache.
    std::erase_if(arrivals_.tasks(), [&](const auto& one) {
      const auto silence = now - fences_.last_heard(std::get<0>(one.first));
      return now - one.second->asked_at > options_.lease ||
             silence > options_.orphaned_for_others_after;
    });
    erase_weights_if(
        [&](const JobKey& job) { return now - fences_.last_heard(job.first) > options_.lease; });
  }
}

}  // namespace gradmill::node
