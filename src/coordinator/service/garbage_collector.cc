#include "coordinator/service/garbage_collector.h"

#include <algorithm>
#include <chrono>
#include <exception>
#include <string>
#include <variant>

#include "base/event_log.h"

namespace gradmill::coordinator {
namespace {

// A collection lists the whole blob store, so requests are coalesced.
constexpr std::chrono::seconds kCollectionIntervalMin{1};
constexpr std::chrono::seconds kCollectionRetryDelay{10};
constexpr std::chrono::seconds kCollectionIntervalMax{600};

bool releases_blobs(const Record& record) {
  return std::holds_alternative<JobRemoved>(record) || std::holds_alternative<ModelRemoved>(record);
}

}  // namespace

void GarbageCollector::start() {
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void GarbageCollector::request() {
  const std::lock_guard lock(mutex_);
  is_requested_ = true;
  requested_.notify_one();
}

void GarbageCollector::on_commit(std::span<const Record> records) {
  if (std::ranges::any_of(records, releases_blobs)) {
    request();
  }
}

Garbage GarbageCollector::collect_after(const std::function<void()>& remove) {
  const std::lock_guard lock(collection_mutex_);
  remove();
  return store_.collect_garbage();
}

void GarbageCollector::run(const std::stop_token& stop) {
  std::chrono::seconds interval = kCollectionIntervalMax;
  for (;;) {
    std::unique_lock lock(mutex_);
    requested_.wait_for(lock, stop, kCollectionIntervalMin, [] { return false; });
    requested_.wait_for(lock, stop, interval, [this] { return is_requested_; });
    if (stop.stop_requested()) {
      return;
    }
    is_requested_ = false;
    lock.unlock();
    try {
      collect_after([] {});
      interval = kCollectionIntervalMax;
    } catch (const std::exception& error) {
      interval = kCollectionRetryDelay;
      log_event({.level = LogLevel::kWarning,
                 .event = "garbage_left",
                 .message = std::string("garbage collection will be retried: ") + error.what()});
    }
  }
}

}  // namespace gradmill::coordinator
