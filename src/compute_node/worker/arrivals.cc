#include "compute_node/worker/arrivals.h"

#include <algorithm>
#include <optional>

#include "compute_node/worker/slot_turns.h"

namespace gradmill::node {
namespace {

bool needs(const TaskRequest& request, const Digest& blob) {
  return request.weights.digest == blob || request.shard.digest == blob;
}

}  // namespace

std::shared_ptr<NodeTask> Arrivals::take(const TaskKey& key, const TaskRequest& request) {
  const auto found = tasks_.find(key);
  if (found == tasks_.end()) {
    return nullptr;
  }
  const std::shared_ptr<NodeTask> task = found->second;
  tasks_.erase(found);
  return is_same_work(task->request, request) ? task : nullptr;
}

void Arrivals::turned_away(const TaskKey& key, TimePoint now) {
  if (const auto found = tasks_.find(key); found != tasks_.end()) {
    found->second->turned_away_at = now;
  }
}

bool Arrivals::add(const std::shared_ptr<NodeTask>& task) {
  if (!has_room_for(task->request)) {
    std::erase_if(tasks_, [&](const auto& one) {
      const std::optional<TimePoint> since = one.second->turned_away_at;
      const bool is_of_earlier_start =
          std::get<0>(one.first) == std::get<0>(task->key) && one.second->epoch != task->epoch;
      return is_of_earlier_start || (since && task->asked_at - *since > SlotTurns::kAsksAgain);
    });
    if (!has_room_for(task->request)) {
      return false;
    }
  }
  tasks_[task->key] = task;
  return true;
}

bool Arrivals::has_room_for(const TaskRequest& request) const {
  std::uint64_t room = bytes_max_;
  const auto fits = [&](const TaskRequest& one) {
    const std::uint64_t rows = one.batch ? 0 : one.shard.bytes;  // They come along.
    for (const std::uint64_t bytes : {one.weights.bytes, rows}) {
      if (bytes > room) {
        return false;
      }
      room -= bytes;
    }
    return true;
  };
  return tasks_.empty() ||
         (fits(request) && std::all_of(tasks_.begin(), tasks_.end(), [&](const auto& one) {
            return fits(one.second->request);
          }));
}

void Arrivals::drop(const TaskKey& key, std::uint64_t offer) {
  const auto found = tasks_.find(key);
  if (found != tasks_.end() && found->second->request.task.offer == offer) {
    tasks_.erase(found);
  }
}

void Arrivals::note(const std::string& coordinator, const Digest& blob, TimePoint now) {
  for (const auto& [key, task] : tasks_) {
    if (std::get<0>(key) == coordinator && needs(task->request, blob)) {
      task->asked_at = now;
    }
  }
}

void Arrivals::gather() {
  for (const auto& [key, task] : tasks_) {
    static_cast<void>(task->work->gather());
  }
}

}  // namespace gradmill::node
