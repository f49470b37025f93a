// The rules are those of docs/design/scheduling.md.
#include <array>
#include <cmath>

#include "simulation/scenarios.h"

namespace gradmill::simulation {
namespace {

/// Starts up to three equal nodes, and returns the total number of slots.
std::uint32_t start_healthy(Cluster& cluster, std::uint32_t nodes_min = 1) {
  const std::uint32_t nodes = cluster.world.random.between(nodes_min, 3U);
  const std::uint32_t slots = cluster.world.random.between(1U, 2U);
  for (std::uint32_t node = 0; node < nodes; ++node) {
    cluster.add_node(slots);
  }
  cluster.start_coordinator();
  cluster.world.run_for(100ms);
  return nodes * slots;
}

/// Returns a job that can fill all slots for longer than any scenario lasts.
Workload endless_job(Random& random, const std::string& id) {
  return random.chance(0.5) ? ensemble_job(id, 1h, 24)
                            : rounds_job(id, random.between(300ms, 900ms), 1000, 48);
}

void require_near(double ratio, double tolerance, std::string_view invariant) {
  require(std::abs(ratio - 1) <= tolerance, invariant, fmt::format("the ratio is {:.3f}", ratio));
}

void tiny_job_overtakes_ensemble(Cluster& cluster) {
  Random& random = cluster.world.random;
  start_healthy(cluster);
  cluster.submit(ensemble_job("long", 1h, 8));
  for (const std::int32_t priority : {0, 1}) {
    cluster.world.run_for(random.between(100ms, 10s));
    Workload tiny =
        rounds_job(fmt::format("priority{}", priority), 2ms, 20, random.between(1U, 4U));
    tiny.options.priority.level = priority;
    cluster.submit(tiny);
    require(cluster.finishes_within(tiny.id, priority > 0 ? 2s : 4s), "tiny_job_latency", tiny.id);
  }
}

void priority_takes_all_slots(Cluster& cluster) {
  const std::uint32_t slots = start_healthy(cluster);
  cluster.submit(endless_job(cluster.world.random, "low"));
  cluster.world.run_for(1s);
  Workload high = ensemble_job("high", 1h, 24);
  high.options.priority.level = 1;
  cluster.submit(high);
  cluster.world.run_for(20s);
  require_near(cluster.slot_seconds("high") / (20 * slots), 0.1, "priority");
}

void slot_time_follows_weights(Cluster& cluster) {
  Random& random = cluster.world.random;
  start_healthy(cluster);
  cluster.submit(endless_job(random, "light"));
  cluster.world.run_for(random.between(0s, 10s));
  const double head_start = cluster.slot_seconds("light");
  Workload heavy = endless_job(random, "heavy");
  const std::uint32_t weight = heavy.options.priority.weight = random.between(1U, 3U);
  cluster.submit(heavy);
  cluster.world.run_for(90s);
  require_near(
      cluster.slot_seconds("heavy") / weight / (cluster.slot_seconds("light") - head_start),
      0.15,
      "fair_share");
}

void query_rates_are_equal(Cluster& cluster) {
  const std::uint32_t slots = start_healthy(cluster);
  cluster.options.checks_views = false;
  cluster.submit(prediction_job("cheap", 20ms * slots, 1000, 4));
  cluster.submit(
      prediction_job("costly", cluster.world.random.between(20ms, 100ms) * slots, 1000, 4));
  const auto batches = [&](const std::string& id) {
    return cluster.slot_seconds(id) / to_seconds(cluster.workloads.at(id).task_time);
  };
  while (batches("cheap") + batches("costly") < 800 && !cluster.is_finished("cheap")) {
    const double before = batches("cheap") + batches("costly");
    cluster.world.run_for(1s);
    require(batches("cheap") + batches("costly") > before, "equal_query_rates", "no progress");
  }
  require_near(batches("cheap") / batches("costly"), 0.05, "equal_query_rates");
}

void crash_loses_little_work(Cluster& cluster) {
  Random& random = cluster.world.random;
  cluster.add_node(2);
  cluster.start_coordinator();
  cluster.submit(ensemble_job("long", 40s, 2));
  cluster.world.run_for(random.between(1s, 39s));
  if (random.chance(0.5)) {
    cluster.nodes.front().crash(1s);
  } else {
    cluster.leader().kill();
    cluster.start_coordinator();
  }
  require(cluster.finishes_within("long", 1min), "jobs_end", "long");
  const double lost = cluster.slot_seconds("long") / 2 - 40;
  require(lost <= 10, "bounded_lost_work", fmt::format("{:.1f} s per fit", lost));
}

void lone_ensemble_fills_cluster(Cluster& cluster) {
  cluster.options.policy = "load-balancing";
  const std::uint32_t slots = start_healthy(cluster);
  const Duration fit_time = cluster.world.random.between(3s, 20s);
  cluster.submit(ensemble_job("alone", fit_time, 2 * slots));
  require(cluster.finishes_within("alone", 2 * fit_time * 103 / 100), "utilisation", "alone");
}

void local_mode_separates_jobs(Cluster& cluster) {
  cluster.store.scheduling = SchedulingMode::kLocal;
  start_healthy(cluster, 2);
  cluster.submit(endless_job(cluster.world.random, "first"));
  cluster.submit(endless_job(cluster.world.random, "second"));
  cluster.world.run_for(15s);
  // The first job briefly had all nodes.
  for (const Node& node : cluster.nodes) {
    require((node.slot_time("first") > 3s) != (node.slot_time("second") > 3s),
            "local_mode",
            node.hello().name);
  }
  require(cluster.slot_seconds("first") > 10 && cluster.slot_seconds("second") > 10,
          "local_mode",
          "a job has no node");
}

void straggler_is_copied(Cluster& cluster) {
  start_healthy(cluster, 2);
  cluster.nodes.front().conditions.slowdown = 10'000;
  cluster.submit(rounds_job("job", 50ms, 3, 8));
  require(cluster.finishes_within("job", 20s), "speculation", "job");
}

void faulty_node_is_avoided(Cluster& cluster) {
  start_healthy(cluster, 2);
  Node& faulty = cluster.nodes.front();
  faulty.conditions.fault_probability = 1;
  cluster.submit(rounds_job("job", 100ms, 1000, 8));
  cluster.world.run_for(10s);
  require(faulty.attempts_received() <= 12 && !cluster.is_finished("job"),
          "circuit_breaker",
          fmt::format("{} attempts on a faulty node", faulty.attempts_received()));
  faulty.conditions.fault_probability = 0;
  cluster.world.run_for(12s);
  require(faulty.attempts_received() > 20, "circuit_breaker", "a repaired node stays unused");
}

void poison_task_fails_its_job(Cluster& cluster) {
  start_healthy(cluster, 2);
  Workload job = rounds_job("job", 50ms, 3, 4);
  job.poison = TaskKey{2, 1};
  cluster.submit(job);
  require(cluster.finishes_within("job", 1min) &&
              cluster.store.jobs.at("job").end.reason == "poison_shard",
          "retry_budget",
          "job");
}

}  // namespace

void run_rule_scenario(Cluster& cluster) {
  constexpr std::array kScenarios = {tiny_job_overtakes_ensemble,
                                     priority_takes_all_slots,
                                     slot_time_follows_weights,
                                     query_rates_are_equal,
                                     crash_loses_little_work,
                                     lone_ensemble_fills_cluster,
                                     local_mode_separates_jobs,
                                     straggler_is_copied,
                                     faulty_node_is_avoided,
                                     poison_task_fails_its_job};
  cluster.world.random.one_of(kScenarios)(cluster);
}

}  // namespace gradmill::simulation
