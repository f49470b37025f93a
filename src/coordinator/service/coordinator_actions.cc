// Performs the scheduler's actions.
#include <string_view>
#include <utility>
#include <variant>

#include "coordinator/service/coordinator.h"

namespace gradmill::coordinator {

void Coordinator::perform_all(Actions actions) {
  for (Action& action : actions) {
    std::visit([this](auto& alternative) { perform(std::move(alternative)); }, action);
  }
}

void Coordinator::perform(StartAttempt action) {
  task_timer_.attempt_started(action, scheduler_.event_time());
  for (WorkListener* const listener : work_listeners_) {
    listener->attempt_started(action, scheduler_->node(action.node).address);
  }
  NodeSession* const session = sessions_.of(action.node);
  session->start_attempt(std::move(action));
}

void Coordinator::perform(const YieldAttempt& action) {
  sessions_.of(action.node)->yield(action.task);
}

void Coordinator::perform(const CancelAttempt& action) {
  sessions_.of(action.node)->cancel(action.task);
}

void Coordinator::perform(const AbortCalls& action) {
  if (NodeSession* const session = sessions_.of(action.node)) {
    session->abort_calls();
  }
}

void Coordinator::perform(Compute action) { computations_.start(std::move(action)); }

void Coordinator::perform(const StopComputations& action) { computations_.cancel(action.run); }

void Coordinator::perform(Save action) {
  if (auto* const change = std::get_if<StateChanged>(&action.record)) {
    computations_.attach_result(*change);
    if (has_ended(change->state)) {
      change->statistics = job_recorders_.end(change->job, scheduler_.event_time());
    }
  } else if (const auto* const removed = std::get_if<JobRemoved>(&action.record)) {
    job_recorders_.forget(removed->job);
  }
  for (WorkListener* const listener : work_listeners_) {
    const Job* const job = scheduler_->find(job_of(action.record));
    listener->recorded(action.record,
                       job == nullptr ? std::string_view() : job->durable.summary.kind);
  }
  calls_.save(std::move(action));
}

void Coordinator::perform(const WatchNode& action) {
  sessions_.watch(action);
  perform(NodeChanged{action.node});
}

void Coordinator::perform(const UnwatchNode& action) {
  sessions_.unwatch(action);
  perform(NodeChanged{action.node});
}

void Coordinator::perform(const NodeChanged& action) {
  if (node_listener_ != nullptr) {
    node_listener_->node_changed(scheduler_->node(action.node));
  }
}

void Coordinator::perform(const Finalize& action) {
  computations_.finalize(scheduler_.job_at(action.job));
}

void Coordinator::perform(const JobEnded& action) {
  notes_.forget(action.job);
  task_timer_.forget(action.job);
  calls_.forget(action.job);
  const Job* const job = scheduler_->find(action.job);  // It may have expired already.
  if (job != nullptr && (!models_.registered(*job).empty() || job->has_written_output())) {
    scheduler_->result_taken(action.job);  // The registry or the file store keeps its result.
  }
  if (scheduler_->unfinished_jobs() == 0) {
    computations_.trim_memory();
  }
}

void Coordinator::perform(Note action) { notes_.add(std::move(action), scheduler_.event_time()); }

}  // namespace gradmill::coordinator
