// Runs a Scheduler in virtual time, with synthetic jobs, nodes and storage.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <gtest/gtest.h>

#include "coordinator/scheduler/scheduler.h"

namespace gradmill::coordinator {

using namespace std::chrono_literals;

/// A job whose rounds each run `tasks` tasks, wait for `gap` and commit.
struct TestJob {
  Operation operation = Operation::kTrainShard;
  std::uint32_t rounds = 1;
  std::uint32_t tasks = 1;
  Duration task_time = 100ms;
  Duration gap = 0ms;
  std::uint32_t rows = 1;  ///< Per task.
  JobPriority priority{};
  NodeFilter nodes{};
  bool runs_backbone = false;
  std::uint64_t shard_bytes = 0;  ///< Each task of a round has a shard of its own.
  std::uint64_t output_bytes_max = 0;
  std::string finetune_runtime{};
};

inline constexpr std::uint32_t kEndless = 1'000'000;

struct TestNode {
  Heartbeat beat;
  bool responds = true;
  bool confirms = true;  ///< Whether it reports attempts as running.
  int slowdown = 1;
  std::optional<AttemptStatus> outcome{};  ///< If set, each new attempt ends so after 1 ms.
  /// The output for kWorkerFault. An item has succeeded ('.'), crashed ('c') or lacked memory
  /// ('m').
  std::string items{};
  bool uploads_payloads = false;
};

class SchedulerFixture : public testing::Test {
 protected:
  /// Creates the scheduler and live nodes named n0, n1, ... at the addresses node:1, node:2, ...
  void start(std::uint32_t nodes,
             const std::string& policy = "load-balancing",
             std::uint32_t slots = 1);
  NodeId add_node(NodeSource source = NodeSource::kListed, std::uint32_t slots = 1);
  void beat(NodeId node);
  void kill(NodeId node);
  /// Replaces the node's process.
  void restart(NodeId node);

  [[nodiscard]] StoredJob define(const std::string& id, const TestJob& job);
  void submit(const std::string& id, const TestJob& job);
  void control(const std::string& id, JobCommand command);

  /// Records and performs the actions, and checks the invariants.
  void perform(const Actions& actions);
  /// Advances the time. The scheduler gets only the ticks that it asks for.
  void run_for(Duration duration);
  /// Runs until the job ends, for at most ten minutes, and returns the time taken.
  Duration finish(const std::string& id);
  void save_all();

  [[nodiscard]] const Job& job(const std::string& id) const { return *scheduler_->find(id); }
  [[nodiscard]] const Node& node(NodeId id) const { return scheduler_->node(id); }
  /// Counts the job's accepted results.
  [[nodiscard]] double results(const std::string& id) const;
  [[nodiscard]] std::size_t logged(const std::string& event) const;
  [[nodiscard]] std::vector<std::string> idle_reasons(const std::string& id) const;

  template <class Alternative>
  [[nodiscard]] std::vector<Alternative> all() const {
    std::vector<Alternative> matching;
    for (const Action& action : history_) {
      if (const auto* const match = std::get_if<Alternative>(&action)) {
        matching.push_back(*match);
      }
    }
    return matching;
  }

  SchedulerOptions options_;
  std::optional<Scheduler> scheduler_;
  TimePoint now_{1h};
  std::vector<TestNode> nodes_;
  bool saves_ = true;  ///< Whether Save and Finalize complete by themselves.
  Actions history_;

 private:
  struct Running {
    NodeId node = 0;
    TimePoint started_at;
    Duration done_before;  ///< A checkpoint's size is the work done, in nanoseconds.
  };

  void after(Duration delay, std::function<void()> event);
  void beat_forever(NodeId node);
  void begin_attempt(const StartAttempt& attempt);
  void end_attempt_after(Duration delay, const TaskId& id, AttemptStatus status);
  /// Handles the next event, or returns false if there is none until `limit`.
  bool step(TimePoint limit);

  std::multimap<TimePoint, std::function<void()>> events_;
  std::map<std::string, TestJob> jobs_;
  std::map<TaskId, Running> running_;
};

}  // namespace gradmill::coordinator
