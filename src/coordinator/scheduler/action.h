// The actions that the scheduler requests, and the outcomes that it expects in return.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "coordinator/scheduler/policy/policy.h"
#include "coordinator/scheduler/record.h"
#include "job/kind.h"
#include "protocol/task.h"

namespace gradmill::coordinator {

/// Identifies one instance of a job's kind, from its start to a pause or the end. Never reused.
using RunId = std::uint64_t;

enum class AttemptStatus {
  kDone,
  kYielded,
  kDiverged,
  kRefused,    ///< By simulated load.
  kBusy,       ///< The node had no free slot or space.
  kCancelled,  ///< By the scheduler, or by a node that is shutting down.
  kNotFound,   ///< The node has no record of the attempt.
  kConnectionLost,
  kInvalidResult,
  kNodeError,
  kWorkerFault,  ///< Like kDone, but some items have a worker fault; see job::ItemRetry.
  kTooLarge,     ///< The node is healthy, but too small for this job.
  kUnavailable,  ///< The coordinator lacked memory or could not reach its store.
  kBadObject,    ///< A bucket refused, which fails the job. The message is an encoded diagnostic.
  kInputLost,    ///< An input is missing from the store or corrupt, which fails the job.
};

/// Returns the reason code for logs and metrics, such as "connection_lost".
[[nodiscard]] std::string_view name_of(AttemptStatus status);

struct AttemptOutcome {
  AttemptStatus status = AttemptStatus::kDone;
  std::string message{};  ///< Explains a failure.
  TaskResult result{};    ///< For kDone, kYielded and kWorkerFault; has passed check_result().
};

/// Run an attempt. Exactly one attempt_ended() must follow, even after a cancellation. The attempt
/// occupies a slot until then.
struct StartAttempt {
  NodeId node = 0;
  TaskRequest request;  ///< Has the latest checkpoint. Task::prepare has not been applied.
  job::TaskPtr task;
  TimePoint ready_at{};  ///< When the task was created or last yielded.
  /// Make the first call return without waiting for the result, so that attempt_running() is
  /// reported before the task can crash the node. Set once a node has died with this task.
  bool confirm_start = false;
};

/// Ask a resumable attempt to end with a checkpoint. It may finish instead.
struct YieldAttempt {
  NodeId node = 0;
  TaskId task;
};

/// Stop an attempt whose result is no longer needed.
struct CancelAttempt {
  NodeId node = 0;
  TaskId task;
};

/// Interrupt the task calls to a failed node. Its attempts must still be reported as ended.
struct AbortCalls {
  NodeId node = 0;
};

/// Run a computation outside the lock, then call computed() or computation_failed().
struct Compute {
  RunId run = 0;
  job::Computation computation;
  std::string job{};
};

/// Stop a run's computations. They need no response.
struct StopComputations {
  RunId run = 0;
};

/// Make a record durable, after all earlier ones, then call saved().
struct Save {
  std::uint64_t ticket = 0;  ///< Consecutive, starting at 1.
  Record record;
};

/// Start sending heartbeats to a new node.
struct WatchNode {
  NodeId node = 0;
  Address address;
};

/// Stop the heartbeats of a forgotten node, which has no attempts.
struct UnwatchNode {
  NodeId node = 0;
};

/// A node's state, process or circuit breaker has changed. Follows its WatchNode.
struct NodeChanged {
  NodeId node = 0;
};

/// A job's kind has succeeded and its commits are durable. Assemble its model, if it has one,
/// then call finalized().
struct Finalize {
  std::string job;
};

/// A job's end is durable and visible.
struct JobEnded {
  std::string job;
};

/// Log an event of a job or, if `job` is empty, of a node.
struct Note {
  std::string job;
  JobEvent event;  ///< Without time and sequence number.
};

using Action = std::variant<StartAttempt,
                            YieldAttempt,
                            CancelAttempt,
                            AbortCalls,
                            Compute,
                            StopComputations,
                            Save,
                            WatchNode,
                            UnwatchNode,
                            NodeChanged,
                            Finalize,
                            JobEnded,
                            Note>;
using Actions = std::vector<Action>;

}  // namespace gradmill::coordinator
