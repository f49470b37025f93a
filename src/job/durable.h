// What jobs store, in a form that is the same for every kind of job.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/blob.h"
#include "ml/ensemble/fit_progress.h"

namespace gradmill::job {

/// The profile of a finished task. Times are in seconds, and wait + transfer + compute is the time
/// from the task's creation to its result.
struct TaskReport {
  std::uint32_t shard = 0;
  std::string node;     ///< The node that finished it, as HOST:PORT.
  double transfer = 0;  ///< Summed over the attempts that contributed to the result.
  double compute = 0;   ///< Summed in the same way.
  double wait = 0;      ///< The rest: queueing, failed attempts and simulated load.
  std::uint32_t epochs = 0;
  double loss = 0;                           ///< See ml::TrainingResult.
  std::uint32_t attempts = 0;                ///< Not counting continuations after a yield.
  std::vector<ml::EpochMetrics> curve{};     ///< Fits only.
  std::optional<std::uint32_t> candidate{};  ///< Fits of ensembles only; see ml::FitSpec.
  std::uint32_t fold = 0;
};

/// A finished training round, or a fit that was added to an ensemble. Times are in seconds.
struct RoundReport {
  std::uint32_t round = 0;  ///< Consecutive, starting at 1.
  std::optional<double> validation_error;
  double seconds = 0;
  double aggregate = 0;
  double validate = 0;
  std::vector<TaskReport> tasks;       ///< In shard order.
  std::vector<std::uint32_t> missing;  ///< The shards that missed the deadline, ascending.
};

/// A job's user-visible progress. Fields that do not apply to its kind keep their defaults.
struct Summary {
  std::string kind;              ///< Such as training, ensemble, search or prediction.
  std::uint32_t round = 0;       ///< The last finished round.
  std::uint32_t rounds = 0;      ///< An ensemble lowers it when it has chosen its candidates.
  std::uint32_t best_round = 0;  ///< 0 unless the result is the best round.
  std::optional<double> validation_error{};  ///< Of the last validated round.
  bool exact = true;                         ///< Whether every round included every shard.
  std::uint64_t rows = 0;                    ///< The input rows of a batch job.
  std::uint64_t rows_done = 0;               ///< The leading rows that have an output.
  std::uint64_t misclassified = 0;           ///< Among `rows_done`.
  std::uint64_t unlabelled = 0;              ///< Among `rows_done`.
  std::uint32_t batch_rows = 0;
  /// The digest of a complete ensemble's parameters, which are only a part of its output.
  std::optional<Digest> parameters{};
};

/// The most blobs that one entry may have.
inline constexpr std::size_t kEntryBlobsMax = 16;

/// A part of the state from which a job resumes. Only its kind interprets it.
struct Entry {
  std::string document{};  ///< JSON text.
  /// All have bytes. A digest may be zero; the store computes it if it writes the blob.
  std::vector<Blob> blobs{};
  bool recomputable = false;  ///< If it is found corrupt, drop it instead of failing the job.
};

/// The key of the output that holds a training job's weights. Batch jobs key outputs by first row.
inline constexpr std::uint64_t kWeightsOutput = 0;

/// An atomic and idempotent change to a job's durable state.
struct Commit {
  Summary summary;                                          ///< Replaces the previous summary.
  std::map<std::uint32_t, std::optional<Entry>> entries{};  ///< Upserts; nullopt deletes.
  std::map<std::uint64_t, Blob> outputs{};                  ///< Upserts, with digests and bytes.
  std::optional<RoundReport> report{};                      ///< Appended to the job's history.
};

/// The result of a job's commits.
struct DurableState {
  Summary summary;
  std::map<std::uint32_t, Entry> entries{};    ///< Deleted when the job ends.
  std::map<std::uint64_t, BlobRef> outputs{};  ///< Kept as long as the job is.

  void apply(const Commit& commit) {
    summary = commit.summary;
    for (const auto& [key, entry] : commit.entries) {
      if (entry) {
        entries[key] = *entry;
      } else {
        entries.erase(key);
      }
    }
    for (const auto& [key, blob] : commit.outputs) {
      outputs[key] = blob.ref;
    }
  }
};

}  // namespace gradmill::job
