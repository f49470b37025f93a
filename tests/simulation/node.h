// A simulated compute node.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "compute_node/worker/cluster_fence.h"
#include "simulation/monitor.h"
#include "simulation/workload.h"
#include "simulation/world.h"

namespace gradmill::simulation {

/// The properties of a node and its network link. Scenarios may change them at any time.
struct NodeConditions {
  bool joins = false;      ///< It announces itself instead of being listed.
  bool has_alias = false;  ///< It is listed under a second address too.
  std::uint32_t slowdown = 1;
  double load_probability = 0;
  double fault_probability = 0;  ///< That an attempt ends with `fault` instead of its outcome.
  coordinator::AttemptStatus fault = coordinator::AttemptStatus::kNodeError;
  TimePoint partitioned_until{};  ///< Messages in both directions are held until then.
  bool reaches_objects = true;    ///< Otherwise its transfers with the object store time out.
  bool dies_in_next_upload = false;
};

/// Runs attempts in simulated time. A fit's checkpoint is the amount of work that it has done.
class Node {
 public:
  /// Receives an attempt's outcome, or nullopt while it is running.
  using Reply = std::function<void(const std::optional<coordinator::AttemptOutcome>&)>;

  Node(World& world, Monitor& monitor, std::string name, std::uint32_t slots);

  [[nodiscard]] const NodeHello& hello() const { return hello_; }
  [[nodiscard]] Address address() const { return {hello_.name, 1}; }
  [[nodiscard]] bool is_up() const { return world_.now() >= started_at_; }
  [[nodiscard]] bool is_idle() const { return running_.empty(); }
  [[nodiscard]] std::uint64_t attempts_received() const { return attempts_received_; }
  /// Returns the slot time that a job has used so far, including wasted work.
  [[nodiscard]] Duration slot_time(const std::string& job) const;

  /// Returns the completed fraction of a running fit, or 0 for any other attempt.
  [[nodiscard]] double fraction_done(const TaskId& task) const;

  /// Call before the first coordinator starts.
  void set_runtime(std::string runtime) { hello_.runtime = std::move(runtime); }

  /// Returns nullopt if the node is down or `epoch` is stale.
  [[nodiscard]] std::optional<Heartbeat> heartbeat(std::uint64_t epoch);
  void run(std::uint64_t epoch,
           const Workload& job,
           const coordinator::StartAttempt& start,
           Reply reply);
  /// Ends an attempt with `status`, if it is still running.
  void end(const TaskId& task, coordinator::AttemptStatus status);

  /// Kills the process. A new one starts after `downtime`.
  void crash(Duration downtime);
  /// Like crash(), but first yields the fits and announces that the node is leaving.
  void shut_down(Duration downtime);

  NodeConditions conditions;

 private:
  struct Attempt {
    const Workload* job = nullptr;
    TaskInput input;
    Reply reply;
    TimePoint started_at;
    Duration resumed_from{};
    std::uint32_t slowdown = 1;
  };

  bool admit(std::uint64_t epoch);
  void report_progress(const TaskId& task, Duration interval);
  void end_all(coordinator::AttemptStatus status);
  [[nodiscard]] TaskResult result_of(const TaskId& task,
                                     const Attempt& attempt,
                                     bool yielded) const;

  World& world_;
  Monitor& monitor_;
  NodeHello hello_;
  TimePoint started_at_{};
  bool leaving_ = false;
  node::ClusterFence fence_;
  std::uint64_t attempts_received_ = 0;
  std::map<TaskId, Attempt> running_;
  std::map<std::string, Duration> slot_time_;  // Of ended attempts, by job.
};

}  // namespace gradmill::simulation
