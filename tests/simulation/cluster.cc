#include "simulation/cluster.h"

namespace gradmill::simulation {

Cluster::Cluster(std::uint64_t history_seed, bool tracing)
    : seed(history_seed), world(seed, tracing), options{world.random.one_of(kPolicyNames)} {}

Node& Cluster::add_node(std::uint32_t slots) {
  const std::string name = fmt::format("node{}", nodes.size());
  world.trace("{} has {} slots", name, slots);
  return nodes.emplace_back(world, monitor, name, slots);
}

void Cluster::submit(const Workload& job) {
  world.trace("submit {}: {:.3f} s per task, priority {}, weight {}",
              job.id,
              to_seconds(job.task_time),
              job.options.priority.level,
              job.options.priority.weight);
  const Workload& kept = workloads[job.id] = job;
  for (const Blob& shard : job.shards) {
    store.blobs[shard.ref] = shard;
  }
  store.blobs[job.weights.ref] = job.weights;
  monitor.submitted(kept);
  submit_until_durable(kept);
}

void Cluster::submit_until_durable(const Workload& job) {
  if (store.jobs.contains(job.id)) {
    return;
  }
  leader().post({}, [this, &job](coordinator::Scheduler& s, TimePoint now) {
    if (s.find(job.id) != nullptr) {
      return coordinator::Actions{};
    }
    coordinator::JobAdded added = {job.id, job.submitted(), job.options};
    added.initial = job::initial_commit(added.definition, loader());
    added.digest = job_digest(*added.definition.specification);
    return s.submit(std::move(added), now);
  });
  world.after(1s, [this, &job] { submit_until_durable(job); });
}

bool Cluster::is_finished(const std::string& job) const {
  return store.jobs.contains(job) && has_ended(store.jobs.at(job).state);
}

bool Cluster::finishes_within(const std::string& job, Duration limit) {
  const TimePoint deadline = world.now() + limit;
  while (!is_finished(job) && world.now() < deadline) {
    world.run_for(std::min<Duration>(100ms, deadline - world.now()));
  }
  return is_finished(job);
}

double Cluster::slot_seconds(const std::string& job) const {
  Duration total{};
  for (const Node& node : nodes) {
    total += node.slot_time(job);
  }
  return to_seconds(total);
}

BlobLoader Cluster::loader() const {
  return [this](const BlobRef& ref) {
    require(store.blobs.contains(ref), "durable_before_loaded", ref.digest.hex());
    return store.blobs.at(ref);
  };
}

}  // namespace gradmill::simulation
