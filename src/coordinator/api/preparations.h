// Runs operations that take too long for one HTTP request.
#pragma once

#include <condition_variable>
#include <functional>
#include <list>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>

#include <wire/web_types.h>

namespace gradmill::coordinator::web {

/// Lets a running preparation report its progress and notice a shutdown.
struct PreparationContext {
  std::stop_token stop;
  std::function<void(const std::string& step)> report;
};

/// Runs each preparation on its own thread and remembers the most recent ones in memory. The
/// destructor stops and joins the threads. Thread-safe.
class Preparations {
 public:
  /// Returns the new version as NAME@VERSION, or throws Error to fail the preparation.
  using Work = std::function<std::string(const PreparationContext&)>;

  /// Returns the initial status. Throws Error(kUnavailable) if too many preparations are running.
  [[nodiscard]] wire::Preparation start(Work work);
  /// Throws Error(kNotFound).
  [[nodiscard]] wire::Preparation status(const std::string& id) const;
  /// Blocks until a preparation has ended, and returns its status. Throws Error(kNotFound), or
  /// Error(kUnavailable) after stop().
  [[nodiscard]] wire::Preparation wait(const std::string& id) const;
  /// Ends all current and future calls of wait().
  void stop();

 private:
  struct Entry {
    wire::Preparation status;
    std::jthread thread;
  };

  /// Requires the lock. Throws Error(kNotFound).
  [[nodiscard]] const wire::Preparation& find(const std::string& id) const;
  void run(const Work& work, const std::stop_token& stop, wire::Preparation& published);

  mutable std::mutex mutex_;  // Guards the members below.
  mutable std::condition_variable ended_;
  bool is_stopped_ = false;
  std::list<Entry> entries_;  // Oldest first.
};

}  // namespace gradmill::coordinator::web
