#include "coordinator/service/node_sessions.h"

#include <algorithm>
#include <utility>

#include "base/event_log.h"

namespace gradmill::coordinator {
namespace {

constexpr std::chrono::seconds kWatchRetry{1};

}  // namespace

NodeSessions::NodeSessions(SharedScheduler& scheduler,
                           NodeEvents& events,
                           NodeLinkFactory make_link,
                           std::chrono::milliseconds heartbeat_interval)
    : scheduler_(scheduler),
      events_(events),
      make_link_(std::move(make_link)),
      heartbeat_interval_(heartbeat_interval) {}

void NodeSessions::watch(const WatchNode& action) {
  sessions_.resize(std::max<std::size_t>(sessions_.size(), action.node + 1));
  try {
    auto session = std::make_unique<NodeSession>(
        action.node, action.address, heartbeat_interval_, make_link_, events_);
    session->start();
    sessions_[action.node] = std::move(session);
  } catch (const std::exception& error) {  // Out of threads or descriptors, perhaps temporarily.
    log_event(
        {.level = LogLevel::kWarning,
         .event = "node_unwatched",
         .fields = {{"node", action.address.text()}},
         .message = "cannot start monitoring the node, retrying: " + std::string(error.what())});
    unwatched_.push_back(action);
    watch_again_ = TimePoint::clock::now() + kWatchRetry;
  }
}

void NodeSessions::watch_again(TimePoint now) {
  if (now >= watch_again_) {
    for (const WatchNode& node : std::exchange(unwatched_, {})) {
      watch(node);
    }
  }
}

void NodeSessions::unwatch(const UnwatchNode& action) {
  std::erase_if(unwatched_, [&](const WatchNode& watch) { return watch.node == action.node; });
  if (sessions_[action.node] != nullptr) {
    retired_.push_back(std::move(sessions_[action.node]));
    scheduler_.wake_clock();
  }
}

void NodeSessions::stop_retired(std::unique_lock<std::mutex>& lock) {
  while (!retired_.empty()) {
    const std::unique_ptr<NodeSession> session = std::move(retired_.back());
    retired_.pop_back();
    lock.unlock();
    session->stop();
    lock.lock();
  }
}

void NodeSessions::stop() {
  // No session is added once the scheduler is stopping.
  for (const auto& session : sessions_) {
    if (session != nullptr) {
      session->stop();
    }
  }
  for (const auto& session : retired_) {
    session->stop();
  }
}

}  // namespace gradmill::coordinator
