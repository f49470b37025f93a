#include "coordinator/web/live/timeline.h"

#include <algorithm>

#include "base/overload.h"

namespace gradmill::coordinator::web {
namespace {

wire::OfferOutcome::type outcome_of(const TaskOutcome& outcome) {
  using Outcome = wire::OfferOutcome;
  if (const auto* const lost = std::get_if<TaskLost>(&outcome)) {
    const bool had_no_room =
        lost->reason == LossReason::kBusy || lost->reason == LossReason::kWorksForOthers;
    return had_no_room                              ? Outcome::REFUSED
           : lost->reason == LossReason::kCancelled ? Outcome::CANCELLED
                                                    : Outcome::FAILED;
  }
  return std::holds_alternative<TaskResult>(outcome)    ? Outcome::DONE
         : std::holds_alternative<TaskRefused>(outcome) ? Outcome::REFUSED
                                                        : Outcome::FAILED;
}

}  // namespace

std::string_view reason_of(const TaskOutcome& outcome) {
  return std::visit<std::string_view>(
      Overload{[](const TaskResult&) { return ""; },
               [](const TaskRefused&) { return "simulated_load"; },
               [](const TaskDiverged&) { return "diverged"; },
               [](const auto& other) { return name_of(other.reason); }},
      outcome);
}

void Timeline::offered(const TaskId& task, const Address& node, TimePoint ready_at) {
  constexpr std::size_t kJobsKept = 64;
  constexpr std::size_t kOffersKept = 1000;
  const std::lock_guard lock(mutex_);
  if (jobs_.size() >= kJobsKept && !jobs_.contains(task.job)) {
    // A long task must not lose its bar to a stream of short jobs.
    jobs_.erase(std::ranges::min_element(jobs_, {}, [](const auto& one) {
      const std::deque<Offer>& offers = one.second.offers;
      const bool is_running = std::ranges::any_of(offers, [](const Offer& offer) {
        return offer.span.outcome == wire::OfferOutcome::RUNNING;
      });
      return std::pair(is_running, offers.back().span.start);
    }));
  }
  OfJob& job = jobs_[task.job];
  if (job.offers.size() >= kOffersKept) {
    job.offers.pop_front();
  }
  job.failed.erase(job.failed.begin(), job.failed.lower_bound({task.round, 0}));
  job.offers.emplace_back().number = task.offer;
  wire::TaskSpan& span = job.offers.back().span;
  span.job_id = task.job;
  span.node = node.text();
  span.round = static_cast<std::int32_t>(task.round);
  span.shard = static_cast<std::int32_t>(task.shard) + 1;
  span.start = seconds_at(TimePoint::clock::now());
  span.queued = span.start - seconds_at(ready_at);
  span.outcome = wire::OfferOutcome::RUNNING;
  span.repeated = job.failed.contains({task.round, task.shard});
}

void Timeline::answered(const TaskId& task, const Address& /*node*/, const TaskOutcome& outcome) {
  const std::lock_guard lock(mutex_);
  const auto job = jobs_.find(task.job);
  if (job == jobs_.end()) {
    return;
  }
  std::deque<Offer>& offers = job->second.offers;
  const auto offer = std::find_if(offers.rbegin(), offers.rend(), [&](const Offer& one) {
    return one.number == task.offer && std::cmp_equal(one.span.round, task.round) &&
           std::cmp_equal(one.span.shard, task.shard + 1);
  });
  if (offer == offers.rend()) {
    return;
  }
  wire::TaskSpan& span = offer->span;
  span.seconds = seconds_at(TimePoint::clock::now()) - span.start;
  span.outcome = outcome_of(outcome);
  span.reason = reason_of(outcome);
  if (const auto* const result = std::get_if<TaskResult>(&outcome)) {
    // No node works for longer than it had the task, whatever it says.
    span.compute = std::min(span.seconds, std::max(0.0, result->compute_seconds));
    span.delay = std::min(span.seconds - span.compute, std::max(0.0, result->delay_seconds));
    job->second.failed.erase({task.round, task.shard});
  } else if (span.outcome == wire::OfferOutcome::FAILED) {
    job->second.failed.emplace(task.round, task.shard);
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
  for (const auto& [id, one] : jobs_) {
    for (auto offer = one.offers.rbegin(); offer != one.offers.rend() && (job.empty() || id == job);
         ++offer) {
      if (newest.size() == limit) {
        if (offer->span.start <= newest.begin()->first) {
          break;
        }
        newest.erase(newest.begin());
      }
      newest.emplace(offer->span.start, &offer->span);
    }
  }
  wire::Timeline timeline;
  timeline.spans.reserve(newest.size());
  for (const auto& [start, span] : newest) {
    timeline.spans.push_back(*span);
    if (span->outcome == wire::OfferOutcome::RUNNING) {
      timeline.spans.back().seconds = seconds_at(TimePoint::clock::now()) - start;
    }
  }
  return timeline;
}

}  // namespace gradmill::coordinator::web
