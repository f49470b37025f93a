// A simulated cluster, as scenarios see it.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "simulation/coordinator.h"
#include "simulation/store.h"

namespace gradmill::simulation {

inline constexpr std::array kPolicyNames = {"random", "load-balancing", "round-robin"};

/// The durations are upper bounds of uniform distributions.
struct ClusterOptions {
  std::string policy;
  coordinator::SchedulerOptions scheduler{};
  Duration network_latency = 500us;
  Duration store_latency = 4ms;
  Duration computation_time = 2ms;
  bool checks_views = true;  ///< After every event, which is too slow for a large cluster.
};

/// Owns everything in one history. The seed determines all that happens, including the policy.
class Cluster {
 public:
  Cluster(std::uint64_t history_seed, bool tracing);
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  /// Call before the first coordinator starts.
  Node& add_node(std::uint32_t slots);
  /// Starts a new leader. The previous leader keeps running until it is killed.
  void start_coordinator() { coordinators_.emplace_back(*this); }
  [[nodiscard]] Coordinator& leader() { return coordinators_.back(); }

  /// Submits a job, and retries like a client until the submission is durable.
  void submit(const Workload& job);
  /// Returns whether the job's end is durable.
  [[nodiscard]] bool is_finished(const std::string& job) const;
  /// Runs until the job has ended. Returns false if that takes longer than `limit`.
  [[nodiscard]] bool finishes_within(const std::string& job, Duration limit);
  /// Returns the slot time that a job has used on all nodes, in seconds.
  [[nodiscard]] double slot_seconds(const std::string& job) const;
  [[nodiscard]] BlobLoader loader() const;

  const std::uint64_t seed;
  World world;
  ClusterOptions options;
  Store store;
  Monitor monitor;
  std::deque<Node> nodes;
  std::map<std::string, Workload> workloads;

 private:
  void submit_until_durable(const Workload& job);

  std::deque<Coordinator> coordinators_;
};

}  // namespace gradmill::simulation
