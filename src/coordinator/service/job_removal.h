// How old jobs and files that nothing needs leave the state folder.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include <wire/coordinator_types.h>

#include "coordinator/ports/job_store.h"
#include "coordinator/service/durable_calls.h"
#include "coordinator/service/shared_scheduler.h"
#include "coordinator/service/statistics/job_recorders.h"
#include "protocol/retention.h"

namespace gradmill::coordinator {

/// Thread-safe. A `call` is as in DurableCalls.
class JobRemoval {
 public:
  /// All but `retention` must outlive it. `recorders` are changed under the scheduler's lock.
  JobRemoval(SharedScheduler& scheduler,
             DurableCalls& calls,
             JobStore& store,
             JobRecorders& recorders,
             const Retention& retention)
      : scheduler_(scheduler),
        calls_(calls),
        store_(store),
        job_recorders_(recorders),
        retention_(retention) {}

  /// Forgets an ended job once that is durable. Throws Error(kNotFound), Error(kInvalidInput) if it
  /// has not ended, Error(kFailed) if the store cannot: then it is still there.
  void remove(const std::string& job, const std::string& call = {});
  /// Applies a retention rule, the coordinator's own unless another is given, for some 20 s at
  /// most. Returns what is gone, also if the rest could not be removed; throws only if nothing was.
  /// Once `call` has removed jobs it removes no more of them: others may have ended since.
  [[nodiscard]] wire::CollectGarbageResponse collect_garbage(bool dry_run,
                                                             const std::optional<Retention>& rule,
                                                             const std::string& call = {});

 private:
  /// By the time that it goes, its id may be that of another job.
  struct Chosen {
    std::string id;
    JobNumber number = 0;
  };

  /// The ids of those that may go. In the journal's thread, without the lock, as the next one.
  [[nodiscard]] std::vector<std::string> forgettable(std::span<const Chosen> jobs);
  /// Makes the removal of such jobs durable and then forgets them.
  void remove_stored(std::span<const std::string> removed, const CallMade& call);
  /// Removes jobs and files by turns, for some time, and adds them to `garbage` as they go.
  void collect(std::span<const Chosen> old, CallMade call, wire::CollectGarbageResponse& garbage);

  SharedScheduler& scheduler_;
  DurableCalls& calls_;
  JobStore& store_;
  JobRecorders& job_recorders_;
  const Retention retention_;
};

}  // namespace gradmill::coordinator
