// Whether to keep a slot free for tasks that have not come yet.
//
// Without that, a long task takes the slot between any two short rounds, whatever the priorities
// (S. Iyer, P. Druschel: "Anticipatory Scheduling", SOSP 2001).
#pragma once

#include <chrono>
#include <optional>

namespace gradmill::coordinator {

/// What the last tasks of one job say of its next ones. A pure value without a clock; not
/// thread-safe.
///
/// A kept slot works for nobody, so the job runs up a debt: the pauses in which one stood empty for
/// it, less three times the time in which it had tasks at work, and the time that it waited for
/// slots. No task that is shorter than the debt stands back. So a job that is mostly busy
/// elsewhere, as with its validation, leaves others half of the time, however urgent it is.
class Anticipation {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  using Duration = std::chrono::steady_clock::duration;

  /// A slot was kept from a long task for the job from its last result until now, or for as long as
  /// one is kept. Returns that time.
  Duration slot_was_kept(TimePoint now);
  /// The job had no task that waits, and has some now.
  void tasks_came(TimePoint now);
  void task_began(TimePoint now);
  void task_ended(Duration taken, TimePoint now);
  /// The last `gap` was neither a pause of the job nor a wait for slots.
  void excuse_silence(Duration gap, TimePoint now);

  /// Whether its last result is so recent that more tasks are expected.
  [[nodiscard]] bool is_expected(TimePoint now) const;
  /// Whether it is expected, and a task of another job that takes so long may be put off for it.
  [[nodiscard]] bool may_put_off(double task_seconds, TimePoint now) const;
  /// From its last result to the tasks that came next; or until now, if that is longer.
  [[nodiscard]] Duration pause(TimePoint now) const;
  /// Whether its debt is more than the longest pause for which a slot is kept.
  [[nodiscard]] bool has_kept_slots_idle() const;
  [[nodiscard]] std::optional<TimePoint> last_result() const { return last_result_; }

 private:
  void pay(Duration amount);

  std::optional<TimePoint> last_result_;
  std::optional<TimePoint> waits_since_;  // for the first slot of the tasks that came
  Duration last_pause_{};
  Duration debt_{};
};

}  // namespace gradmill::coordinator
