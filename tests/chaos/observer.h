// Monitors a cluster: the coordinator's log, the nodes' results and resource use.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "chaos/measures.h"
#include "chaos/run_clock.h"
#include "chaos/stage.h"
#include "system/process.h"

namespace gradmill::chaos {

/// Reads the logs of successive coordinator processes. Thread-safe.
class CoordinatorLog {
 public:
  explicit CoordinatorLog(const RunClock& clock) : clock_(clock) {}

  /// Finishes reading the previous process's log, and switches to that of `coordinator`.
  void follow(std::shared_ptr<system_test::Process> coordinator);
  /// Reads any new lines.
  void read();
  [[nodiscard]] std::vector<LogEntry> entries() const;

 private:
  void read_locked();

  const RunClock& clock_;
  mutable std::mutex mutex_;
  std::shared_ptr<system_test::Process> coordinator_;
  std::size_t position_ = 0;
  std::vector<LogEntry> entries_;
};

/// Samples the resource use of all running processes.
[[nodiscard]] std::vector<ResourceSample> sample_resources(const Stage& stage, Seconds now);

/// Samples task counts and resource use several times a second, on its own thread.
class Observer {
 public:
  struct Observations {
    std::vector<ResultCount> results;
    std::vector<ResourceSample> resources;
  };

  /// The arguments must outlive the observer.
  Observer(const Stage& stage, CoordinatorLog& log, const RunClock& clock);
  Observer(const Observer&) = delete;
  Observer& operator=(const Observer&) = delete;
  ~Observer();

  /// Stops sampling.
  [[nodiscard]] Observations stop();

 private:
  void run();
  void count_results();
  void end();

  const Stage& stage_;
  CoordinatorLog& log_;
  const RunClock& clock_;
  Observations seen_;
  std::mutex mutex_;
  std::condition_variable stopped_;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace gradmill::chaos
