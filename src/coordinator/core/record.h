// What the coordinator wants to be durable, and what it finds again after a restart.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/address.h"
#include "base/blob.h"
#include "coordinator/core/job_event.h"
#include "coordinator/core/models/model.h"
#include "coordinator/core/query_statistics.h"
#include "ml/server_optimizer.h"
#include "protocol/job_priority.h"
#include "protocol/job_specification.h"
#include "protocol/job_status.h"
#include "protocol/node_status.h"

namespace gradmill::coordinator {

/// Timing of one task of a finished round, in seconds.
struct TaskReport {
  std::uint32_t shard = 0;
  std::string node;     ///< host:port
  double transfer = 0;  ///< Calls, less compute and simulated load.
  double compute = 0;   ///< Training on the node.
  double wait = 0;      ///< From the start of the round to the offer that was accepted, and load.
  std::uint32_t epochs = 0;
  double loss = 0;           ///< Summed cross-entropy; see ml::TrainingResult.
  std::uint32_t offers = 0;  ///< Made of it in this round, to whatever node.
};

/// A finished, that is durable, round. Seconds.
struct RoundReport {
  std::uint32_t round = 0;                 ///< From 1.
  std::optional<double> validation_error;  ///< If the round was validated.
  double seconds = 0;
  double aggregate = 0;
  double validate = 0;
  std::vector<TaskReport> tasks;       ///< In shard order; empty where nobody asked for them.
  std::vector<std::uint32_t> missing;  ///< Shards that the round went without, ascending.
};

/// What a node did for a job.
struct NodeTally {
  std::uint64_t tasks = 0;    ///< Results that counted.
  std::uint64_t refused = 0;  ///< Offers refused by simulated load.
  std::uint64_t failed = 0;   ///< Offers that ended in a fault of the node.
};

/// Why a job ended.
struct EndReason {
  /// A code: succeeded, cancelled, no_capacity, shard_failed, poison_shard, diverged, internal.
  std::string reason;
  std::string message;  ///< A sentence for people.
};

/// A job's training after a round: all that the next round needs.
struct Checkpoint {
  std::uint32_t round = 0;  ///< The last finished one; 0: none yet.
  // After `round`.
  Blob weights;
  std::shared_ptr<const ml::ServerState> server;  ///< Never null.
  std::uint32_t best_round = 0;                   ///< If the job takes its best round; else 0.
  double best_error = 0;  ///< Of best_round; its cost if the job names a metric.
  Blob best_weights;      ///< After best_round; no bytes if it is 0.
  bool exact = true;      ///< No round so far went without a shard.
  /// Validation rows whose amounts are too large for the model, and which the error leaves out:
  /// that of best_round, or if there is none, of the last validated round.
  std::uint64_t rows_left_out = 0;

  /// The weights that the job would have if it ended now.
  [[nodiscard]] const Blob& result() const { return best_round > 0 ? best_weights : weights; }
};

struct ModelAdded;

/// A job was submitted.
struct JobAdded {
  std::string job;
  std::shared_ptr<const JobSpecification> specification;
  std::vector<std::uint64_t> shard_rows;
  Blob weights;             ///< Where the first round starts from.
  std::vector<Blob> blobs;  ///< Inputs to store with the job. All others are already stored.
  std::int64_t submitted_ms = 0;
  JobPriority priority{};
  /// The name to register its result by, or the reference by which a prediction job was asked for;
  /// may be empty.
  std::string model{};
  std::uint64_t place = 0;  ///< In line, among jobs of its priority: the lowest is the next.
  std::shared_ptr<void> blob_pin{};  ///< Keeps the inputs in the store until the commit.
  std::vector<FileRef> inputs{};     ///< The stored files that the data came from.
};

/// A job runs, and after a restart it goes on before those that wait. May be lost as JobLogged:
/// until something else becomes durable, the line still says who was the next to run.
struct JobStarted {
  std::string job;
};

/// A round is finished.
struct RoundFinished {
  std::string job;
  RoundReport report;  ///< With its tasks.
  Checkpoint checkpoint;
  std::map<std::string, NodeTally> tallies;  ///< Of the whole job so far, by host:port.
};

/// A fit of an ensemble, which has yet to take its place in the weights.
struct FinishedFit {
  TaskReport task;  ///< Its shard is the number of the fit, from 0.
  Blob result;
};

/// A fit is finished, perhaps before those that join the weights ahead of it. It is needless once
/// its round is finished, or the job has ended.
struct FitFinished {
  std::string job;
  FinishedFit fit;
  std::map<std::string, NodeTally> tallies;  ///< As in RoundFinished.
};

/// A range of the rows of a prediction job, and what the model says of them.
struct PredictedRange {
  std::uint64_t first_row = 0;  ///< Of the whole job, from 0.
  std::uint64_t rows = 0;       ///< >= 1.
  std::uint64_t wrong = 0;      ///< Of them: rows that the model takes for another class.
  /// As packed() makes them.
  Blob predictions;
  std::uint64_t unlabelled = 0;  ///< Rows that are neither right nor wrong.
};

/// All rows of a prediction job are predicted up to the end of this range, which begins where the
/// one before ended.
struct RowsPredicted {
  std::string job;
  PredictedRange range;
  std::map<std::string, NodeTally> tallies;  ///< As in RoundFinished.
};

/// A running prediction job has batches of another size from now on.
struct BatchSizeChanged {
  std::string job;
  std::uint32_t batch_rows = 0;
};

/// A job's state has changed: to pending (resumed), paused, or an end.
struct StateChanged {
  std::string job;
  JobState state = JobState::kPending;
  // If it has ended.
  EndReason end;
  std::int64_t ended_ms = 0;
  std::map<std::string, NodeTally> tallies;  ///< As in RoundFinished.
  /// If it has ended. The core knows nothing of them: whoever enacts the save adds them.
  std::optional<QueryStatistics> statistics{};
  /// The version, without a number, that is registered with the job's success: whoever enacts the
  /// save adds it. No store needs it, since its own record follows.
  std::shared_ptr<const ModelAdded> version{};
  std::uint64_t place = 0;  ///< If it is pending: as in JobAdded.
};

/// Somebody has the result of an ended job, which is then among the first to be forgotten. May be
/// lost as JobLogged: then the job is kept for longer.
struct ResultTaken {
  std::string job;
};

/// An ended job is to be forgotten.
struct JobRemoved {
  std::string job;
};

/// Something happened to a job. Such records may be lost in a crash, up to the last one that is
/// none.
struct JobLogged {
  std::string job;
  JobEvent event;
};

/// A node that is in no list became a member or has another process, or is no longer one.
struct NodeAdded {
  Address address;
  NodeSource source = NodeSource::kJoined;
  std::string incarnation{};  ///< Of the process that was last heard of, if any.
};
struct NodeRemoved {
  Address address;
};

/// A node was taken out by hand: it stays out, also over restarts, until a client adds it or it
/// announces itself as another process. One that has several names is so by each.
struct NodeTakenOut {
  Address address;
  std::string incarnation;  ///< Of the process that was taken out.
};

/// The mode of scheduling is another one.
struct SchedulingSet {
  SchedulingMode mode = SchedulingMode::kGlobal;
};

/// A version was registered.
struct ModelAdded {
  ModelVersion version;
  Blob file;  ///< What version.file names.
};

/// The versions that an alias stood for and that are still there, each once: the last one is what
/// it stands for now, the one before is where a rollback leads.
using AliasStations = std::vector<std::uint32_t>;

/// The aliases of a model changed.
struct ModelAliases {
  std::string model;
  std::uint32_t last_version = 0;  ///< Highest number ever given, deleted ones among them.
  std::vector<AliasMove> history;  ///< The last kHistoryMax moves, oldest first, for people.
  std::map<std::string, AliasStations> stations{};  ///< Of every alias; none is empty.
};

/// A version, or a whole model, is to be forgotten.
struct ModelRemoved {
  std::string model;
  std::uint32_t version = 0;  ///< 0: the model.
};

/// The change that a client asked for by this call is made, by the records beside this one.
struct CallMade {
  std::string call;
  std::int64_t made_ms = 0;
};

using Record = std::variant<JobAdded,
                            JobStarted,
                            RoundFinished,
                            FitFinished,
                            RowsPredicted,
                            BatchSizeChanged,
                            StateChanged,
                            ResultTaken,
                            JobRemoved,
                            JobLogged,
                            NodeAdded,
                            NodeRemoved,
                            NodeTakenOut,
                            SchedulingSet,
                            ModelAdded,
                            ModelAliases,
                            ModelRemoved,
                            CallMade>;

/// The job that the record is about; empty: none.
[[nodiscard]] inline std::string job_of(const Record& record) {
  return std::visit(
      [](const auto& one) -> std::string {
        if constexpr (requires { one.job; }) {
          return one.job;
        } else {
          return "";
        }
      },
      record);
}

/// A job as it was found.
struct StoredJob {
  std::string job;
  std::shared_ptr<const JobSpecification> specification;
  std::vector<std::uint64_t> shard_rows;
  std::int64_t submitted_ms = 0;
  JobPriority priority{};
  std::string model;                    ///< As in JobAdded.
  JobState state = JobState::kPending;  ///< Pending also where it ran; paused, or an end.
  std::uint64_t place = 0;              ///< If it is pending: as in JobAdded; 0: it ran.
  EndReason end;
  std::int64_t ended_ms = 0;
  Checkpoint checkpoint;  ///< Ended jobs: weights are named, without their bytes.
  /// 1 to checkpoint.round, without tasks. Of an ended job they may be left to the store.
  std::vector<RoundReport> rounds;
  std::optional<double> validation_error;  ///< Of its last validated round, if rounds are not here.
  std::map<std::string, NodeTally> tallies;
  /// Prediction jobs: from row 0 on, each where the one before ended; named, without their bytes.
  std::vector<PredictedRange> predicted;
  std::uint32_t batch_rows = 0;                 ///< As it was changed last; 0: as it was submitted.
  std::optional<QueryStatistics> statistics{};  ///< As in StateChanged.
  bool result_taken = false;                    ///< As ResultTaken says.
  std::vector<FinishedFit> fits{};  ///< Of an ensemble that goes on: those beyond its checkpoint.
  std::vector<FileRef> inputs{};    ///< The stored files that the data came from.
};

/// A member as it was found.
struct StoredNode {
  Address address;
  NodeSource source = NodeSource::kJoined;
  bool taken_out = false;     ///< By hand; then its source is void.
  std::string incarnation{};  ///< Of the process that was taken out, or else last heard of.
};

}  // namespace gradmill::coordinator
