// What the scheduler does when jobs come, are told what to do, and get their records saved.
#include <algorithm>
#include <deque>
#include <set>
#include <utility>

#include "base/check.h"
#include "coordinator/core/job/job_note.h"
#include "coordinator/core/planted.h"
#include "coordinator/core/scheduler/scheduler.h"

namespace gradmill::coordinator {
namespace {

std::set<std::string> with_taken_results(const std::vector<StoredJob>& jobs) {
  std::set<std::string> ids;
  for (const StoredJob& job : jobs) {
    if (job.result_taken) {
      ids.insert(job.job);
    }
  }
  return ids;
}

/// A job as it was found, or as it was submitted.
Job job_from(StoredJob stored) {
  Job job;
  job.id = std::move(stored.job);
  job.priority = stored.priority;
  job.specification = stored.specification;
  job.digest = job_digest(*job.specification);
  job.submitted_ms = stored.submitted_ms;
  job.model = std::move(stored.model);
  job.inputs = std::move(stored.inputs);
  job.ended_ms = stored.ended_ms;
  job.end_shown_ms = stored.ended_ms;
  job.earlier_tallies = std::move(stored.tallies);
  job.end = std::move(stored.end);
  job.state = stored.state;
  job.place = stored.place;
  job.work = work_of(stored);
  job.shard_rows = std::move(stored.shard_rows);
  job.rows_of_largest_shard = job.shard_rows.empty() ? 0 : std::ranges::max(job.shard_rows);
  return job;
}

}  // namespace

Actions Scheduler::restore(std::vector<StoredJob> jobs,
                           const std::vector<StoredNode>& nodes,
                           TimePoint now) {
  Actions actions;
  for (const StoredNode& node : nodes) {
    if (!nodes_.find(node.address)) {
      actions.emplace_back(WatchNode{nodes_.add(node.address, node.source, now), node.address});
    }
    const NodeId id = *nodes_.find(node.address);
    // Of a listed node, later processes were not saved.
    if (node.taken_out || nodes_.at(id).source != NodeSource::kListed) {
      nodes_.set_incarnation(id, node.incarnation);
    }
    if (node.taken_out) {
      nodes_.remove(id, now);
    } else if (node.source == NodeSource::kAdded) {
      nodes_.want(id, now);
    }
  }
  const std::set<std::string> taken = with_taken_results(jobs);
  for (StoredJob& stored : jobs) {
    Job job = job_from(std::move(stored));
    job.version += (options_.epoch - 1) << 32U;  // News to whoever followed it before this start.
    if (planted("restore-forgets-line")) {
      job.place = jobs_.new_place();
    }
    if (planted("restore-forgets-pause") && job.state == JobState::kPaused) {
      job.state = JobState::kPending;
    }
    jobs_.add(std::move(job));
  }
  jobs_.sort_ended();
  for (const std::string& id : jobs_.ended()) {
    if (Job& job = *jobs_.find(id); taken.contains(id) || !job.work->has_result()) {
      jobs_.spend(job);
    }
  }
  const std::deque<Job*> line = jobs_.line();
  for (Job* const job : line) {
    if (job->place > 0 || jobs_.running_of(job->priority.level) == options_.running_jobs_max) {
      continue;  // It did not run, or fewer may than before.
    }
    life_.start(*job, JobState::kRecovering, now);
    actions.emplace_back(
        job_note(*job, "recovering", "resuming after " + job->work->done_in_words()));
    life_.end_if_over(*job, now, actions);
  }
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::submit(JobSubmission submission, TimePoint now) {
  const std::vector<std::uint64_t>& rows = submission.shard_rows;
  GRADMILL_CHECK(!rows.empty() && rows.size() == submission.specification->shards.size());
  GRADMILL_CHECK(std::find(rows.begin(), rows.end(), 0U) == rows.end());
  Actions actions;
  StoredJob begun;
  begun.job = std::move(submission.id);
  begun.specification = std::move(submission.specification);
  begun.shard_rows = std::move(submission.shard_rows);
  begun.submitted_ms = wall_ms(now);
  begun.priority = submission.priority;
  begun.model = std::move(submission.model);
  begun.inputs = std::move(submission.inputs);
  begun.place = jobs_.new_place();
  begun.checkpoint.weights = submission.weights;
  begun.checkpoint.server = std::make_shared<const ml::ServerState>();
  Job job = job_from(std::move(begun));
  life_.save(JobAdded{job.id,
                      job.specification,
                      job.shard_rows,
                      std::move(submission.weights),
                      std::move(submission.blobs),
                      job.submitted_ms,
                      job.priority,
                      job.model,
                      job.place,
                      std::move(submission.blob_pin),
                      job.inputs},
             actions);
  actions.emplace_back(job_note(job, "submitted", job.work->in_words()));
  jobs_.add(std::move(job));
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::end(const std::string& id, JobState state, const EndReason& why, TimePoint now) {
  GRADMILL_CHECK(has_ended(state));
  Actions actions;
  Job* const job = jobs_.find(id);
  if (job != nullptr && !has_ended(job->state)) {
    life_.begin_move(*job, {state, why}, now, actions);
  }
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::control(const std::string& id, JobCommand command, TimePoint now) {
  Actions actions;
  Job* const job = jobs_.find(id);
  if (job != nullptr && !has_ended(job->state)) {
    job->cancel_asked |= command == JobCommand::kCancel;
    if (!job->move) {
      life_.obey(*job, command, now, actions);
    } else if (!planted("command-lost")) {
      job->next_command = job->cancel_asked ? JobCommand::kCancel : command;
      ++job->version;
    }
  }
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::tell(const std::string& id, WorkNews news, TimePoint now) {
  Actions actions;
  if (Job* const job = jobs_.find(id)) {
    job->work->take({*job, life_, now, actions}, std::move(news));
  }
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::remove(const std::string& id, TimePoint now) {
  Actions actions;
  const Job* const job = jobs_.find(id);
  if (job != nullptr && has_ended(job->state) && is_forgettable(*job)) {
    jobs_.remove(id);
  }
  dispatch(now, actions);
  return actions;
}

bool Scheduler::result_taken(const std::string& id) {
  Job* const job = jobs_.find(id);
  const bool is_news = job != nullptr && has_ended(job->state) && !job->is_spent;
  if (is_news) {
    jobs_.spend(*job);
  }
  return is_news;
}

Actions Scheduler::version_dropped(const std::string& id, TimePoint now) {
  Actions actions;
  Job* const job = jobs_.find(id);
  GRADMILL_CHECK(job != nullptr && job->move && !job->move->recorded && job->is_version_unwanted());
  life_.take_back_success(*job, now, actions);
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::version_made(const std::string& id, TimePoint now) {
  Actions actions;
  Job* const job = jobs_.find(id);
  GRADMILL_CHECK(job != nullptr && job->move && !job->move->recorded);
  life_.save_move(*job, now, actions);
  dispatch(now, actions);
  return actions;
}

Actions Scheduler::saved(std::uint64_t ticket, TimePoint now) {
  Actions actions;
  life_.saved(ticket, now, actions);
  dispatch(now, actions);
  return actions;
}

}  // namespace gradmill::coordinator
