// What the scheduler wants done.
#include <chrono>
#include <utility>

#include "base/overload.h"
#include "coordinator/service/coordinator.h"

namespace gradmill::coordinator {
namespace {

using Clock = std::chrono::steady_clock;

/// Since when the task could go to a node; now, if its round has ended with the event that offered
/// it.
TimePoint ready_since(const Job* job, const TaskId& task) {
  const bool is_out = job != nullptr && job->round && job->round->number() == task.round &&
                      job->round->lease(task.shard, task.offer) != nullptr;
  return is_out ? job->round->task(task.shard).added_at : Clock::now();
}

}  // namespace

void Coordinator::enact(Actions actions) {
  for (Action& action : actions) {
    std::visit([this](auto& one) { enact(std::move(one)); }, action);
  }
}

void Coordinator::enact(SendOffer action) {
  for (WorkListener* const listener : work_listeners_) {
    const TaskId& task = action.offer.id;
    listener->offered(task,
                      scheduler_->nodes().at(action.node).address,
                      ready_since(scheduler_->find(task.job), task));
  }
  sessions_.of(action.node)->offer(std::move(action.offer));
}

void Coordinator::enact(AggregateRound action) {
  const Job& job = scheduler_.job_at(action.job);
  work_.add(job, std::move(action));
}

void Coordinator::enact(Save action) {
  complete(action.record);
  for (WorkListener* const listener : work_listeners_) {
    const Job* const job = scheduler_->find(job_of(action.record));
    listener->recorded(action.record, job == nullptr ? "" : job->work->name());
  }
  calls_.save(std::move(action));
}

void Coordinator::complete(Record& record) {
  std::visit(Overload{[&](StateChanged& moved) {
                        if (has_ended(moved.state)) {
                          moved.statistics = job_recorders_.end(moved.job, Clock::now());
                          model_keeper_.attach(moved);
                        }
                      },
                      [&](const JobRemoved& removed) { job_recorders_.forget(removed.job); },
                      [](const auto& /*other*/) {}},
             record);
}

void Coordinator::enact(SaveStart action) { journal_.add(0, JobStarted{std::move(action.job)}); }

void Coordinator::enact(const ReleaseJob& action) {
  notes_.forget(action.job);
  work_.forget(action.number);
  calls_.forget(action.job);
  const Job* const job = scheduler_->find(action.job);  // Perhaps it is forgotten already.
  if (job != nullptr && !models_.registered(*job).empty()) {
    scheduler_->result_taken(action.job);  // The registry has it.
  }
}

}  // namespace gradmill::coordinator
