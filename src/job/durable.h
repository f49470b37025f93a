// What jobs store, in a form that is the same for every kind of job.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <numeric>
#include <optional>
#include <string>
#include <vector>

#include "base/blob.h"
#include "ml/ensemble/fit_progress.h"
#include "ml/metrics/metric.h"
#include "protocol/job_specification.h"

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
  ml::TrainingLog log{};
};

auto as_tuple(MaybeConst<TaskReport> auto& task) {
  return std::tie(task.shard,
                  task.node,
                  task.transfer,
                  task.compute,
                  task.wait,
                  task.epochs,
                  task.loss,
                  task.attempts,
                  task.curve,
                  task.candidate,
                  task.fold,
                  task.log);
}

/// A finished training round, or a fit that was added to an ensemble. Times are in seconds.
struct RoundReport {
  std::uint32_t round = 0;  ///< Consecutive, starting at 1.
  std::optional<double> validation_error;
  double seconds = 0;
  double aggregate = 0;
  double validate = 0;
  std::vector<TaskReport> tasks;  ///< In shard order.
  std::optional<double> score{};  ///< See ValidationResult.
};

/// Sums over the accepted fits of one candidate.
struct CandidateTotals {
  std::uint32_t candidate = 0;
  std::uint32_t fits = 0;
  std::uint64_t kept_epochs = 0;
  double seconds = 0;
};

/// A job's user-visible progress. Fields that do not apply to its kind keep their defaults.
struct Summary {
  std::string kind;              ///< Such as training, ensemble or prediction.
  std::uint32_t round = 0;       ///< The last finished round.
  std::uint32_t rounds = 0;      ///< An ensemble lowers it when it has chosen its candidates.
  std::uint32_t best_round = 0;  ///< 0 unless the result is the best round.
  std::optional<double> validation_error{};  ///< Of the last validated round.
  std::uint64_t rows = 0;                    ///< The input rows of a batch job.
  std::uint64_t rows_done = 0;               ///< The leading rows that have an output.
  std::uint64_t misclassified = 0;           ///< Among `rows_done`.
  std::uint64_t unlabelled = 0;              ///< Among `rows_done`.
  std::uint32_t batch_rows = 0;
  std::uint64_t items = 0;  ///< The images or texts that a training job has to embed.
  std::uint64_t items_done = 0;
  std::uint64_t rows_left_out = 0;  ///< The validation rows that the result could not be scored on.
  std::optional<double> score{};    ///< The job's metric in the last validated round.
  std::vector<CandidateTotals> candidates{};
  std::optional<double> seconds_per_epoch{};  ///< Of a finished fit that has a TrainingLog.
  double progress = 0;  ///< JobProgress::fraction. The scheduler sets it, to outlast a restart.
  std::vector<std::string> warnings{};  ///< About the output kFileOutput; see encode_diagnostic().
  // These describe the output kModelOutput.
  std::optional<Digest> parameters{};
  Metrics metrics{};
  std::string quality_warning{};
  /// With times; see encode_leaderboard(). Until there is a model, an ensemble's is provisional.
  std::string leaderboard{};
};

/// The most blobs that one entry may have.
inline constexpr std::size_t kEntryBlobsMax = 64;

/// A part of the state from which a job resumes. Only its kind interprets it.
struct Entry {
  std::string document{};  ///< JSON text.
  /// Each has bytes or is a stored Payload. With bytes, its digest may be zero; the store computes
  /// it if it writes the blob.
  std::vector<Blob> blobs{};
  bool recomputable = false;  ///< If it is found corrupt, drop it instead of failing the job.
};

/// The key of the output that holds a network's weights. Ensembles key their outputs by fit, and
/// batch jobs by first row.
inline constexpr std::uint64_t kWeightsOutput = 0;
/// The key of the model file of a successful training job.
inline constexpr std::uint64_t kModelOutput = std::uint64_t{1} << 62U;
/// The key of the description of the file that a prediction job has written.
inline constexpr std::uint64_t kFileOutput = kModelOutput + 1;
/// The key of the ModelEvaluation of a complete ensemble, if a node has computed it.
inline constexpr std::uint64_t kEvaluationOutput = kModelOutput + 2;

/// What a job computes. Immutable.
struct Definition {
  std::shared_ptr<const JobSpecification> specification;
  std::vector<std::uint64_t> shard_rows;  ///< The row count of each shard; empty for a SourcePlan.

  [[nodiscard]] std::uint64_t rows() const {
    return std::accumulate(shard_rows.begin(), shard_rows.end(), std::uint64_t{0});
  }
};

/// The definition with which a job continues. Its inputs are already stored.
struct Successor {
  Definition definition;
  std::vector<std::shared_ptr<void>> pins{};  ///< Protect the inputs from garbage collection.
};

/// An atomic and idempotent change to a job's durable state.
struct Commit {
  Summary summary;                                          ///< Replaces the previous summary.
  std::map<std::uint32_t, std::optional<Entry>> entries{};  ///< Upserts; nullopt deletes.
  std::map<std::uint64_t, Blob> outputs{};  ///< Upserts, like Entry::blobs but with digests.
  std::optional<RoundReport> report{};      ///< Appended to the job's history.
  /// Replaces the job's definition, and deletes all earlier entries and outputs. The kind receives
  /// no further events; the executor creates the next one once this commit is durable.
  std::optional<Successor> successor{};
};

/// The result of a job's commits.
struct DurableState {
  Summary summary;
  std::map<std::uint32_t, Entry> entries{};    ///< Deleted once the job cannot resume.
  std::map<std::uint64_t, BlobRef> outputs{};  ///< An ended job keeps only the blobs of its result.

  void apply(const Commit& commit) {
    if (commit.successor) {
      *this = {};
    }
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
