// The last stage of a training job, which both executors run: from its outputs to a model file.
#pragma once

#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "base/blob_loader.h"
#include "job/durable.h"
#include "ml/metrics/scores.h"
#include "model/evaluation/trained_members.h"
#include "model/formats/model_file.h"

namespace gradmill::job {

/// What a training job has committed.
struct TrainingOutputs {
  /// `reports` need not have tasks. `id` is empty for training in process.
  TrainingOutputs(std::string id,
                  const Definition& definition,
                  const DurableState& state,
                  std::span<const RoundReport> reports);

  std::string job;
  std::shared_ptr<const JobSpecification> specification;
  std::uint64_t rows;            ///< The training rows.
  std::uint32_t round;           ///< The round or fit that completed the model; 0 if there is none.
  std::vector<BlobRef> results;  ///< See evaluation::trained_members().
  std::map<std::uint32_t, double> errors;   ///< The validation errors by round.
  std::optional<BlobRef> evaluated;         ///< The output kEvaluationOutput.
  std::vector<CandidateTotals> candidates;  ///< A network that is trained in rounds has no fits.

  /// Returns false if no round has finished.
  [[nodiscard]] bool has_model() const;
  /// Returns the validation error of `round`, if it was validated.
  [[nodiscard]] std::optional<double> validation_error() const;
};

/// A model and its evaluation on the job's held-out rows.
struct AssembledModel {
  formats::ModelFile file;
  Metrics metrics{};
  ml::Scores::Confusions confusions{};
  std::string quality_warning{};  ///< See evaluation::quality_warning().
  std::string leaderboard{};      ///< Like the file's, but with times; see encode_leaderboard().
};

/// Selects and evaluates the model, unless a node has, and describes it. `stop` causes
/// Error(kCancelled). Throws Error(kNotFound) unless has_model(). Errors of `load` propagate.
[[nodiscard]] AssembledModel assemble_model(const TrainingOutputs& outputs,
                                            const BlobLoader& load,
                                            const std::stop_token& stop = {});

/// Like assemble_model(), but does not evaluate the model, so it is quick.
[[nodiscard]] formats::ModelFile unevaluated_model(const TrainingOutputs& outputs,
                                                   const BlobLoader& load);

/// Returns the commit that makes `file`, the serialised `model`, the job's output kModelOutput.
[[nodiscard]] Commit model_commit(Summary summary, const AssembledModel& model, const Blob& file);

}  // namespace gradmill::job
