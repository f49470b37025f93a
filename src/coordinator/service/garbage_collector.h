// Decides when the store deletes unreferenced blobs.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <span>
#include <stop_token>
#include <thread>

#include "coordinator/ports/job_store.h"

namespace gradmill::coordinator {

/// Collects garbage on a background thread: after the start, after deletions, and periodically.
/// Thread-safe.
class GarbageCollector {
 public:
  /// `store` must outlive the collector.
  explicit GarbageCollector(JobStore& store) : store_(store) {}

  /// Starts the thread.
  void start();
  /// Joins the thread, which finishes a running collection first.
  void stop() { thread_ = {}; }

  /// Schedules a collection. Never waits for the store.
  void request();
  /// Schedules a collection if the committed records deleted a job or a model.
  void on_commit(std::span<const Record> records);
  /// Runs `remove`, then collects on the calling thread. No other collection runs in between, so
  /// the result includes every blob that `remove` released.
  Garbage collect_after(const std::function<void()>& remove);

 private:
  void run(const std::stop_token& stop);

  JobStore& store_;
  std::mutex collection_mutex_;  // Held during a collection; taken before any other lock.

  std::mutex mutex_;  // Guards the members below.
  std::condition_variable_any requested_;
  bool is_requested_ = true;  // The previous leader may have left garbage.

  std::jthread thread_;
};

}  // namespace gradmill::coordinator
