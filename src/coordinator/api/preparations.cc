#include "coordinator/api/preparations.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/plain_text.h"
#include "base/random_id.h"

namespace gradmill::coordinator::web {

wire::Preparation Preparations::start(Work work) {
  constexpr int kRunningMax = 4;
  constexpr std::size_t kRememberedMax = 64;
  const auto is_running = [](const Entry& entry) {
    return entry.status.state == wire::PreparationState::RUNNING;
  };
  const std::lock_guard lock(mutex_);
  if (std::ranges::count_if(entries_, is_running) >= kRunningMax) {
    throw Error(ErrorCode::kUnavailable, "the coordinator is busy with other imports; try again");
  }
  if (entries_.size() >= kRememberedMax) {
    entries_.erase(std::ranges::find_if_not(entries_, is_running));
  }
  Entry& entry = entries_.emplace_back();
  entry.thread = std::jthread([this, &entry, task = std::move(work)](const std::stop_token& stop) {
    run(task, stop, entry.status);
  });
  entry.status.preparation_id = random_id(16);
  entry.status.state = wire::PreparationState::RUNNING;
  entry.status.message = "starting";
  return entry.status;
}

wire::Preparation Preparations::status(const std::string& id) const {
  const std::lock_guard lock(mutex_);
  return find(id);
}

wire::Preparation Preparations::wait(const std::string& id) const {
  std::unique_lock lock(mutex_);
  ended_.wait(lock,
              [&] { return is_stopped_ || find(id).state != wire::PreparationState::RUNNING; });
  if (is_stopped_) {
    throw Error(ErrorCode::kUnavailable, "the coordinator is shutting down");
  }
  return find(id);
}

void Preparations::stop() {
  const std::lock_guard lock(mutex_);
  is_stopped_ = true;
  ended_.notify_all();
}

const wire::Preparation& Preparations::find(const std::string& id) const {
  for (const Entry& entry : entries_) {
    if (entry.status.preparation_id == id) {
      return entry.status;
    }
  }
  throw Error(ErrorCode::kNotFound,
              "no such preparation " + quoted_value(id, 100) +
                  "; if the coordinator has restarted, repeat the request");
}

void Preparations::run(const Work& work,
                       const std::stop_token& stop,
                       wire::Preparation& published) {
  const auto report = [&](const std::string& step) {
    const std::lock_guard lock(mutex_);
    published.message = plain_line(step);
  };
  wire::Preparation result;
  try {
    result.model = work({stop, report});
    result.state = wire::PreparationState::SUCCEEDED;
  } catch (const std::exception&) {
    result.message = plain_line(message_for_peers());
    result.state = wire::PreparationState::FAILED;
  }
  const std::lock_guard lock(mutex_);
  result.preparation_id = published.preparation_id;
  published = result;
  ended_.notify_all();
}

}  // namespace gradmill::coordinator::web
