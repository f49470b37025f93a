#include <array>
#include <string>

#include "simulation/scenarios.h"

namespace gradmill::simulation {
namespace {

using coordinator::Actions;
using coordinator::AttemptStatus;
using coordinator::Scheduler;

/// Faults begin within this period, and none lasts longer than it.
constexpr Duration kFaultPeriod = 8s;

Workload random_rounds_job(Random& random, const std::string& id) {
  const std::uint32_t rounds = random.between(3U, 8U);
  const std::uint32_t shards = random.between(2U, 6U);
  Workload job = rounds_job(id, random.between(20ms, 600ms), rounds, shards);
  RoundsPlan& plan = *job.specification.rounds();
  plan.rule.seed = random.next();
  plan.validate_every = random.between(1U, 2U);
  plan.keep_best = random.chance(0.3);
  plan.early_stop = random.chance(0.3) ? random.between(1U, 3U) : 0;
  if (random.chance(0.1)) {
    job.diverges = TaskKey{random.between(1U, rounds), random.between(0U, shards - 1)};
  }
  return job;
}

Workload random_ensemble_job(Random& random, const std::string& id) {
  const bool has_stages = random.chance(0.6);
  const std::uint32_t shards = random.chance(0.35) ? random.between(2U, 3U) : 1;
  const std::uint32_t members = random.between(2U, has_stages ? 3U : 5U);
  FitBehaviour fits = {random.chance(0.7) ? 1e11 : 1, random.between(1U, 4U)};
  if (random.chance(0.2)) {
    fits.diverges = {random.between(0U, has_stages ? 2U : 0U), random.between(0U, members - 1)};
  }
  const Duration fit_time = has_stages ? random.between(100ms, 3s) : random.between(500ms, 10s);
  Workload job =
      ensemble_job(id, shards == 1 ? fit_time : fit_time / (shards * fits.rounds), members, fits);
  for (std::uint32_t shard = 1; shard < shards; ++shard) {
    job.specification.shards.push_back(make_blob(id + std::to_string(shard)).ref);
  }
  for (BlobRef& shard :
       shards > 1 && random.chance(0.5) ? job.specification.shards : std::span<BlobRef>()) {
    shard.bytes = 50'000'000;  // Its tasks wait for a node that has it.
  }
  job.shard_rows.assign(shards, random.chance(0.3) ? 200'000 : 100);  // Nodes validate large jobs.
  if (has_stages) {
    ml::Portfolio& portfolio = job.specification.ensemble()->portfolio;
    portfolio.candidates.push_back(portfolio.candidates.front());
    portfolio.further = random.chance(0.3) ? 2 : 0;
    portfolio.candidates.resize(2 + portfolio.further, portfolio.candidates.front());
    portfolio.may_grow = random.chance(0.5);
    portfolio.growth_steps = random.between(0U, 2U);
  }
  return job;
}

Workload random_job(Random& random, const std::string& id) {
  if (random.chance(0.45)) {
    return random_rounds_job(random, id);
  }
  if (random.chance(0.4)) {
    const std::uint32_t batch_rows = random.between(4U, 30U);
    return prediction_job(id, random.between(20ms, 500ms), 100, batch_rows);
  }
  return random_ensemble_job(random, id);
}

void configure_randomly(Cluster& cluster) {
  Random& random = cluster.world.random;
  ClusterOptions& options = cluster.options;
  // Slow I/O widens the windows in which races occur.
  options.network_latency *= random.chance(0.3) ? 200 : 1;
  options.store_latency *= random.chance(0.4) ? 100 : 1;
  options.computation_time *= random.chance(0.3) ? 300 : 1;
  options.scheduler.running_jobs_max = random.between(1U, 4U);
  options.scheduler.retention.jobs = random.between(1U, 4U);
  options.scheduler.keep_unfetched = {};  // Nothing fetches results here.
  options.scheduler.detection.forget_after = random.between(1s, 20s);
  cluster.store.scheduling = random.chance(0.3) ? SchedulingMode::kLocal : SchedulingMode::kGlobal;
  if (random.chance(0.5)) {
    cluster.store.objects.emplace();
  }
  for (std::uint32_t nodes = random.between(1U, 5U); nodes > 0; --nodes) {
    NodeConditions& node = cluster.add_node(random.between(1U, 3U)).conditions;
    cluster.nodes.back().set_runtime(random.chance(0.7) ? "common" : "rare");
    node.joins = random.chance(0.3);
    node.has_alias = random.chance(0.1);
    node.load_probability = random.chance(0.2) ? 0.5 : 0;
  }
}

void announce_nodes(Cluster& cluster) {
  for (const Node& node : cluster.nodes) {
    if (node.conditions.joins && node.is_up() &&
        cluster.world.now() >= node.conditions.partitioned_until) {
      cluster.leader().post({}, [&node](Scheduler& s, TimePoint now) {
        return s.announce_node(node.address(), node.hello().incarnation, now);
      });
    }
  }
  cluster.world.after(2s, [&cluster] { announce_nodes(cluster); });
}

/// The random parameters of a fault. Each kind of fault uses some of them.
struct Injection {
  Cluster& cluster;
  Node& node;
  std::string job;
  Duration duration;

  void post(Coordinator::Input input) const { cluster.leader().post({}, std::move(input)); }
  void later(World::Event event) const { cluster.world.after(duration, std::move(event)); }
};

void send_command(Cluster& cluster, const std::string& job, JobCommand command) {
  cluster.leader().post(
      {}, [job, command](Scheduler& s, TimePoint now) { return s.control(job, command, now); });
}

void readmit(Cluster& cluster, const Node& node) {
  cluster.leader().post({}, [&node](Scheduler& s, TimePoint now) {
    return s.add_node(node.address(), NodeSource::kAdded, now);
  });
}

void slow_node(const Injection& fault) {
  fault.node.conditions.slowdown = 5;
  fault.later([fault] { fault.node.conditions.slowdown = 1; });
}

void fail_attempts(const Injection& fault) {
  constexpr std::array kStatuses = {AttemptStatus::kConnectionLost,
                                    AttemptStatus::kInvalidResult,
                                    AttemptStatus::kNodeError,
                                    AttemptStatus::kNotFound,
                                    AttemptStatus::kUnavailable};
  fault.node.conditions.fault = fault.cluster.world.random.one_of(kStatuses);
  fault.node.conditions.fault_probability = 0.6;
  fault.later([fault] { fault.node.conditions.fault_probability = 0; });
}

void fail_serving(const Injection& fault) {
  fault.post([fault](Scheduler& s, TimePoint now) {
    const coordinator::Node* const member = s.find_node(fault.node.address());
    return member != nullptr ? s.node_served(member->id, "injected fault", now) : Actions{};
  });
}

void partition_node(const Injection& fault) {
  fault.node.conditions.partitioned_until = fault.cluster.world.now() + fault.duration;
}

void remove_node(const Injection& fault) {
  fault.post([fault](Scheduler& s, TimePoint now) {
    const coordinator::Node* const member = s.find_node(fault.node.address());
    return member != nullptr ? s.remove_node(member->id, now) : Actions{};
  });
  fault.later([fault] { readmit(fault.cluster, fault.node); });
}

void restart_coordinator(const Injection& fault) {
  fault.cluster.leader().kill();
  fault.cluster.start_coordinator();
}

void depose_leader(const Injection& fault) {
  fault.later([&deposed = fault.cluster.leader()] { deposed.kill(); });
  fault.cluster.start_coordinator();
}

void stall_store(const Injection& fault) {
  fault.cluster.store.stalled_until = fault.cluster.world.now() + fault.duration;
}

/// Sets a property of the object store, if there is one, for the duration of the fault.
template <class T>
void disturb_objects(const Injection& fault, T ObjectService::* property, T value) {
  if (std::optional<ObjectService>& service = fault.cluster.store.objects) {
    (*service).*property = value;
    fault.later([&service, property] { (*service).*property = ObjectService().*property; });
  }
}

void cut_off_from_objects(const Injection& fault) {
  fault.node.conditions.reaches_objects = false;
  fault.later([fault] { fault.node.conditions.reaches_objects = true; });
}

void pause_job(const Injection& fault) {
  send_command(fault.cluster, fault.job, JobCommand::kPause);
  const JobCommand next =
      fault.cluster.world.random.chance(0.2) ? JobCommand::kCancel : JobCommand::kResume;
  fault.later([fault, next] { send_command(fault.cluster, fault.job, next); });
}

void resume_failed(Cluster& cluster, const std::string& id) {
  cluster.leader().post({}, [&store = cluster.store, id](Scheduler& s, TimePoint now) {
    if (!store.is_resumable(id) || s.epoch() != store.epoch) {
      return Actions{};
    }
    return s.resume_failed(id, {store.jobs.at(id).durable.entries, store.jobs.at(id).rounds}, now);
  });
}

void fail_and_resume(const Injection& fault) {
  fault.post(
      [fault](Scheduler& s, TimePoint now) { return s.fail(fault.job, {"injected", ""}, now); });
  fault.later([fault] { resume_failed(fault.cluster, fault.job); });
}

void resize_batches(const Injection& fault) {
  fault.post([fault](Scheduler& s, TimePoint now) {
    const coordinator::Job* const job = s.find(fault.job);
    if (job == nullptr || has_ended(job->state) || job->durable.summary.batch_rows == 0) {
      return Actions{};
    }
    return s.set_batch_rows(fault.job, fault.cluster.world.random.between(4U, 60U), now);
  });
}

void switch_mode(const Injection& fault) {
  fault.post([](Scheduler& s, TimePoint now) {
    const bool is_local = s.scheduling() == SchedulingMode::kLocal;
    return s.set_scheduling(is_local ? SchedulingMode::kGlobal : SchedulingMode::kLocal, now);
  });
}

void switch_policy(const Injection& fault) {
  fault.post([&cluster = fault.cluster](Scheduler& s, TimePoint now) {
    s.set_policy(coordinator::make_policy(cluster.world.random.one_of(kPolicyNames), cluster.seed));
    return s.tick(now);
  });
}

struct FaultKind {
  const char* name;
  void (*inject)(const Injection&);
};

constexpr auto kFaultKinds = std::to_array<FaultKind>({
    {"crash node", [](const Injection& fault) { fault.node.crash(fault.duration); }},
    {"shut down node", [](const Injection& fault) { fault.node.shut_down(fault.duration); }},
    {"slow node", slow_node},
    {"fail attempts", fail_attempts},
    {"fail serving", fail_serving},
    {"partition node", partition_node},
    {"remove node", remove_node},
    {"restart coordinator", restart_coordinator},
    {"depose leader", depose_leader},
    {"freeze leader",
     [](const Injection& fault) { fault.cluster.leader().freeze(fault.duration); }},
    {"stall store", stall_store},
    {"slow objects",
     [](const Injection& fault) { disturb_objects<Duration>(fault, &ObjectService::latency, 3s); }},
    {"fail objects",
     [](const Injection& fault) { disturb_objects(fault, &ObjectService::is_failing, true); }},
    {"expire URLs",
     [](const Injection& fault) {
       disturb_objects(fault, &ObjectService::expiry_probability, 0.7);
     }},
    {"cut node off from objects", cut_off_from_objects},
    {"crash node in upload",
     [](const Injection& fault) { fault.node.conditions.dies_in_next_upload = true; }},
    {"pause job", pause_job},
    {"fail job", fail_and_resume},
    {"resize batches", resize_batches},
    {"switch mode", switch_mode},
    {"switch policy", switch_policy},
});

/// Undoes pauses, failures and removals, whose reversal may have been lost, and awaits the jobs.
void check_recovery(Cluster& cluster) {
  for (const Node& node : cluster.nodes) {
    readmit(cluster, node);
  }
  for (const auto& [id, job] : cluster.workloads) {
    send_command(cluster, id, JobCommand::kResume);
    resume_failed(cluster, id);
  }
  cluster.world.run_for(1s);
  if (cluster.world.random.chance(0.05)) {  // A reboot that outlasts the default capacity timeout.
    for (Node& node : cluster.nodes) {
      node.crash(75s);
    }
  }
  for (const auto& [id, job] : cluster.workloads) {
    require(cluster.finishes_within(id, 10min), "jobs_end", id);
    require(!cluster.store.is_resumable(id) || cluster.store.jobs.at(id).end.reason != "injected",
            "failed_jobs_resume",
            id);
  }
  cluster.world.run_for(1s);
  const Scheduler& scheduler = cluster.leader().scheduler();
  for (const coordinator::Job* job : scheduler.jobs()) {
    require(scheduler.is_removable(*job), "no_leaked_attempts", job->id);
  }
  for (const Node& node : cluster.nodes) {
    require(node.is_idle(), "no_leaked_attempts", node.hello().name);
  }
}

}  // namespace

void run_fault_scenario(Cluster& cluster) {
  World& world = cluster.world;
  Random& random = world.random;
  configure_randomly(cluster);
  cluster.start_coordinator();
  announce_nodes(cluster);

  std::vector<std::string> ids;
  for (std::uint32_t jobs = random.between(1U, 4U); jobs > 0; --jobs) {
    Workload job = random_job(random, ids.emplace_back(fmt::format("job{}", jobs)));
    job.options.priority = {random.chance(0.2) ? 1 : 0, random.between(1U, 3U)};
    const NodeHello& node = random.one_of(cluster.nodes).hello();
    if (random.chance(0.15)) {
      job.options.nodes = {node.name};
    }
    if (job.specification.is_training() && random.chance(0.35)) {
      const std::uint32_t items = random.chance(0.7) ? random.between(1U, 8U) : 0;
      job.preparation = {
          std::string("abcdefgh", items), node.runtime, random.chance(0.1), random.between(0U, 4U)};
    }
    world.after(random.between(0s, kFaultPeriod / 2), [&cluster, job] { cluster.submit(job); });
  }
  for (std::uint32_t faults = random.between(2U, 20U); faults > 0; --faults) {
    const FaultKind kind = random.one_of(kFaultKinds);
    const Injection fault = {cluster,
                             random.one_of(cluster.nodes),
                             random.one_of(ids),
                             random.between(1ms, random.chance(0.5) ? 300ms : kFaultPeriod)};
    world.after(random.between(0s, kFaultPeriod), [&world, kind, fault] {
      world.trace("fault: {} ({}, {}, {:.3f} s)",
                  kind.name,
                  fault.node.hello().name,
                  fault.job,
                  to_seconds(fault.duration));
      kind.inject(fault);
    });
  }
  world.run_for(2 * kFaultPeriod + 2s);
  check_recovery(cluster);
}

}  // namespace gradmill::simulation
