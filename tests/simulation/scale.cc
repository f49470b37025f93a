#include "simulation/scenarios.h"

namespace gradmill::simulation {
namespace {

void measure_scale(const char* policy, std::uint32_t nodes, std::uint32_t jobs) {
  constexpr std::uint32_t kTasks = 10'000;
  Cluster cluster(1, false);
  cluster.options.policy = policy;
  cluster.options.scheduler.running_jobs_max = jobs;
  cluster.options.checks_views = false;
  for (std::uint32_t node = 0; node < nodes; ++node) {
    cluster.add_node(1);
  }
  cluster.start_coordinator();
  cluster.world.run_for(100ms);
  const TimePoint began = cluster.world.now();
  const Duration setup = cluster.leader().scheduler_time();
  for (std::uint32_t job = 0; job < jobs; ++job) {
    cluster.submit(rounds_job(fmt::format("job{}", job), 200ms, 1, kTasks / jobs));
  }
  double busy = 0;
  for (const auto& [id, job] : cluster.workloads) {
    require(cluster.finishes_within(id, 1h), "jobs_end", id);
    busy += cluster.slot_seconds(id);
  }
  fmt::print("{:<15}{:>6}{:>6}{:>13.1f}{:>13.2f}\n",
             policy,
             nodes,
             jobs,
             1e6 * to_seconds(cluster.leader().scheduler_time() - setup) / kTasks,
             busy / nodes / to_seconds(cluster.world.now() - began));
}

}  // namespace

void report_scale() {
  fmt::print("policy          nodes  jobs  us per task  utilisation\n");
  for (const char* const policy : kPolicyNames) {
    for (const std::uint32_t nodes : {10U, 100U, 1000U}) {
      measure_scale(policy, nodes, 1);
    }
    measure_scale(policy, 10, 100);
  }
}

}  // namespace gradmill::simulation
