// A job at the coordinator: its specification, its progress and its end.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordinator/core/job/unfit_nodes.h"
#include "coordinator/core/kinds/workload.h"
#include "coordinator/core/record.h"
#include "coordinator/core/round/round.h"
#include "coordinator/core/shares/anticipation.h"
#include "coordinator/core/shares/fair_share.h"
#include "coordinator/core/shares/guest_turn.h"
#include "protocol/job_priority.h"
#include "protocol/job_specification.h"
#include "protocol/job_status.h"

namespace gradmill::coordinator {

/// A job as it is submitted to the scheduler.
struct JobSubmission {
  std::string id;
  std::shared_ptr<const JobSpecification> specification;
  std::vector<std::uint64_t> shard_rows;  ///< The coordinator's own counts, one a shard, >= 1.
  Blob weights;                           ///< Where the first round starts from, or the model file.
  std::vector<Blob> blobs;                ///< As in JobAdded.
  JobPriority priority{};
  std::string model{};  ///< As in JobAdded, as the next one.
  std::shared_ptr<void> blob_pin{};
  std::vector<FileRef> inputs{};  ///< The stored files that the data came from.
};

/// A change of state that is decided and waits to be durable and, where nodes must acknowledge it,
/// for all offers of the job to be answered.
struct Transition {
  JobState to = JobState::kPending;
  EndReason end;
  bool awaits_nodes = false;  ///< All offers of the job must be answered before.
  bool recorded = false;      ///< On the way to be durable.
  bool durable = false;
  std::int64_t ended_ms = 0;  ///< On the wall, if it ends the job.
  std::uint64_t place = 0;    ///< In line, if the job is to wait there.
};

/// A job's state. A single-threaded value, changed by the scheduler alone.
struct Job {
  std::string id;
  JobNumber number = 0;  ///< Given by the job table.
  /// Waiting, its order among jobs of the same priority; 0 once it runs, also over a restart.
  std::uint64_t place = 0;
  JobPriority priority;
  std::shared_ptr<const JobSpecification> specification;
  Digest digest;
  std::string model;  ///< As in JobAdded.
  std::vector<std::uint64_t> shard_rows;
  std::vector<FileRef> inputs{};  ///< The stored files that the data came from.
  std::uint64_t rows_of_largest_shard = 0;
  std::unique_ptr<Workload> work;  ///< What it does, and how far that is.
  double seconds_per_task = 0;  ///< Measured of a slot: moving average over its tasks; 0: unknown.
  double rows_per_task = 0;     ///< Likewise.
  double seconds_per_row = 0;   ///< The one over the other.
  /// What one node has taken for its tasks.
  struct Pace {
    double seconds_per_row = 0;  ///< A moving average.
    TimePoint measured_at{};     ///< Its last result.
  };
  std::map<NodeId, Pace> pace_at;  ///< For each node whose present process did any.
  Anticipation anticipation;
  GuestTurn guest_turn;
  UnfitNodes unfit_nodes;
  JobState state = JobState::kPending;
  std::uint64_t version = 1;  ///< Rises with every change that a follower may see.
  std::int64_t submitted_ms = 0;
  std::int64_t ended_ms = 0;
  /// When followers could first see the end. To measure a version takes its time.
  std::int64_t end_shown_ms = 0;

  TimePoint started_at{};         ///< When it began to run, at this start of the coordinator.
  std::uint64_t done_before = 0;  ///< What done() was then.

  /// Since when its oldest progress that is to be saved is not durable.
  std::optional<TimePoint> unsaved_since;
  std::optional<Round> round;    ///< Its current tasks, if it runs and has any.
  bool crowded_out = false;      ///< No node is at work on it, since other jobs hold their slots.
  std::uint64_t last_offer = 0;  ///< The highest number that any of its offers has.
  std::uint64_t offers_before = 0;  ///< Numbers up to this one may be those of a dropped round.
  std::optional<Transition> move;
  /// What was asked for last while that move was under way: it comes next, unless the job has
  /// ended, or in the move's place if a version is given up for it or the move waits for nodes.
  std::optional<JobCommand> next_command;
  bool cancel_asked = false;  ///< Also if another move was decided first.
  NodeTallies tallies;
  std::map<std::string, NodeTally> earlier_tallies;  ///< From before the coordinator's start.
  EndReason end;
  std::uint64_t end_number = 0;  ///< Rises with the order in which jobs have ended.
  bool is_spent = false;  ///< It has ended, and nobody is known to need its result from here.

  /// For how long it has had no result.
  [[nodiscard]] Duration still_for(TimePoint now) const {
    return now - anticipation.last_result().value_or(started_at);
  }
  /// Whether the version that is being measured is to wait, or never to come.
  [[nodiscard]] bool is_version_unwanted() const {
    return move && next_command && *next_command != JobCommand::kResume;
  }
  [[nodiscard]] bool registers_model() const { return !model.empty() && work->makes_model(); }
};

}  // namespace gradmill::coordinator
