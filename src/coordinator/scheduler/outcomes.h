// Handles what becomes of attempts: progress, results, rejections and failures (rules 9 and 10).
#pragma once

#include <string>

#include "coordinator/scheduler/state.h"

namespace gradmill::coordinator::sched {

// These implement Scheduler::attempt_running() and Scheduler::attempt_ended().
void record_progress(ClusterState& state,
                     TrackedNode& node,
                     const TaskId& id,
                     ml::FitProgress progress);
void record_outcome(ClusterState& state,
                    TrackedNode& node,
                    const TaskId& id,
                    AttemptOutcome outcome);

/// Cancels the attempts on a failed or restarted node, so that their tasks can run elsewhere.
/// `reason` is the code for the log.
void abandon_attempts(ClusterState& state, TrackedNode& node, const std::string& reason);

/// Charges the tasks that lost contact with the node for a crash, or acquits them.
void resolve_crash_suspects(ClusterState& state, const TrackedNode& node, bool crashed);

/// Accepts each reported divergence that no other eligible node could confirm.
void accept_unconfirmable_divergences(ClusterState& state);

/// Accepts each partial result that enough nodes have failed to complete. Its worker faults become
/// the errors of their rows.
void accept_confirmed_worker_faults(ClusterState& state);

}  // namespace gradmill::coordinator::sched
