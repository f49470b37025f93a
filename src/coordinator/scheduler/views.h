// What the scheduler reveals about jobs and nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "coordinator/scheduler/policy/policy.h"
#include "coordinator/scheduler/record.h"
#include "job/progress_meter.h"
#include "protocol/task.h"

namespace gradmill::coordinator {

/// The maximum number of nodes in a cluster.
inline constexpr std::size_t kNodesMax = 4096;

/// Numbers the jobs in order of submission. Not reused while the coordinator runs.
using JobNumber = std::uint64_t;

/// A job. Its `durable` and `rounds`, and a pause, resumption or end, change only once saved.
struct Job : StoredJob {
  JobNumber number = 0;
  std::uint64_t revision = 1;           ///< Increases with every change that a follower can see.
  std::uint64_t submit_ticket = 0;      ///< Of its JobAdded; 0 if the job was restored.
  std::uint64_t last_ticket = 0;        ///< Of its latest record; 0 if there is none.
  std::optional<JobCommand> command{};  ///< The latest command that has yet to take effect.
  bool changing_state = false;  ///< A pause, resumption or end is decided but not yet visible.
  job::ProgressMeter meter{};

  [[nodiscard]] JobProgress progress() const {
    return meter.read(definition, durable.summary, state == JobState::kSucceeded);
  }
};

/// A fit that has started.
struct FitActivity {
  std::uint32_t fit = 0;     ///< Zero-based.
  std::string node;          ///< HOST:PORT; empty unless it is running.
  ml::FitProgress progress;  ///< The fraction is 1 once it has finished.
};

/// What a job is doing now.
struct JobActivity {
  std::optional<job::Progress> progress;  ///< Set while its kind exists.
  std::size_t ahead = 0;                  ///< The queued jobs ahead of a pending job.
  std::size_t waiting = 0;                ///< Its tasks without a node.
  std::string notice;                     ///< What blocks the job, if anything.
  std::vector<FitActivity> fits;          ///< Each is listed until a durable report includes it.
  bool waits_for_nodes = false;           ///< No live node can run its tasks.
};

/// What a node does for a job, or why it does nothing. See NodeExplanation in the IDL.
struct NodeExplanation {
  std::string node;
  std::uint32_t attempts = 0;
  std::uint32_t queued = 0;
  std::uint64_t tasks = 0;
  std::string reason;  ///< Empty if `attempts` is positive.
  std::string message;
  std::optional<double> recent_share;
};

/// The input of autoscaling.
struct ClusterLoad {
  /// The unfinished tasks of the running jobs. A job that is between rounds counts as one task.
  std::uint64_t demanded_slots = 0;
  std::uint32_t live_nodes = 0;
  std::uint32_t jobs_waiting_for_nodes = 0;
};

/// The state of the autoscaler, if there is one.
struct Provisioning {
  std::optional<std::uint32_t> desired_nodes{};
  bool expects_nodes = false;  ///< Nodes are on their way, which pauses the capacity timeout.
  std::string notice{};        ///< For jobs that have no node.

  /// Returns whether a request was refused, or its nodes did not arrive in time.
  [[nodiscard]] bool is_failing() const { return !expects_nodes && !notice.empty(); }
  bool operator==(const Provisioning&) const = default;
};

/// An attempt that occupies a slot.
struct Attempt {
  TimePoint started_at{};
  bool running = false;  ///< Whether the node has confirmed it.
};

/// A node of the cluster.
struct Node {
  NodeId id = 0;
  Address address;
  NodeSource source = NodeSource::kListed;
  NodeState state = NodeState::kFailed;
  std::string state_reason = "has not responded yet";  ///< Why it is not alive.
  NodeHello hello;
  NodeUsage usage;
  std::chrono::milliseconds uptime{0};

  bool removed = false;    ///< By a user; see NodeTakenOut.
  bool foreign = false;    ///< Something other than a node responds at its address.
  bool forgotten = false;  ///< No longer in the cluster.
  /// The node that is the same process under another address. A duplicate has the state kLeft.
  std::optional<NodeId> duplicate_of;

  std::uint32_t consecutive_faults = 0;  ///< 0 while its circuit breaker is closed.
  TimePoint open_until{};  ///< The breaker is open until then, and half-open afterwards.
  std::string last_fault;

  std::map<TaskId, Attempt> attempts;
  TimePoint member_since{};
  std::optional<TimePoint> last_contact;
  std::optional<TimePoint> last_result_at;
  NodeTally tally;
  std::uint64_t speculative_attempts = 0;
  std::uint64_t heartbeats_missed = 0;
  std::uint64_t false_suspicions = 0;
};

}  // namespace gradmill::coordinator
