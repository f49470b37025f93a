// How much displaced tasks may take out of turn.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "coordinator/core/offer.h"

namespace gradmill::coordinator {

/// In local mode, tasks that their job's own nodes do not do have no turn at those of others. So
/// that they get on, one of them at a time comes before all tasks, for half of the time in which
/// any wait. A pure value without a clock; not thread-safe.
class GuestSlot {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  using Duration = std::chrono::steady_clock::duration;

  [[nodiscard]] bool is_open(TimePoint now) const { return !shard_ && open_from_ <= now; }
  /// Jobs take turns by their numbers: the lowest rank is next.
  [[nodiscard]] std::pair<bool, JobNumber> rank_of(JobNumber job) const {
    return {job <= job_, job};
  }

  /// Time in which nobody wants the slot is not saved up.
  void nobody_waits(TimePoint now) { open_from_ = shard_ ? open_from_ : std::max(open_from_, now); }
  /// A task that is offered at once.
  void give_to(JobNumber job, std::uint32_t shard) {
    job_ = job;
    shard_ = shard;
  }
  /// Any offer has ended, after so much work.
  void offer_ended(JobNumber job, std::uint32_t shard, Duration worked) {
    if (job == job_ && shard == shard_) {
      shard_.reset();
      open_from_ += 2 * worked;
    }
  }

 private:
  JobNumber job_ = 0;                   // that had it last
  std::optional<std::uint32_t> shard_;  // while it is taken
  TimePoint open_from_{};
};

}  // namespace gradmill::coordinator
