#include "coordinator/api/live/timeline.h"

#include <algorithm>

namespace gradmill::coordinator::web {
namespace {

wire::TaskSpanOutcome::type outcome_of(const AttemptOutcome& outcome) {
  switch (outcome.status) {
    case AttemptStatus::kDone:
      return wire::TaskSpanOutcome::DONE;
    case AttemptStatus::kYielded:
      return wire::TaskSpanOutcome::YIELDED;
    case AttemptStatus::kRefused:
    case AttemptStatus::kBusy:
      return wire::TaskSpanOutcome::REFUSED;
    case AttemptStatus::kCancelled:
      return wire::TaskSpanOutcome::CANCELLED;
    default:
      return wire::TaskSpanOutcome::FAILED;
  }
}

}  // namespace

std::string_view reason_of(const AttemptOutcome& outcome) {
  switch (outcome.status) {
    case AttemptStatus::kDone:
    case AttemptStatus::kYielded:
      return "";
    case AttemptStatus::kRefused:
      return "simulated_load";
    default:
      return name_of(outcome.status);
  }
}

void Timeline::attempt_started(const StartAttempt& attempt, const Address& node) {
  const TaskId& task = attempt.request.id;
  constexpr std::size_t kJobsKept = 64;
  constexpr std::size_t kAttemptsKept = 1000;
  const std::lock_guard lock(mutex_);
  if (jobs_.size() >= kJobsKept && !jobs_.contains(task.job)) {
    // Evict idle jobs first, so that a stream of short jobs cannot hide a long task.
    jobs_.erase(std::ranges::min_element(jobs_, {}, [](const auto& entry) {
      const std::deque<Entry>& attempts = entry.second.attempts;
      const bool is_running = std::ranges::any_of(attempts, [](const Entry& listed) {
        return listed.span.outcome == wire::TaskSpanOutcome::RUNNING;
      });
      return std::pair(is_running, attempts.back().span.start);
    }));
  }
  JobAttempts& job = jobs_[task.job];
  if (job.attempts.size() >= kAttemptsKept) {
    job.attempts.pop_front();
  }
  job.failed.erase(job.failed.begin(), job.failed.lower_bound({task.step, 0}));
  job.attempts.emplace_back().number = task.attempt;
  wire::TaskSpan& span = job.attempts.back().span;
  span.job_id = task.job;
  span.node = node.text();
  span.round = static_cast<std::int32_t>(task.step);
  span.shard = static_cast<std::int32_t>(task.index) + 1;
  span.start = seconds_at(TimePoint::clock::now());
  span.queued = span.start - seconds_at(attempt.ready_at);
  span.outcome = wire::TaskSpanOutcome::RUNNING;
  span.repeated = job.failed.contains({task.step, task.index});
}

void Timeline::attempt_ended(const TaskId& task,
                             const Address& /*node*/,
                             const AttemptOutcome& outcome) {
  const std::lock_guard lock(mutex_);
  const auto job = jobs_.find(task.job);
  if (job == jobs_.end()) {
    return;
  }
  std::deque<Entry>& attempts = job->second.attempts;
  const auto entry = std::find_if(attempts.rbegin(), attempts.rend(), [&](const Entry& candidate) {
    return candidate.number == task.attempt && std::cmp_equal(candidate.span.round, task.step) &&
           std::cmp_equal(candidate.span.shard, task.index + 1);
  });
  if (entry == attempts.rend()) {
    return;
  }
  wire::TaskSpan& span = entry->span;
  span.seconds = seconds_at(TimePoint::clock::now()) - span.start;
  span.outcome = outcome_of(outcome);
  span.reason = reason_of(outcome);
  if (span.reason.empty()) {
    // Bound the node's own timings by the observed duration.
    span.compute = std::min(span.seconds, std::max(0.0, outcome.result.compute_seconds));
    span.delay = std::min(span.seconds - span.compute, std::max(0.0, outcome.result.delay_seconds));
    job->second.failed.erase({task.step, task.index});
  } else if (span.outcome == wire::TaskSpanOutcome::FAILED) {
    job->second.failed.emplace(task.step, task.index);
  }
}

void Timeline::recorded(const Record& record, std::string_view /*kind*/) {
  if (std::holds_alternative<JobAdded>(record)) {  // An earlier job may have had its id.
    const std::lock_guard lock(mutex_);
    jobs_.erase(job_of(record));
  }
}

wire::Timeline Timeline::recent(const std::string& job, std::size_t limit) const {
  std::multimap<double, const wire::TaskSpan*> newest;
  const std::lock_guard lock(mutex_);
  for (const auto& [id, history] : jobs_) {
    for (auto entry = history.attempts.rbegin();
         entry != history.attempts.rend() && (job.empty() || id == job);
         ++entry) {
      if (newest.size() == limit) {
        if (entry->span.start <= newest.begin()->first) {
          break;
        }
        newest.erase(newest.begin());
      }
      newest.emplace(entry->span.start, &entry->span);
    }
  }
  wire::Timeline timeline;
  timeline.spans.reserve(newest.size());
  for (const auto& [start, span] : newest) {
    timeline.spans.push_back(*span);
    if (span->outcome == wire::TaskSpanOutcome::RUNNING) {
      timeline.spans.back().seconds = seconds_at(TimePoint::clock::now()) - start;
    }
  }
  return timeline;
}

}  // namespace gradmill::coordinator::web
