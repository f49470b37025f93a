// The changes that the coordinator makes durable, and the state that it loads at start-up.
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
#include "coordinator/scheduler/job_event.h"
#include "coordinator/scheduler/query_statistics.h"
#include "coordinator/scheduler/registry/model.h"
#include "job/durable.h"
#include "job/execution/kinds.h"
#include "protocol/job_priority.h"
#include "protocol/job_status.h"
#include "protocol/node_status.h"
#include "protocol/submit_options.h"

namespace gradmill::coordinator {

using job::RoundReport;
using job::TaskReport;

/// Counts one node's attempts.
struct NodeTally {
  std::uint64_t tasks = 0;    ///< Accepted results.
  std::uint64_t refused = 0;  ///< Refusals by simulated load.
  std::uint64_t failed = 0;
};

/// A job's attempts since its submission, by HOST:PORT.
using NodeTallies = std::map<std::string, NodeTally>;

/// Why a job ended.
struct EndReason {
  /// A code, such as succeeded, cancelled, no_capacity, shard_failed, poison_shard or internal.
  std::string reason;
  std::string message;
  /// The job has failed, but keeps all its data so that it can continue. Set by the scheduler.
  bool resumable = false;

  /// Returns whether this is a failure that follows from the job's data and options.
  [[nodiscard]] bool is_deterministic() const {
    return reason == kInvalidInputReason || reason == "diverged";
  }

  /// Returns the message for everyone who may see jobs. A message about bad data may quote its
  /// cells.
  [[nodiscard]] std::string public_message() const {
    return reason == kInvalidInputReason
               ? "the data or the options are invalid; operators see the cause in the job's details"
               : message;
  }
};

/// A job was submitted. Its input blobs are already in the store.
struct JobAdded {
  std::string job;
  job::Definition definition;
  SubmitOptions options{};
  job::Commit initial{};
  std::shared_ptr<void> blob_pin{};  ///< Protects the inputs from garbage collection.
  std::int64_t submitted_ms = 0;     ///< Unix time; set by the scheduler.
  Digest digest{};                   ///< Of the specification as it was submitted.
  bool is_named = false;             ///< See StoredJob.
};

/// A job made progress.
struct JobCommitted {
  std::string job;
  job::Commit commit;
  NodeTallies tallies{};
};

/// A model version was registered.
struct ModelAdded {
  ModelVersion version;
  Blob file;
  bool has_default_name = false;  ///< See SubmitOptions. Not stored.
};

/// A stored file that a job has written. Its chunks are already in the store.
struct OutputFile {
  std::string name;
  std::vector<BlobRef> chunks;
  std::vector<std::shared_ptr<void>> pins{};  ///< Protect the chunks from garbage collection.
};

/// A job was paused, was resumed (kPending) or has ended. An end deletes its entries, unless it
/// is resumable.
struct StateChanged {
  std::string job;
  JobState state = JobState::kPending;
  EndReason end;
  std::int64_t ended_ms = 0;
  NodeTallies tallies;
  std::optional<QueryStatistics> statistics{};  ///< Added by the service when a job ends.
  /// The version to register in the same transaction. Added by the service; the store ignores it.
  std::shared_ptr<const ModelAdded> version{};
  /// The file that gets a version in the same transaction, which also marks the result as taken.
  /// Added by the service.
  std::shared_ptr<const OutputFile> file{};
};

/// A job's result was fetched, so the job may expire. May be lost in a crash.
struct ResultTaken {
  std::string job;
};

/// A user has changed a job's name, tags or note.
struct JobAnnotated {
  std::string job;
  RunInfo run;
  bool is_named = false;  ///< See StoredJob.
};

/// A failed job is no longer resumable, and keeps only what any other ended job keeps.
struct JobReleased {
  std::string job;
};

struct JobRemoved {
  std::string job;
};

/// An entry for a job's event log. May be lost in a crash.
struct JobLogged {
  std::string job;
  JobEvent event;
};

/// A node that is not in the node list joined the cluster, or restarted.
struct NodeAdded {
  Address address;
  NodeSource source = NodeSource::kJoined;
  std::string incarnation{};
};

/// A node was forgotten.
struct NodeRemoved {
  Address address;
};

/// A user removed a node. It stays out until a user adds it or a new process joins from there.
struct NodeTakenOut {
  Address address;
  std::string incarnation;
};

struct SchedulingSet {
  SchedulingMode mode = SchedulingMode::kGlobal;
};

/// The idempotency key of a request whose changes are in the same transaction.
struct CallMade {
  std::string call;
  std::int64_t made_ms = 0;
};

using Record = std::variant<JobAdded,
                            JobCommitted,
                            StateChanged,
                            ResultTaken,
                            JobAnnotated,
                            JobReleased,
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

/// Returns the id of the job that a record concerns, or an empty string.
[[nodiscard]] inline std::string job_of(const Record& record) {
  return std::visit(
      [](const auto& alternative) -> std::string {
        if constexpr (requires { alternative.job; }) {
          return alternative.job;
        } else {
          return "";
        }
      },
      record);
}

/// A job as loaded from the store.
struct StoredJob {
  std::string id;
  job::Definition definition;
  SubmitOptions options{};
  std::int64_t submitted_ms = 0;
  JobState state = JobState::kPending;  ///< A running job is stored as pending.
  EndReason end{};
  std::int64_t ended_ms = 0;
  job::DurableState durable{};
  /// The durable reports, without tasks. Those of an ended job may be only in the store.
  std::vector<RoundReport> rounds{};
  NodeTallies tallies{};
  std::optional<QueryStatistics> statistics{};
  bool result_taken = false;
  Digest digest{};        ///< See JobAdded.
  bool is_named = false;  ///< Whether a user has chosen the run's name.

  /// Returns whether the job has added a version to the file SubmitOptions::output.
  [[nodiscard]] bool has_written_output() const {
    return state == JobState::kSucceeded && !options.output.name.empty();
  }
};

/// What a failed job needs in order to continue, but keeps only in the store.
struct SavedWork {
  std::map<std::uint32_t, job::Entry> entries{};
  std::vector<RoundReport> rounds{};  ///< Without tasks.
};

/// A node as loaded from the store.
struct StoredNode {
  Address address;
  NodeSource source = NodeSource::kJoined;
  bool taken_out = false;
  std::string incarnation{};
};

}  // namespace gradmill::coordinator
