// Work of many jobs, done by turns.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <thread>
#include <vector>

#include "coordinator/core/shares/fair_share.h"
#include "protocol/job_priority.h"

namespace gradmill::coordinator {

/// Does work of jobs on a thread of its own. Each turn lasts some milliseconds, and the next one
/// goes to the job whose share of the time so far is the least, as slots do; every fourth goes to
/// the one that has waited for longest, since a job of a high priority must not stop the others.
/// While a part takes much longer than it should, a spare thread serves the other jobs.
/// Work of one job is done in the order in which it came. Thread-safe; its lock is of the leaf
/// level.
class SlicedWork {
 public:
  /// Does a part of some work, of about a millisecond, and says whether there is more to do. Must
  /// not throw.
  using Parts = std::function<bool()>;

  SlicedWork() = default;
  SlicedWork(const SlicedWork&) = delete;
  SlicedWork& operator=(const SlicedWork&) = delete;
  ~SlicedWork() { stop(); }

  void start(std::size_t spare_threads = 0);
  /// Ends with the parts that are being done; what is left is dropped.
  void stop();
  void add(JobNumber job, const JobPriority& priority, Parts work);
  /// No more work of the job will come. What has come is done.
  void forget(JobNumber job);

 private:
  using Clock = std::chrono::steady_clock;

  struct Job {
    std::deque<Parts> work;
    std::uint64_t last_turn = 0;
    bool has_turn = false;
    bool is_over = false;
  };

  void serve();
  void stand_by();
  /// Whether a job waits while another one has its turn.
  [[nodiscard]] bool is_crowded() const { return waiting_ > 0 && !overdue_at_.empty(); }
  void wake_spare();
  [[nodiscard]] JobNumber next() const;
  void take_turn(std::unique_lock<std::mutex>& lock);

  std::mutex mutex_;
  std::condition_variable filled_;
  std::condition_variable crowded_;
  std::map<JobNumber, Job> jobs_;                // guarded by mutex_, as all below
  FairShare shares_;                             // of the same jobs
  std::size_t waiting_ = 0;                      // jobs that have work and no turn
  std::multiset<Clock::time_point> overdue_at_;  // of the turns under way
  bool is_watched_ = false;  // A spare thread sleeps until one of these, to look again.
  std::uint64_t turns_ = 0;
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace gradmill::coordinator
