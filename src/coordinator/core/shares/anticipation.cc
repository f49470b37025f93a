#include "coordinator/core/shares/anticipation.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace gradmill::coordinator {
namespace {

// A slot stays free so long at most for the next task of a job.
constexpr std::chrono::seconds kPauseMax{1};
// No task is put off that takes less than this.
constexpr std::chrono::milliseconds kLongTask{50};
// Pauses of so many times the work between them make no debt.
constexpr int kTimesOfFreePause = 3;

}  // namespace

Anticipation::Duration Anticipation::slot_was_kept(TimePoint now) {
  const Duration kept = std::min<Duration>(kPauseMax, now - last_result_.value_or(now));
  debt_ += kept;
  return kept;
}

void Anticipation::tasks_came(TimePoint now) {
  waits_since_ = now;
  last_pause_ = now - last_result_.value_or(now);
}

void Anticipation::task_began(TimePoint now) {
  pay(now - std::exchange(waits_since_, std::nullopt).value_or(now));
}

void Anticipation::task_ended(Duration taken, TimePoint now) {
  // Tasks that ran side by side pay once, as a pause counts once for all the slots that it keeps.
  pay(kTimesOfFreePause * std::min(taken, now - last_result_.value_or(now - taken)));
  last_result_ = now;
}

void Anticipation::excuse_silence(Duration gap, TimePoint now) {
  for (std::optional<TimePoint>* const time : {&last_result_, &waits_since_}) {
    if (time->has_value()) {
      *time = std::min(now, time->value() + gap);
    }
  }
}

bool Anticipation::is_expected(TimePoint now) const {
  return last_result_ && now < *last_result_ + kPauseMax;
}

bool Anticipation::may_put_off(double task_seconds, TimePoint now) const {
  return is_expected(now) && std::chrono::duration<double>(task_seconds) >
                                 std::max<Duration>(kLongTask, debt_ + (now - *last_result_));
}

Anticipation::Duration Anticipation::pause(TimePoint now) const {
  return std::max(last_pause_, now - last_result_.value_or(now));
}

bool Anticipation::has_kept_slots_idle() const { return debt_ > kPauseMax; }

void Anticipation::pay(Duration amount) { debt_ -= std::min(debt_, amount); }

}  // namespace gradmill::coordinator
