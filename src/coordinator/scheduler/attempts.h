// Starts and stops attempts, and accounts for their slots and leases (rules 3 and 4).
#pragma once

#include <cstdint>
#include <vector>

#include "coordinator/scheduler/state.h"

namespace gradmill::coordinator::sched {

/// Charges each run for the slots that it has held since the previous event.
void charge_slot_time(ClusterState& state, Duration elapsed);

/// Ends the reservations that have expired or whose node is no longer eligible.
void expire_reservations(ClusterState& state);

/// Counts the node's idle slots, less those reserved for jobs that rank ahead of `run`.
[[nodiscard]] std::uint32_t available_slots(const ClusterState& state,
                                            const Run& run,
                                            const TrackedNode& node);

/// Returns the nodes that the run can use now, whether or not they are full.
[[nodiscard]] std::vector<NodeId> usable_nodes(const ClusterState& state, const Run& run);

/// Starts an attempt on a node that has an available slot.
void start_attempt(ClusterState& state, Run& run, ScheduledTask& task, TrackedNode& node);

/// Removes an attempt from its task and stops charging for it. This does not free its slot.
void retire_attempt(
    ClusterState& state, Run& run, ScheduledTask& task, LiveAttempt attempt, bool has_result);

/// Retires an attempt and asks its node to stop it. Its outcome will be ignored.
void cancel_attempt(ClusterState& state, Run& run, ScheduledTask& task, LiveAttempt attempt);
void cancel_attempts(ClusterState& state, Run& run, ScheduledTask& task);

/// Logs `event` with the attempt's task, number and node.
void log_attempt(
    ClusterState& state, const Run& run, TaskKey key, const LiveAttempt& attempt, JobEvent event);

}  // namespace gradmill::coordinator::sched
