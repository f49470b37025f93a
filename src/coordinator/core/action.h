// What the scheduler asks of its surroundings. The event that answers a request is called after it:
// ValidateRound, RoundValidated.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "base/address.h"
#include "base/blob.h"
#include "coordinator/core/job_event.h"
#include "coordinator/core/offer.h"
#include "coordinator/core/policy/policy.h"
#include "coordinator/core/record.h"
#include "ml/server_optimizer.h"
#include "protocol/job_specification.h"

namespace gradmill::coordinator {

/// Offer this task to this node. The caller answers with exactly one of task_refused, task_done,
/// task_failed and task_lost, whatever happens, also after the task was cancelled.
struct SendOffer {
  NodeId node = 0;
  TaskOffer offer;
};

/// The result of this offer is no longer wanted: end it on the node.
struct CancelTask {
  NodeId node = 0;
  TaskId task;
};

/// Calls about tasks that are under way to the node are in vain: its process is silent or gone.
/// Their offers were cancelled, and still have to be answered.
struct EndCalls {
  NodeId node = 0;
};

/// All shards of the round are in, or all that it waits for: make the server's step, and answer
/// with RoundAggregated or RoundDiverged, or StepFailed. Answers come in the order of the actions.
struct AggregateRound {
  std::string job;
  std::uint32_t round = 0;
  std::shared_ptr<const JobSpecification> specification;
  Blob weights;
  std::vector<Blob> deltas;                       ///< In shard order, of the shards that are in.
  std::vector<std::uint64_t> rows;                ///< Of the same shards.
  std::shared_ptr<const ml::ServerState> server;  ///< Before the step.
};

/// The round has given the next one its weights: find their validation error, and answer with
/// RoundValidated, in the order of the rounds, or ValidationFailed.
struct ValidateRound {
  std::string job;
  std::uint32_t round = 0;
  std::shared_ptr<const JobSpecification> specification;
  Blob weights;
};

/// Make this durable, after all records before it, and answer with saved().
struct Save {
  std::uint64_t ticket = 0;  ///< Rises by one with each record.
  Record record;
};

/// Make it durable, behind all records before it, that the job runs. No answer is expected.
struct SaveStart {
  std::string job;
};

/// Keep asking the node how it is, and answer with heartbeat(), heartbeat_missed() and node_gone().
struct WatchNode {
  NodeId node = 0;
  Address address;
};

/// The node is no member any more. Offers that are out still have to be answered.
struct UnwatchNode {
  NodeId node = 0;
};

/// The job has succeeded, which is to become durable together with the version that its model
/// makes: make that version, and answer with version_made(), also if there is none to be made.
/// One that is no longer wanted may be given up, with version_dropped().
struct MakeVersion {
  std::string job;
};

/// The job is durably paused, so its cached validation rows can be freed.
struct JobPaused {
  std::string job;
  JobNumber number = 0;
};

/// The job has ended, durably; its blobs may go. `weights` are those that its status names.
struct ReleaseJob {
  std::string job;
  std::shared_ptr<const JobSpecification> specification;
  Blob weights;
  JobNumber number = 0;
};

/// For logs: something happened to a job, or, if there is none, to a node.
struct Note {
  std::string job;
  JobEvent event;  ///< Without time and sequence.
};

using Action = std::variant<SendOffer,
                            CancelTask,
                            EndCalls,
                            AggregateRound,
                            ValidateRound,
                            Save,
                            SaveStart,
                            WatchNode,
                            UnwatchNode,
                            MakeVersion,
                            JobPaused,
                            ReleaseJob,
                            Note>;
using Actions = std::vector<Action>;

}  // namespace gradmill::coordinator
