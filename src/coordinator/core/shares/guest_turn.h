// When a displaced task of a job comes before all others.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

namespace gradmill::coordinator {

/// In local mode, tasks that their job's own nodes do not do have no turn at those of others. So
/// that they get on, one of each job at a time comes first; all such jobs together get half of the
/// time of one slot by that. A pure value without a clock; not thread-safe.
class GuestTurn {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  using Duration = std::chrono::steady_clock::duration;

  [[nodiscard]] bool is_due(TimePoint now) const { return !shard_ && due_at_ <= now; }

  /// The job has no displaced task that waits: it saves no time up meanwhile.
  void pass(TimePoint now) { due_at_ = shard_ ? due_at_ : std::max(due_at_, now); }
  /// Nor does it while the coordinator is stopped, as it was for the last `gap`.
  void excuse_silence(Duration gap) { due_at_ += gap; }
  /// The shard is offered out of turn, while so many jobs have displaced tasks.
  void take(std::uint32_t shard, int guests, TimePoint now) {
    shard_ = shard;
    guests_ = guests;
    due_at_ = std::max(due_at_, now - kSavedMax);
  }
  /// Any offer of the job has ended, after so much work.
  void offer_ended(std::uint32_t shard, Duration worked) {
    if (shard == shard_) {
      shard_.reset();
      due_at_ += 2 * guests_ * worked;
    }
  }

 private:
  static constexpr std::chrono::seconds kSavedMax{20};  // of the time that it has waited

  std::optional<std::uint32_t> shard_;  // that is out
  int guests_ = 1;
  TimePoint due_at_{};
};

}  // namespace gradmill::coordinator
