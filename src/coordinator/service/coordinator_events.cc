// Passes the events of nodes to the scheduler.
#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "coordinator/service/coordinator.h"

namespace gradmill::coordinator {
namespace {

/// Removes the first short computation from `actions` and returns it.
std::optional<Compute> take_short_computation(Actions& actions) {
  const auto found = std::find_if(actions.begin(), actions.end(), [](const Action& action) {
    const auto* const compute = std::get_if<Compute>(&action);
    return compute != nullptr && compute->computation.is_short;
  });
  if (found == actions.end()) {
    return std::nullopt;
  }
  Compute compute = std::get<Compute>(std::move(*found));
  actions.erase(found);
  return compute;
}

}  // namespace

void Coordinator::heartbeat(NodeId node, const Heartbeat& beat) {
  scheduler_.handle([&](TimePoint now) { return scheduler_->heartbeat(node, beat, now); });
  blobs_.cache().trim();
}

void Coordinator::heartbeat_missed(NodeId node, const std::string& why) {
  scheduler_.handle([&](TimePoint now) { return scheduler_->heartbeat_missed(node, why, now); });
}

void Coordinator::node_gone(NodeId node, const std::string& why) {
  scheduler_.handle([&](TimePoint now) { return scheduler_->node_gone(node, why, now); });
}

void Coordinator::found_no_node(NodeId node, const std::string& what) {
  scheduler_.handle([&](TimePoint now) { return scheduler_->found_no_node(node, what, now); });
}

void Coordinator::node_served(NodeId node, const std::optional<std::string>& fault) {
  scheduler_.handle([&](TimePoint now) { return scheduler_->node_served(node, fault, now); });
}

void Coordinator::attempt_running(NodeId node, const TaskId& task, ml::FitProgress progress) {
  scheduler_.handle([&](TimePoint now) {
    return scheduler_->attempt_running(node, task, std::move(progress), now);
  });
}

void Coordinator::attempt_ended(NodeId node, const TaskId& task, AttemptOutcome outcome) {
  // An output waits for the rest of its round, which need not fit in memory.
  const auto hold = [&](Blob& output) {
    try {
      if (outcome.status == AttemptStatus::kDone && output.bytes != nullptr) {
        output.bytes = blobs_.cache().hold(output.bytes);
      }
    } catch (const CacheError&) {  // The output stays in memory.
    }
  };
  hold(outcome.result.output);
  for (Payload& payload : outcome.result.payloads) {
    hold(payload.blob);
  }
  std::optional<Compute> compute;
  scheduler_.handle([&](TimePoint now) {
    Actions actions = end_attempt(node, task, std::move(outcome), now);
    compute = take_short_computation(actions);
    return actions;
  });
  if (compute) {
    computations_.run(*compute);  // Saves a thread handoff in each round of a small job.
  }
}

ObjectStores Coordinator::object_stores() {
  const bool is_direct = options_.has_direct_transfers;
  return {is_direct ? store_.direct() : nullptr, buckets_.get(), is_direct};
}

Actions Coordinator::end_attempt(NodeId node,
                                 const TaskId& task,
                                 AttemptOutcome outcome,
                                 TimePoint now) {
  const Node& member = scheduler_->node(node);
  // The scheduler cancels the attempts of a failed node, but users should see the cause.
  const bool is_lost =
      member.state == NodeState::kFailed && outcome.status == AttemptStatus::kCancelled;
  const AttemptOutcome lost{AttemptStatus::kConnectionLost};
  for (WorkListener* const listener : work_listeners_) {
    listener->attempt_ended(task, member.address, is_lost ? lost : outcome);
  }

  const std::optional<QueryTiming> timing = task_timer_.attempt_ended(task, outcome, now);
  const std::uint64_t accepted_before = member.tally.tasks;
  Actions actions = scheduler_->attempt_ended(node, task, std::move(outcome), now);
  if (timing && scheduler_->node(node).tally.tasks > accepted_before) {
    job_recorders_.add(task.job, *timing, now);
    if (const auto* const plan =
            scheduler_.job_at(task.job).definition.specification->prediction()) {
      models_.count_batch(plan->model, *timing, now);
    }
  }
  return actions;
}

}  // namespace gradmill::coordinator
