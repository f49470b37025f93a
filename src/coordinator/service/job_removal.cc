#include "coordinator/service/job_removal.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/event_log.h"
#include "base/utc_time.h"

namespace gradmill::coordinator {

void JobRemoval::remove(const std::string& id, const std::string& call) {
  Candidate candidate{id};
  {
    const std::unique_lock lock = scheduler_.lock_running();
    if (calls_.accepted_at(call)) {
      return;
    }
    // A retry that races with its own commit finds neither the job nor the key.
    calls_.check_not_pending(call);
    const Job& job = scheduler_.job_at(id);
    if (!has_ended(job.state)) {
      throw invalid_input(fmt::format("job '{}' is {}; cancel it first", id, name_of(job.state)));
    }
    require_input(!job.changing_state,
                  fmt::format("job '{}' is being resumed; cancel it first", id));
    if (!scheduler_->is_removable(job)) {
      throw Error(ErrorCode::kUnavailable, fmt::format("a node has not yet released job '{}'", id));
    }
    candidate.number = job.number;
  }
  remove_jobs({&candidate, 1}, call);
}

bool JobRemoval::is_spared(const std::string& id) {
  const std::unique_lock lock = scheduler_.lock();
  const Job* const job = scheduler_->find(id);
  return job != nullptr &&
         (scheduler_->is_permanent(*job) || scheduler_->has_unfetched_result(*job));
}

wire::CollectGarbageResponse JobRemoval::collect_garbage(
    bool dry_run,
    const std::optional<Retention>& rule,
    const std::string& call,
    std::optional<std::chrono::milliseconds> discard_unfetched) {
  std::vector<std::string> expired;
  std::vector<Candidate> candidates;
  std::vector<std::string> resumable;
  {
    const std::unique_lock lock = scheduler_.lock_running();
    expired = scheduler_->expired_jobs(
        rule.value_or(retention_), TimePoint::clock::now(), discard_unfetched);
    for (const Job* const job : scheduler_->jobs()) {
      const std::chrono::milliseconds age(std::max<std::int64_t>(0, wall_now_ms() - job->ended_ms));
      if (job->end.resumable && discard_unfetched && age >= *discard_unfetched &&
          !std::ranges::contains(expired, job->id)) {
        resumable.push_back(job->id);
      }
    }
    if (!calls_.accepted_at(call)) {
      calls_.check_not_pending(call);
      for (const std::string& id : expired) {
        candidates.push_back({id, scheduler_.job_at(id).number, true});
      }
    }
  }
  wire::CollectGarbageResponse response;
  response.dry_run = dry_run;
  response.stored_bytes = static_cast<std::int64_t>(store_.bytes());
  Garbage garbage;
  if (dry_run) {
    response.jobs = std::move(expired);
    response.released_jobs = std::ssize(resumable);
  } else {
    try {
      garbage = collector_.collect_after([&] {
        remove_in_batches(candidates, call, response.jobs);
        response.released_jobs = release_jobs(resumable);
      });
      response.unfinished = candidates.size() < expired.size();
    } catch (const Error& error) {
      if (response.jobs.empty()) {
        throw;
      }
      response.unfinished = true;
      log_event({.level = LogLevel::kWarning,
                 .event = "garbage_left",
                 .message = "garbage collection was incomplete: " + error.log_message()});
    }
  }
  response.files = std::move(garbage.files);
  response.bytes = static_cast<std::int64_t>(garbage.bytes);
  return response;
}

void JobRemoval::remove_in_batches(std::span<const Candidate> jobs,
                                   std::string call,
                                   std::vector<std::string>& removed) {
  constexpr std::size_t kJobsPerTransaction = 8;  // Running jobs commit in between.
  while (!jobs.empty()) {
    const std::size_t count = std::min(jobs.size(), kJobsPerTransaction);
    const std::vector<std::string> ids = remove_jobs(jobs.first(count), std::exchange(call, {}));
    removed.insert(removed.end(), ids.begin(), ids.end());
    jobs = jobs.subspan(count);
  }
}

std::vector<std::string> JobRemoval::remove_jobs(std::span<const Candidate> jobs,
                                                 const std::string& call) {
  std::vector<std::string> removed;
  calls_.transact({call, wall_now_ms()}, Journal::IfBlocked::kOvertake, [&] {
    Journal::Transaction transaction;
    const std::unique_lock lock = scheduler_.lock();
    for (const auto& [id, number, has_expired] : jobs) {
      const Job* const job = scheduler_->find(id);
      if (job != nullptr && job->number == number && scheduler_->is_removable(*job) &&
          !(has_expired && scheduler_->is_permanent(*job))) {
        scheduler_->release(id);  // It must not be resumed during the commit.
        removed.push_back(id);
        transaction.records.emplace_back(JobRemoved{id});
      }
    }
    transaction.on_commit = [this, removed] { remove_from_scheduler(removed); };
    return transaction;
  });
  return removed;
}

std::int64_t JobRemoval::release_jobs(const std::vector<std::string>& jobs) {
  std::int64_t released = 0;
  if (!jobs.empty()) {
    calls_.transact({}, Journal::IfBlocked::kOvertake, [&] {
      Journal::Transaction transaction{{}, [] {}};
      const std::unique_lock lock = scheduler_.lock();
      for (const std::string& id : jobs) {
        if (scheduler_->release(id)) {
          transaction.records.emplace_back(JobReleased{id});
        }
      }
      released = std::ssize(transaction.records);
      return transaction;
    });
  }
  return released;
}

void JobRemoval::remove_from_scheduler(const std::vector<std::string>& jobs) {
  const std::unique_lock lock = scheduler_.lock();
  for (const std::string& id : jobs) {
    job_recorders_.forget(id);
    scheduler_->remove(id);
  }
  scheduler_.notify();
}

}  // namespace gradmill::coordinator
