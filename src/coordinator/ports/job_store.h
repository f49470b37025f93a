// What outlives the coordinator's process: jobs, rounds, results and the membership of nodes.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob.h"
#include "coordinator/core/job_event.h"
#include "coordinator/core/offer.h"
#include "coordinator/core/record.h"

namespace gradmill::coordinator {

/// How long it is known which calls were made: clients that get no answer ask again, for a time.
inline constexpr std::chrono::hours kCallsKept{24};

/// All that was durable, and who we are.
struct StoredState {
  std::string coordinator;        ///< Random, as old as the folder.
  std::uint64_t epoch = 0;        ///< Of this start; already durable.
  std::vector<StoredJob> jobs;    ///< In order of submission, those that ended too.
  std::vector<StoredNode> nodes;  ///< Members that are in no node list.
  SchedulingMode scheduling = SchedulingMode::kGlobal;
  std::uint32_t keep_jobs = 0;  ///< The largest --keep-jobs of any start; at least 1.
  std::vector<ModelVersion> models;
  std::vector<ModelAliases> aliases;  ///< One of each model, if need be made up.
  std::vector<CallMade> calls;        ///< Of the last kCallsKept, oldest first.
  std::vector<std::string> notes;     ///< What was damaged and what was used instead, for people.
};

/// Files that no stored job or model needs.
struct Garbage {
  std::vector<std::string> files;  ///< By their names in the state folder.
  std::uint64_t bytes = 0;         ///< Of all of them.
};

/// Keeps records so that they survive a crash at any moment. commit() for one thread at a time; the
/// others from any thread, also meanwhile. Every call may throw Error(kFailed) that names the state
/// folder, what is wrong with it and what to do; nothing that was durable before is lost by that.
class JobStore {
 public:
  virtual ~JobStore() = default;
  /// Raises the epoch and reads everything. Once, before all other calls.
  [[nodiscard]] virtual StoredState load() = 0;
  /// Makes the records durable, in order. After an error, or a crash in the middle, the records of
  /// a prefix are there and of the others nothing. Records that are already there may come again;
  /// the file of such a version is written anew.
  /// On a full disk removals of jobs, and changes of their states, still find room. Without records
  /// it finds out whether anything could be made durable.
  virtual void commit(std::span<const Record> records) = 0;
  /// Whether the commit of the record would take longer than others can wait for.
  [[nodiscard]] virtual bool has_large_files(const Record& record) const = 0;
  /// Writes the large files of records of one job, so that the commit to come, with the same blobs,
  /// is short; for several jobs at a time. Throws if there is no room, and then takes none from
  /// others.
  virtual void write_ahead(std::span<const Record> records) = 0;
  /// Removes some more of what removed jobs left, which takes no longer than a commit; false once
  /// there is nothing. Between commits.
  [[nodiscard]] virtual bool tidy() = 0;
  /// Throws if there is no room for those blobs that are not there yet, and `more` bytes.
  virtual void check_room(std::span<const BlobRef> blobs, std::uint64_t more) = 0;
  /// Writes the blobs of a job that is about to be added, if with those of others that wait for
  /// their commit they are many or large, so that the commit, which all wait for, is short. The
  /// result is to be kept until then; once it is gone, tidy() removes those that no job has. Throws
  /// if there is no room.
  virtual std::shared_ptr<void> put_ahead(std::span<const Blob> blobs) = 0;
  /// Keeps bytes outside of memory for as long as somebody has what it returns; no crash leaves
  /// anything of them. Throws if there is no room that records to come could do without.
  [[nodiscard]] virtual std::shared_ptr<const StoredBytes> set_aside(std::string_view bytes) = 0;
  /// A shard or initial weights of a stored job, checked against its name; nothing if it is not
  /// there or damaged.
  [[nodiscard]] virtual std::optional<Blob> blob(const BlobRef& ref) = 0;
  /// The weights that a stored job's result names.
  [[nodiscard]] virtual std::optional<Blob> weights(const std::string& job) = 0;
  /// The bytes of a range of a stored prediction job, checked; nothing if they are not there or
  /// damaged.
  [[nodiscard]] virtual std::optional<Blob> predictions(const std::string& job,
                                                        std::uint64_t first_row) = 0;
  /// The model file of a stored version, checked; nothing if it is not there or damaged.
  [[nodiscard]] virtual std::optional<Blob> model(const ModelVersion& version) = 0;
  /// Whether there is a file for it that is not cut short. Little is read, so it may be damaged.
  [[nodiscard]] virtual bool has_model(const ModelVersion& version) = 0;
  /// Reports of at most `limit` finished rounds after round `after`, with their tasks.
  [[nodiscard]] virtual std::vector<RoundReport> rounds(const std::string& job,
                                                        std::uint32_t after,
                                                        std::uint32_t limit) = 0;
  /// The same without tasks, of which a round may have thousands: they are not read.
  [[nodiscard]] virtual std::vector<RoundReport> round_figures(const std::string& job,
                                                               std::uint32_t after,
                                                               std::uint32_t limit) = 0;
  /// At most `limit` events of the job after `after`.
  [[nodiscard]] virtual std::vector<JobEvent> events(const std::string& job,
                                                     std::uint64_t after,
                                                     std::uint32_t limit) = 0;
  /// The sequence of the event before the last `count` of the job; 0 if it has no more than these.
  [[nodiscard]] virtual std::uint64_t before_last_events(const std::string& job,
                                                         std::uint32_t count) = 0;
  /// Lists the data that no job needs, which is all of it that collect() looks at, and notes the
  /// jobs that have no garbage, so that it passes them over while they stay. Takes as long as that
  /// takes, while others commit.
  virtual void identify_garbage() = 0;
  /// Removes some of the files that no stored job needs, which takes no longer than a commit:
  /// nothing is left once it names none.
  [[nodiscard]] virtual Garbage collect() = 0;
  /// All that collect() would remove if `jobs` were removed first. Takes as long as that takes,
  /// while others commit.
  [[nodiscard]] virtual Garbage list_garbage(std::span<const std::string> jobs) = 0;
  /// The files that go with the commit that removes `jobs`; their data, and folders that are
  /// large, are left for collect().
  [[nodiscard]] virtual Garbage files_of(std::span<const std::string> jobs) = 0;
  /// What all of its files take, those of others in its folder among them, as of some seconds ago
  /// if there are very many. Holds nobody else up.
  [[nodiscard]] virtual std::uint64_t bytes() = 0;
};

}  // namespace gradmill::coordinator
