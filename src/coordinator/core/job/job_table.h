// The coordinator's jobs: those that run, the line of those that wait, and the others.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "coordinator/core/job/job.h"

namespace gradmill::coordinator {

/// The jobs by id: those that run, the line of those that wait, by priority and then by arrival,
/// those that are paused, and those that have ended. A single-threaded value that knows no other
/// rules of scheduling. Pointers to jobs last until the job is removed.
class JobTable {
 public:
  [[nodiscard]] const Job* find(const std::string& id) const {
    const auto found = jobs_.find(id);
    return found == jobs_.end() ? nullptr : &found->second;
  }
  [[nodiscard]] Job* find(const std::string& id) {
    const auto found = jobs_.find(id);
    return found == jobs_.end() ? nullptr : &found->second;
  }
  /// The jobs that run, in order of arrival.
  [[nodiscard]] const std::map<JobNumber, Job*>& running() const { return running_; }
  /// The job, if it runs.
  [[nodiscard]] const Job* running(const std::string& id) const {
    const Job* const job = find(id);
    return job != nullptr && runs(*job) ? job : nullptr;
  }
  [[nodiscard]] Job* running(const std::string& id) {
    Job* const job = find(id);
    return job != nullptr && runs(*job) ? job : nullptr;
  }
  /// The line of those that wait, the next one at the front.
  [[nodiscard]] const std::deque<Job*>& line() const { return line_; }
  /// Jobs of the same priority that run or wait before `job`, if it waits; else 0.
  [[nodiscard]] std::size_t ahead(const Job& job) const {
    const auto place = std::find(line_.begin(), line_.end(), &job);
    const auto is_equal = [&](const Job* one) { return one->priority.level == job.priority.level; };
    return place == line_.end()
               ? 0
               : running_of(job.priority.level) +
                     static_cast<std::size_t>(std::count_if(line_.begin(), place, is_equal));
  }
  /// How many jobs of this priority run.
  [[nodiscard]] std::size_t running_of(std::int32_t priority) const {
    return static_cast<std::size_t>(
        std::count_if(running_.begin(), running_.end(), [&](const auto& one) {
          return one.second->priority.level == priority;
        }));
  }
  /// The first of the line that is about to do nothing else, of whose priority fewer than `most`
  /// run; null if there is none.
  [[nodiscard]] Job* next_to_start(std::size_t most) const {
    for (auto job = line_.begin(); job != line_.end();) {
      const std::int32_t priority = (*job)->priority.level;
      const auto end =
          std::upper_bound(job, line_.end(), priority, [](std::int32_t value, const Job* one) {
            return value > one->priority.level;
          });
      const bool has_place = running_of(priority) < most;
      for (; has_place && job != end; ++job) {
        if (!(*job)->move) {
          return *job;
        }
      }
      job = end;
    }
    return nullptr;
  }
  /// Whether more jobs of this priority wait than places of `most` are free or about to be.
  [[nodiscard]] bool is_place_wanted(std::int32_t priority, std::size_t most) const {
    const auto staying = std::count_if(running_.begin(), running_.end(), [&](const auto& one) {
      return one.second->priority.level == priority && !one.second->move;
    });
    const auto waiting = std::count_if(line_.begin(), line_.end(), [&](const Job* one) {
      return one->priority.level == priority && !one->move;
    });
    return static_cast<std::size_t>(staying + waiting) > most;
  }
  /// Ids of the jobs that run, and then of those that wait. Paused ones are not among them.
  [[nodiscard]] std::vector<std::string> live() const {
    std::vector<std::string> ids;
    ids.reserve(running_.size() + line_.size());
    for (const auto& [number, job] : running_) {
      ids.push_back(job->id);
    }
    for (const Job* const job : line_) {
      ids.push_back(job->id);
    }
    return ids;
  }
  /// Ids of the jobs that have ended, the one that ended first at the front.
  [[nodiscard]] const std::deque<std::string>& ended() const { return ended_; }
  /// The first `most` of those that are too many if `kept` are to stay: spent ones, then those
  /// that were cancelled or failed, then any, each in the order of their ends. The newest `kept` /
  /// 10 of the first two kinds are spared that, since results that nobody ever fetches would else
  /// leave no place for any new job.
  [[nodiscard]] std::vector<std::string> first_to_go(std::size_t kept, std::size_t most) const {
    const auto beyond = [](std::size_t all, std::size_t some) { return all - std::min(all, some); };
    const std::size_t too_many_spent =
        std::min(beyond(spent_.size() + unspent_.size(), kept), beyond(spent_.size(), kept / 10));
    const std::size_t too_many_unspent = beyond(unspent_.size(), kept);
    // Rounded up, so that what a job has just learned stays in a short history too.
    const std::size_t too_many_cut_short =
        std::min(too_many_unspent, beyond(cut_short_.size(), (kept + 9) / 10));
    std::vector<std::string> ids;
    std::set<std::uint64_t> taken;
    const auto take = [&](const ByEnd& jobs, std::size_t count) {
      const std::size_t end = std::min(most, ids.size() + count);
      for (auto job = jobs.begin(); ids.size() < end; ++job) {
        if (taken.insert(job->first).second) {
          ids.push_back(job->second);
        }
      }
    };
    take(spent_, too_many_spent);
    take(cut_short_, too_many_cut_short);
    take(unspent_, too_many_unspent - too_many_cut_short);
    return ids;
  }
  /// Of the jobs that are not spent, the one that ended after `kept` others, which must be
  /// there: it is for its sake that the first one goes.
  [[nodiscard]] const std::string& unspent_behind(std::size_t kept) const {
    GRADMILL_CHECK(kept < unspent_.size());
    return std::prev(unspent_.end(), static_cast<std::ptrdiff_t>(unspent_.size() - kept))->second;
  }
  /// Ids of all jobs, in order of submission.
  [[nodiscard]] const std::vector<std::string>& all() const { return all_; }

  /// The next place in line, behind all others of the same priority.
  [[nodiscard]] std::uint64_t new_place() { return ++last_place_; }
  /// Adds a new job where its state belongs: in the line, at its place; paused, or ended.
  void add(Job&& job) {
    const std::string id = job.id;
    all_.push_back(id);
    job.number = ++last_number_;
    const auto [added, is_new] = jobs_.try_emplace(id, std::move(job));
    GRADMILL_CHECK(is_new);
    place(added->second);
  }
  /// The job, which waits, runs. Those that it overtakes have one more ahead, and get a new
  /// version.
  void start(Job& job, JobState state) {
    auto in_line = line_.begin();
    for (; *in_line != &job; ++in_line) {
      (*in_line)->version += (*in_line)->priority.level == job.priority.level ? 1U : 0U;
    }
    line_.erase(in_line);
    job.place = 0;
    job.state = state;
    ++job.version;
    running_.emplace(job.number, &job);
  }
  /// Gives the job its new state and the place that belongs to it. Jobs that move up or down in the
  /// line get a new version, since their followers shall see it.
  void move(Job& job, JobState state) {
    const bool ran = running_.erase(job.number) == 1;
    const auto in_line = std::find(line_.begin(), line_.end(), &job);
    tell_behind(ran ? line_.begin() : in_line);
    if (in_line != line_.end()) {
      line_.erase(in_line);
    }
    job.state = state;
    ++job.version;
    place(job);
  }
  /// Nobody is known to need the job, which has ended, any more.
  void spend(Job& job) {
    if (!job.is_spent) {
      job.is_spent = true;
      unspent_.erase(job.end_number);
      cut_short_.erase(job.end_number);
      spent_.emplace(job.end_number, job.id);
    }
  }
  /// Puts those that have ended in the order of their ends. They come from the store in that of
  /// their submission, and the first one at the front is the first to be forgotten. Before any is
  /// spent.
  void sort_ended() {
    std::stable_sort(ended_.begin(), ended_.end(), [this](const auto& one, const auto& two) {
      return jobs_.at(one).ended_ms < jobs_.at(two).ended_ms;
    });
    unspent_.clear();
    cut_short_.clear();
    for (const std::string& id : ended_) {
      count_end(jobs_.at(id));
    }
  }
  /// Forgets a job that has ended.
  void remove(const std::string& id) {
    const auto place = std::find(ended_.begin(), ended_.end(), id);
    GRADMILL_CHECK(place != ended_.end());
    ended_.erase(place);
    spent_.erase(jobs_.at(id).end_number);
    unspent_.erase(jobs_.at(id).end_number);
    cut_short_.erase(jobs_.at(id).end_number);
    all_.erase(std::find(all_.begin(), all_.end(), id));
    jobs_.erase(id);
  }

  /// Aborts unless the line, the ended jobs and their states agree.
  void check_invariants() const {
    GRADMILL_CHECK(jobs_.size() == all_.size());
    for (const auto& [number, job] : running_) {
      GRADMILL_CHECK(runs(*job) && job->number == number);
    }
    for (const Job* const job : line_) {
      GRADMILL_CHECK(job->state == JobState::kPending && !job->round);
    }
    GRADMILL_CHECK(std::is_sorted(line_.begin(), line_.end(), comes_first));
    for (const auto& [end, id] : spent_) {
      GRADMILL_CHECK(has_ended(jobs_.at(id).state) && jobs_.at(id).is_spent);
    }
    for (const auto& [end, id] : unspent_) {
      GRADMILL_CHECK(has_ended(jobs_.at(id).state) && !jobs_.at(id).is_spent);
    }
    for (const auto& [end, id] : cut_short_) {
      GRADMILL_CHECK(unspent_.contains(end) && jobs_.at(id).state != JobState::kSucceeded);
    }
    for (const std::string& id : ended_) {
      GRADMILL_CHECK(has_ended(jobs_.at(id).state) && !jobs_.at(id).round);
    }
  }

 private:
  // By Job::end_number: a restart knows when jobs ended, but not when they were spent.
  using ByEnd = std::map<std::uint64_t, std::string>;

  [[nodiscard]] static bool runs(const Job& job) {
    return job.state == JobState::kRunning || job.state == JobState::kRecovering;
  }
  [[nodiscard]] static bool comes_first(const Job* one, const Job* two) {
    return one->priority.level != two->priority.level ? one->priority.level > two->priority.level
                                                      : one->place < two->place;
  }
  void tell_behind(std::deque<Job*>::iterator first) {
    for (; first != line_.end(); ++first) {
      ++(*first)->version;
    }
  }
  void count_end(Job& job) {
    job.end_number = ++last_end_;
    unspent_.emplace(job.end_number, job.id);
    if (job.state != JobState::kSucceeded) {
      cut_short_.emplace(job.end_number, job.id);
    }
  }
  void place(Job& job) {
    if (has_ended(job.state)) {
      count_end(job);
      ended_.push_back(job.id);
    } else if (job.state != JobState::kPaused) {
      GRADMILL_CHECK(job.state == JobState::kPending);
      last_place_ = std::max(last_place_, job.place);
      const auto before = std::upper_bound(line_.begin(), line_.end(), &job, comes_first);
      tell_behind(line_.insert(before, &job) + 1);
    }
  }

  std::map<std::string, Job> jobs_;
  std::vector<std::string> all_;
  std::map<JobNumber, Job*> running_;
  std::deque<Job*> line_;
  std::deque<std::string> ended_;
  ByEnd spent_;
  ByEnd unspent_;
  ByEnd cut_short_;  // Those of them that have not succeeded.
  std::uint64_t last_end_ = 0;
  JobNumber last_number_ = 0;
  std::uint64_t last_place_ = 0;
};

}  // namespace gradmill::coordinator
