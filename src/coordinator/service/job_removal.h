// Deletes finished jobs on request: `job delete` and `gc`.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include <wire/coordinator_types.h>

#include "coordinator/ports/job_store.h"
#include "coordinator/service/durable_calls.h"
#include "coordinator/service/garbage_collector.h"
#include "coordinator/service/shared_scheduler.h"
#include "coordinator/statistics/job_recorders.h"
#include "protocol/retention.h"

namespace gradmill::coordinator {

/// Deletes jobs from the store, and then from the scheduler. Thread-safe. `call` is an idempotency
/// key, and the methods throw like DurableCalls::transact().
class JobRemoval {
 public:
  /// All but `retention` must outlive it. `recorders` are changed under the scheduler's lock.
  JobRemoval(SharedScheduler& scheduler,
             DurableCalls& calls,
             JobStore& store,
             GarbageCollector& collector,
             JobRecorders& recorders,
             const Retention& retention)
      : scheduler_(scheduler),
        calls_(calls),
        store_(store),
        collector_(collector),
        job_recorders_(recorders),
        retention_(retention) {}

  /// Deletes a job; its blobs are collected in the background. Throws Error(kNotFound), or
  /// Error(kInvalidInput) if the job has not finished.
  void remove(const std::string& job, const std::string& call = {});
  /// Returns whether `gc` must leave a job alone: it is permanent, or has an unfetched result.
  [[nodiscard]] bool is_spared(const std::string& job);
  /// Deletes the jobs that `rule` (by default the coordinator's own) does not retain, those whose
  /// results have been unfetched for `discard_unfetched`, the saved work of the other jobs that
  /// failed that long ago, and then all unreferenced blobs. If only part of that succeeds,
  /// the response is marked as unfinished. A retried `call` deletes no further jobs, because they
  /// may have finished since the first attempt.
  /// A dry run lists only the jobs.
  [[nodiscard]] wire::CollectGarbageResponse collect_garbage(
      bool dry_run,
      const std::optional<Retention>& rule,
      const std::string& call = {},
      std::optional<std::chrono::milliseconds> discard_unfetched = {});

 private:
  /// A job to delete. The number distinguishes it from a later job with the same id.
  struct Candidate {
    std::string id;
    JobNumber number = 0;
    bool has_expired = false;  ///< Then it stays if a user has named it meanwhile.
  };

  /// Deletes the candidates that still exist in one transaction, and returns their ids.
  std::vector<std::string> remove_jobs(std::span<const Candidate> jobs, const std::string& call);
  /// Deletes the jobs in short transactions, and appends their ids to `removed`.
  void remove_in_batches(std::span<const Candidate> jobs,
                         std::string call,
                         std::vector<std::string>& removed);
  /// Makes the failures of those `jobs` final that are still resumable, and counts them.
  std::int64_t release_jobs(const std::vector<std::string>& jobs);
  void remove_from_scheduler(const std::vector<std::string>& jobs);

  SharedScheduler& scheduler_;
  DurableCalls& calls_;
  JobStore& store_;
  GarbageCollector& collector_;
  JobRecorders& job_recorders_;
  const Retention retention_;
};

}  // namespace gradmill::coordinator
