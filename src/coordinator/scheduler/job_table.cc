#include "coordinator/scheduler/job_table.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"

namespace gradmill::coordinator::sched {

JobEntry& JobTable::add(StoredJob stored) {
  JobEntry& job = by_id_[stored.id];
  GRADMILL_CHECK(job.number == 0);
  static_cast<StoredJob&>(job) = std::move(stored);
  job.number = ++last_number_;
  job.expiry_order = job.ended_ms;
  all_.emplace(job.number, &job);
  index(job);
  return job;
}

void JobTable::erase(const JobEntry& job) {
  GRADMILL_CHECK(job.is_removable());
  ended_.erase({job.expiry_order, job.number});
  all_.erase(job.number);
  by_id_.erase(by_id_.find(job.id));
}

void JobTable::set_state(JobEntry& job, JobState state) {
  Level& level = levels_[job.options.priority.level];
  level.admitted -= job.is_admitted() ? 1U : 0U;
  level.queued.erase(job.number);
  ended_.erase({job.expiry_order, job.number});
  for (const auto& [number, queued] : level.queued) {
    ++queued->revision;
  }
  job.state = state;
  // A job that ends now is the newest, even if the system clock has been set back.
  job.expiry_order = std::max(job.ended_ms, ended_.empty() ? 0 : ended_.rbegin()->first.first + 1);
  ++job.revision;
  index(job);
}

JobEntry* JobTable::find(const std::string& id) {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : &found->second;
}

JobEntry* JobTable::next_to_admit(std::size_t limit, const Predicate& is_preferred) const {
  for (const auto& [priority, level] : levels_) {
    if (level.admitted >= limit) {
      continue;
    }
    if (JobEntry* const job = first_queued(priority, is_preferred)) {
      return job;
    }
    if (JobEntry* const job = first_queued(priority, [](const JobEntry&) { return true; })) {
      return job;
    }
  }
  return nullptr;
}

JobEntry* JobTable::first_queued(std::int32_t priority, const Predicate& matches) const {
  for (const auto& [number, job] : levels_.at(priority).queued) {
    if (!job->transition && matches(*job)) {
      return job;
    }
  }
  return nullptr;
}

std::size_t JobTable::ahead_of(const Job& job) const {
  if (job.state != JobState::kPending) {
    return 0;
  }
  const Level& level = levels_.at(job.options.priority.level);
  return level.admitted + static_cast<std::size_t>(
                              std::distance(level.queued.begin(), level.queued.find(job.number)));
}

std::vector<const JobEntry*> JobTable::surplus(std::size_t keep, const Predicate& is_exempt) const {
  if (ended_.size() <= keep) {
    return {};
  }
  std::vector<const JobEntry*> jobs;
  for (const auto& [order, job] : ended_) {
    if (!is_exempt(*job)) {
      jobs.push_back(job);
    }
  }
  jobs.resize(jobs.size() - std::min(jobs.size(), keep));
  return jobs;
}

void JobTable::index(JobEntry& job) {
  if (has_ended(job.state)) {
    ended_.emplace(std::pair(job.expiry_order, job.number), &job);
  } else if (job.state == JobState::kPending) {
    levels_[job.options.priority.level].queued.emplace(job.number, &job);
  } else if (job.is_admitted()) {
    ++levels_[job.options.priority.level].admitted;
  }
}

}  // namespace gradmill::coordinator::sched
