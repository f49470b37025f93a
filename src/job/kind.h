// The interface between a kind of job and the executors that run it: the in-process executor and
// the coordinator's scheduler.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <variant>
#include <vector>

#include "base/time.h"
#include "job/durable.h"
#include "job/task.h"

namespace gradmill::job {

struct Effects;

/// Delivers a computation's result. The executor calls it like Kind::handle(), and only while the
/// kind still receives events, so it may point to the kind.
using Continuation = std::function<void(TimePoint now, Effects& effects)>;

/// Work that is too slow for an event handler, such as aggregation or validation. Computations run
/// concurrently, outside the executor's lock, and finish in any order.
struct Computation {
  /// Must own its inputs, because it may outlive the kind. It is run again after
  /// Error(kUnavailable); any other exception fails the job. Once `stop` is requested, its result
  /// is ignored.
  std::function<Continuation(const BlobLoader& load, const std::stop_token& stop)> run;
  /// It needs no I/O and well under a millisecond, so a thread handoff is not worthwhile.
  bool is_short = false;
  /// It holds a whole data set for up to minutes, so an executor runs only a few of these at once.
  bool reads_data = false;
};

/// How a job ended.
struct Outcome {
  bool succeeded = false;
  std::string reason;  ///< A code, such as succeeded or diverged.
  std::string message;
};

/// The state of a fit, for display.
struct FitUpdate {
  ml::FitProgress progress{};
  std::optional<TaskKey> task{};  ///< Set while one task runs the whole fit.
};

/// What a kind asks of its executor, which applies the members in this order.
struct Effects {
  std::vector<TaskKey> cancelled;  ///< No further events follow for these tasks.
  std::vector<Task> tasks;         ///< Lower keys start first. A kind never reuses a key.
  std::vector<Computation> computations;
  std::vector<Commit> commits;     ///< Each is acknowledged, in order, by one Committed.
  std::optional<TimePoint> timer;  ///< Requests TimerExpired, replacing any earlier request.
  /// Ends the job after its commits, and cancels its other work. No further events follow.
  std::optional<Outcome> outcome;
  /// By the index that the fit will have in RoundReport::tasks. Speculative work has none.
  std::map<std::uint32_t, FitUpdate> fits{};
};

/// The first event, also when a job resumes. The kind may find that it has already finished.
struct Started {
  /// The job last stopped with the executor's process, rather than by a pause or a failure.
  bool follows_restart = false;
};

/// A task has a valid result. Occurs at most once per task.
struct TaskFinished {
  TaskKey key;
  TaskResult result;
  TaskReport report;
};

/// A fit, or a round of one, is running. After a retry, it may report less progress than before.
struct TaskProgressed {
  TaskKey key;
  ml::FitProgress progress;
};

/// A task has yielded. The executor resumes it; the kind may commit the checkpoint.
struct TaskCheckpointed {
  TaskKey key;
  Blob checkpoint;
};

/// A task has ended because its loss is not finite.
struct TaskDiverged {
  TaskKey key;
};

/// The oldest unacknowledged commit is durable.
struct Committed {};

struct TimerExpired {};

/// A user has set the batch size. Kinds that have one must commit the change at once.
struct BatchSizeChanged {
  std::uint32_t rows = 0;
};

using Event = std::variant<Started,
                           TaskFinished,
                           TaskProgressed,
                           TaskCheckpointed,
                           TaskDiverged,
                           Committed,
                           TimerExpired,
                           BatchSizeChanged>;

/// A kind's work so far, which need not be durable yet. A ProgressMeter turns it into the value
/// that users see.
struct Progress {
  std::uint32_t round = 0;       ///< The current round, from 1.
  std::uint32_t tasks_done = 0;  ///< In the current round or stage.
  std::uint32_t tasks = 0;       ///< Of the current step of a workflow.
  std::uint64_t rows_done = 0;   ///< Of a batch job, also those that follow an unfinished row.
  double fraction = 0;           ///< From 0 to 1, including the work of earlier runs.
  /// Whether `fraction` can be expected to reach 1 at the rate at which it is growing now.
  bool is_steady = true;
};

/// Returns `done` / `total`, but at most 1, and 0 if the total is unknown.
[[nodiscard]] constexpr double fraction_of(std::uint64_t done, std::uint64_t total) {
  return total == 0 ? 0 : static_cast<double>(std::min(done, total)) / static_cast<double>(total);
}

/// The resource that jobs of equal priority share in proportion to their weights.
enum class ShareUnit { kSlotTime, kRows };

/// A job's logic as a state machine without a clock, threads or I/O. It knows nothing about nodes,
/// retries or other jobs. Not thread-safe.
///
/// An executor pauses or cancels a job by destroying its kind, and resumes it by constructing a new
/// one from the DurableState, exactly as after a crash.
class Kind {
 public:
  virtual ~Kind() = default;

  /// Handles an event and appends to `effects`. Must be quick and must not throw.
  virtual void handle(Event event, TimePoint now, Effects& effects) = 0;

  /// Executors call it after every event, so it must take constant time.
  [[nodiscard]] virtual Progress progress() const = 0;

  /// Names an unfinished task for messages, as in "shard 1 of round 3".
  [[nodiscard]] virtual std::string task_name(TaskKey key) const = 0;

  [[nodiscard]] virtual ShareUnit share_unit() const { return ShareUnit::kSlotTime; }
};

}  // namespace gradmill::job
