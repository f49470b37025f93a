// Where the results of a round wait until all are in.
#pragma once

#include <cstdint>
#include <memory>

#include "base/byte_budget.h"
#include "coordinator/core/offer.h"
#include "coordinator/ports/job_store.h"

namespace gradmill::coordinator {

/// Bounds what the deltas of all rounds take of the memory: those beyond are set aside in the
/// store, or stay in memory if that has no room either. Thread-safe.
class ResultRoom {
 public:
  /// `store` must outlive it.
  ResultRoom(std::uint64_t bytes_max, JobStore& store)
      : memory_(std::make_shared<ByteBudget>(bytes_max)), store_(store) {}

  /// Finds room for the delta of `result`. May write to the disk, so not under a lock.
  void keep(TaskResult& result);

 private:
  const std::shared_ptr<ByteBudget> memory_;
  JobStore& store_;
};

}  // namespace gradmill::coordinator
