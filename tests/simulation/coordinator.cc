#include "simulation/coordinator.h"

#include <algorithm>
#include <utility>

#include "base/buckets.h"
#include "job/assembly.h"
#include "job/ensemble/round_merge.h"
#include "simulation/cluster.h"
#include "simulation/preparer.h"

namespace gradmill::simulation {

using coordinator::AttemptOutcome;
using coordinator::AttemptStatus;
using coordinator::NodeId;
using coordinator::Scheduler;

namespace {

coordinator::SchedulerOptions take_over(Cluster& cluster) {
  coordinator::SchedulerOptions options = cluster.options.scheduler;
  options.epoch = ++cluster.store.epoch;
  options.scheduling = cluster.store.scheduling;
  options.seed = cluster.seed;
  return options;
}

coordinator::KindFactory simulated_kinds(const Cluster& cluster) {
  const auto validate = [](std::uint32_t, const Blob& weights, const std::stop_token&) {
    return validation_of(*weights.bytes);
  };
  return [services = job::KindServices{.validate = validate,
                                       .preparer = make_preparer(cluster.workloads),
                                       .has_direct_transfers = cluster.store.objects.has_value()}](
             const job::Definition& definition, const job::DurableState& state) {
    return job::make_kind(definition, state, services);
  };
}

/// The simulated model file is the concatenation of the job's results.
std::optional<job::Commit> assemble(const coordinator::Job& job, const BlobLoader& load) {
  if (!job.definition.specification->is_training()) {
    return std::nullopt;
  }
  const job::TrainingOutputs outputs(job.id, job.definition, job.durable, job.rounds);
  std::string file;
  for (const BlobRef& result : outputs.results) {
    file += *load(result).bytes;
  }
  return job::model_commit(job.durable.summary, {}, make_blob(std::move(file)));
}

}  // namespace

Coordinator::Coordinator(Cluster& cluster)
    : cluster_(cluster),
      world_(cluster.world),
      scheduler_(take_over(cluster),
                 coordinator::make_policy(cluster.options.policy, cluster.seed),
                 simulated_kinds(cluster)) {
  world_.trace("coordinator {} starts with {}", scheduler_.epoch(), scheduler_.policy());
  const auto list = [&](const Address& address) {
    handle(
        [&](Scheduler& s, TimePoint now) { return s.add_node(address, NodeSource::kListed, now); });
  };
  for (const Node& node : cluster.nodes) {
    if (!node.conditions.joins) {
      list(node.address());
    }
    if (node.conditions.has_alias) {
      list({node.address().host, 2});
    }
  }
  handle([&](Scheduler& s, TimePoint now) {
    return s.restore(cluster.store.load_jobs(), cluster.store.load_nodes(), now);
  });
}

void Coordinator::post(Duration delay, Input input) {
  at(world_.now() + delay, [this, event = std::move(input)] { handle(event); });
}

void Coordinator::freeze(Duration duration) {
  if (world_.now() >= frozen_until_) {
    frozen_until_ = world_.now() + duration;
    post(duration, [duration](Scheduler& s, TimePoint now) {
      s.extend_timeouts(duration, now);
      return s.tick(now);
    });
  }
}

void Coordinator::at(TimePoint time, World::Event event) {
  world_.at(time, [this, due = std::move(event)] {
    if (world_.now() < frozen_until_) {
      at(frozen_until_, due);
    } else if (alive_) {
      due();
    }
  });
}

void Coordinator::handle(const Input& input) {
  const TimePoint began = std::chrono::steady_clock::now();
  const coordinator::Actions actions = input(scheduler_, world_.now());
  const std::optional<TimePoint> wakeup = scheduler_.wakeup(world_.now());
  scheduler_time_ += std::chrono::steady_clock::now() - began;

  for (const coordinator::Action& action : actions) {
    std::visit([this](const auto& alternative) { this->perform(alternative); }, action);
  }
  if (cluster_.options.checks_views && scheduler_.epoch() == cluster_.store.epoch) {
    Monitor::check_views(scheduler_, cluster_.store, cluster_.options.scheduler.running_jobs_max);
    Monitor::check_progress(scheduler_, shown_fractions_);
  }
  if (std::exchange(wakeup_, wakeup) != wakeup && wakeup) {
    require(*wakeup > world_.now(), "no_busy_loop", "the wakeup is not in the future");
    at(*wakeup, [this, wakeup] {
      if (wakeup == wakeup_) {
        handle(&Scheduler::tick);
      }
    });
  }
}

TimePoint Coordinator::arrival(const Link& link, TimePoint& previous) {
  const TimePoint sent = std::max(world_.now(), link.node->conditions.partitioned_until);
  previous =
      std::max(previous, sent + world_.random.between(50us, cluster_.options.network_latency));
  return previous;
}

// A request arrives even if this process has died in the meantime.
void Coordinator::send(NodeId id, std::function<void(Node&)> request) {
  Link& link = links_.at(id);
  world_.at(arrival(link, link.last_request),
            [node = link.node, call = std::move(request)] { call(*node); });
}

void Coordinator::respond(NodeId id, World::Event response) {
  Link& link = links_.at(id);
  at(arrival(link, link.last_response), std::move(response));
}

void Coordinator::send_heartbeat(NodeId id) {
  if (!links_.at(id).watched) {
    return;
  }
  // The response and the timeout race; the first of them counts.
  const auto conclude = [this, id, number = links_.at(id).heartbeats, sent = world_.now()](
                            std::optional<Heartbeat> beat, bool refused) {
    if (links_.at(id).heartbeats != number) {
      return;
    }
    ++links_.at(id).heartbeats;
    handle([&](Scheduler& s, TimePoint now) {
      if (beat) {
        beat->took = now - sent;
        return s.heartbeat(id, *beat, now);
      }
      return refused ? s.node_gone(id, "refused", now) : s.heartbeat_missed(id, "no response", now);
    });
    at(world_.now() + (beat ? 1s : 250ms), [this, id] { send_heartbeat(id); });
  };
  send(id, [this, id, conclude](Node& node) {
    respond(id, [conclude, beat = node.heartbeat(scheduler_.epoch()), up = node.is_up()] {
      conclude(beat, !up);
    });
  });
  at(world_.now() + 2s, [conclude] { conclude(std::nullopt, false); });
}

void Coordinator::report(NodeId id,
                         const TaskId& task,
                         const std::optional<AttemptOutcome>& outcome) {
  Link& link = links_.at(id);
  if (!link.calls.contains(task)) {
    return;
  }
  if (!outcome) {
    return handle([&](Scheduler& s, TimePoint now) {
      return s.attempt_running(id, task, {link.node->fraction_done(task)}, now);
    });
  }
  link.calls.erase(task);
  world_.trace("{} {} on {}", name_of(outcome->status), describe(task), link.node->hello().name);
  cluster_.monitor.ended(task, outcome->status);
  handle([&](Scheduler& s, TimePoint now) { return s.attempt_ended(id, task, *outcome, now); });
}

void Coordinator::perform(coordinator::StartAttempt start) {
  Link& link = links_.at(start.node);
  TaskRequest& request = start.request;
  world_.trace("start {} on {}", describe(request.id), link.node->hello().name);
  link.calls.insert(request.id);
  cluster_.monitor.started(scheduler_, start, link.calls.size(), loader(), world_.now());
  if (start.task->prepare) {
    start.task->prepare(request.input, cluster_.loader());
  }
  const std::vector<Blob>& attachments = request.input.attachments;
  if (!cluster_.store.objects ||
      (request.input.weights.bytes != nullptr &&
       std::ranges::all_of(attachments, [](const Blob& blob) { return blob.bytes != nullptr; }))) {
    return send_task(std::move(start));
  }
  downloading_.insert(request.id);
  transfer(*link.node, [this, start](bool has_succeeded) {
    if (downloading_.erase(start.request.id) == 0) {
      report(start.node, start.request.id, AttemptOutcome{AttemptStatus::kCancelled});
    } else if (!has_succeeded && cluster_.store.objects->is_failing) {
      report(start.node, start.request.id, AttemptOutcome{AttemptStatus::kUnavailable});
    } else {
      send_task(start);
    }
  });
}

void Coordinator::send_task(coordinator::StartAttempt start) {
  TaskInput& input = start.request.input;
  if (input.operation == Operation::kFitRound || input.stage == job::kMergeStage) {
    input.weights = load_blob(input.weights, loader());
    for (Blob& attachment : input.attachments) {
      attachment = load_blob(attachment, loader());
    }
  }
  const auto reply = [this, id = start.node, task = start.request.id](
                         const std::optional<AttemptOutcome>& outcome) {
    respond(id, [this, id, task, outcome] {
      outcome&& cluster_.store.objects && !outcome->result.payloads.empty()
          ? collect(id, task, *outcome)
          : report(id, task, outcome);
    });
  };
  send(start.node, [this, start, reply](Node& node) {
    node.run(scheduler_.epoch(), cluster_.workloads.at(start.request.id.job), start, reply);
  });
}

Blob Coordinator::load(const BlobRef& ref) const {
  const auto loose = loose_objects_.find(ref);
  return loose == loose_objects_.end() || loose->second.expired() ? cluster_.loader()(ref)
                                                                  : *loose->second.lock();
}

void Coordinator::transfer(const Node& node, const std::function<void(bool)>& done) {
  const ObjectService& service = *cluster_.store.objects;
  const bool is_reachable = node.conditions.reaches_objects;
  const bool succeeds =
      is_reachable && !service.is_failing && !world_.random.chance(service.expiry_probability);
  at(world_.now() + (is_reachable ? world_.random.between(0ms, service.latency) : 5s),
     std::bind_front(done, succeeds));
}

void Coordinator::collect(NodeId id, const TaskId& task, AttemptOutcome outcome) {
  Node& node = *links_.at(id).node;
  const std::string incarnation = node.hello().incarnation;
  if (std::exchange(node.conditions.dies_in_next_upload, false)) {
    node.crash(500ms);
  }
  transfer(node, [=, this, &node](bool has_succeeded) mutable {
    if (node.hello().incarnation != incarnation) {
      return report(id, task, AttemptOutcome{AttemptStatus::kConnectionLost});
    }
    for (Payload& payload : has_succeeded ? outcome.result.payloads : std::span<Payload>()) {
      std::weak_ptr<Blob>& object = loose_objects_[payload.blob.ref];
      const auto pin = object.expired() ? std::make_shared<Blob>(payload.blob) : object.lock();
      object = pin;
      payload.blob = {.ref = payload.blob.ref, .bytes = nullptr, .pin = pin};
    }
    report(id, task, outcome);
  });
}

void Coordinator::perform(const coordinator::YieldAttempt& yield) {
  world_.trace("yield {}", describe(yield.task));
  // The request travels with the next poll.
  at(world_.now() + world_.random.between(1ms, 200ms), [this, yield] {
    send(yield.node, [yield](Node& node) { node.end(yield.task, AttemptStatus::kYielded); });
  });
}

void Coordinator::perform(const coordinator::CancelAttempt& cancel) {
  world_.trace("cancel {}", describe(cancel.task));
  downloading_.erase(cancel.task);
  send(cancel.node, [cancel](Node& node) { node.end(cancel.task, AttemptStatus::kCancelled); });
}

void Coordinator::perform(const coordinator::AbortCalls& abort) {
  for (const TaskId& task : links_.at(abort.node).calls) {
    downloading_.erase(task);
    at(world_.now() + world_.random.between(0ms, 100ms), [this, abort, task] {
      report(abort.node, task, AttemptOutcome{AttemptStatus::kConnectionLost});
    });
  }
}

void Coordinator::perform(const coordinator::Compute& compute) {
  at(world_.now() + world_.random.between(0ms, cluster_.options.computation_time), [this, compute] {
    const job::Continuation next = compute.computation.run(loader(), {});
    handle([&](Scheduler& s, TimePoint now) { return s.computed(compute.run, next, now); });
  });
}

void Coordinator::perform(const coordinator::Save& save) {
  if (unsaved_.empty()) {
    const TimePoint begin = std::max(world_.now(), cluster_.store.stalled_until);
    at(begin + world_.random.between(0ms, cluster_.options.store_latency), [this] { flush(); });
  }
  unsaved_.push_back(save);
}

void Coordinator::record_objects(job::Commit& commit) {
  const auto record = [this](Blob& blob) {
    if (blob.bytes == nullptr) {
      blob = cluster_.store.blobs[blob.ref] = load(blob.ref);
    }
  };
  for (auto& [key, output] : commit.outputs) {
    record(output);
  }
  for (auto& [key, entry] : commit.entries) {
    std::ranges::for_each(entry ? entry->blobs : std::span<Blob>(), record);
  }
}

// The acknowledgement comes later than the group commit, so that a crash can fall between the two.
void Coordinator::flush() {
  if (scheduler_.epoch() != cluster_.store.epoch) {
    return;
  }
  const std::uint64_t ticket = unsaved_.back().ticket;
  world_.trace("stored up to ticket {}", ticket);
  for (coordinator::Save& save : std::exchange(unsaved_, {})) {
    if (auto* const change = std::get_if<coordinator::JobCommitted>(&save.record)) {
      record_objects(change->commit);
    }
    cluster_.monitor.stored(save.record);
    cluster_.store.apply(save.record);
  }
  post(cluster_.options.store_latency / 2,
       [ticket](Scheduler& s, TimePoint now) { return s.saved(ticket, now); });
}

void Coordinator::perform(const coordinator::WatchNode& watch) {
  links_[watch.node] = {
      &*std::find_if(cluster_.nodes.begin(), cluster_.nodes.end(), [&](const Node& node) {
        return node.hello().name == watch.address.host;
      })};
  send_heartbeat(watch.node);
}

void Coordinator::perform(const coordinator::UnwatchNode& unwatch) {
  Link& link = links_.at(unwatch.node);
  require(link.calls.empty(), "forgotten_nodes_are_idle", link.node->hello().name);
  link.watched = false;
}

void Coordinator::perform(const coordinator::Finalize& finalize) {
  post(cluster_.options.computation_time,
       [finalize, last = assemble(*scheduler_.find(finalize.job), cluster_.loader())](
           Scheduler& s, TimePoint now) { return s.finalized(finalize.job, now, last); });
}

void Coordinator::perform(const coordinator::JobEnded& ended) {
  // A later leader may already have resumed a failed job.
  require(cluster_.is_finished(ended.job) || scheduler_.epoch() != cluster_.store.epoch,
          "durable_before_visible",
          ended.job);
}

void Coordinator::perform(const coordinator::Note& note) {
  world_.trace("log {}: {} {} {} {}",
               scheduler_.epoch(),
               note.event.event,
               note.job,
               note.event.node,
               note.event.message);
}

}  // namespace gradmill::simulation
