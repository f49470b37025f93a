// The job specification: everything that determines a job's result.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/blob.h"
#include "ml/ensemble/portfolio.h"
#include "ml/training/server_optimizer.h"
#include "ml/training_config.h"
#include "protocol/prediction.h"

namespace gradmill {

/// The settings of a batch prediction job.
struct PredictionPlan {
  ServedModel model;
  std::uint32_t batch_rows = 0;  ///< The initial rows per task, from 1 to kBatchRowsMax.
  bool labelled = false;         ///< Whether the rows have true labels. Otherwise all are 0.
  /// The passed-through columns and input errors. Only clients read them.
  std::optional<BlobRef> row_details{};
};

/// Describes the table behind the shards. It is stored in the model and does not affect weights.
struct TableOrigin {
  std::string encoder;  ///< From table::Encoder::text(); empty for raw numeric features.
  std::vector<std::string> labels;  ///< Class names; if empty, the indices are the names.
  Digest validation_rows;         ///< Identifies the rows regardless of encoding; zero if unknown.
  bool outliers_removed = false;  ///< Whether outliers were removed from the validation rows.
  /// The model file whose embeddings follow the encoded features of each row.
  std::optional<BlobRef> backbone{};
  std::vector<std::string> text_columns{};  ///< In feature order; empty for images.
  std::vector<std::string> warnings{};      ///< About the data; see encode_diagnostic().
  bool suspects_leak = false;               ///< Whether a feature seems to reveal the label.
  std::string split{};        ///< "group COLUMN" or "time COLUMN"; empty for a random split.
  std::string fingerprint{};  ///< From table::fingerprint(); not part of the job's digest.
};

/// The settings of a training job. Each round of an ensemble adds the result of one fit
/// (ml/ensemble/portfolio.h). It has ml::fit_count_max() rounds, of which it may need fewer, and as
/// many shards, which are all the same blob.
struct TrainingPlan {
  ml::TrainingConfig rule;
  ml::ServerRule server;
  std::uint32_t rounds = 0;          ///< >= 1.
  std::uint32_t validate_every = 1;  ///< The validation interval in rounds, >= 1.
  std::uint32_t early_stop = 0;      ///< The patience in rounds; 0 disables early stopping.
  /// After `round_deadline`, a round ends as soon as `quorum` shards have finished. Such a round is
  /// not reproducible. If both are 0, every round waits for all shards.
  std::uint32_t quorum = 0;
  std::chrono::milliseconds round_deadline{0};
  std::vector<BlobRef> validation;         ///< Shards. If empty, an ensemble is cross-validated.
  std::optional<BlobRef> initial_weights;  ///< Replaces the seeded initialisation.
  bool keep_best = false;  ///< Return the best validated round. Implied by `early_stop`.
  std::string metric{};    ///< Selects the best round (ml/metrics/metric.h); by default the error.
  TableOrigin table{};
  ml::Portfolio portfolio{};
  /// Whether the job's weights are fit records (ml/ensemble/fit_record.h). Every new ensemble must
  /// set it. Stored ensembles of earlier releases have plain parameters, and can be read but not
  /// resumed.
  bool records_fits = false;

  [[nodiscard]] bool is_ensemble() const { return rule.members > 0; }
  [[nodiscard]] bool takes_best_round() const { return keep_best || early_stop > 0; }
};

/// The fit of one network (ml/network/task.h). The job's only shard is NetworkTask::data.
struct NetworkPlan {
  BlobRef fit;  ///< NetworkTask::fit.
};

/// A job as submitted. Immutable.
struct JobSpecification {
  std::variant<TrainingPlan, PredictionPlan, NetworkPlan> plan;
  /// The input rows, in order. In a prediction job, each label is an index into the model's labels
  /// or a RowMark.
  std::vector<BlobRef> shards;

  [[nodiscard]] bool is_training() const { return std::holds_alternative<TrainingPlan>(plan); }
  /// Returns the training plan. The job must be a training job.
  [[nodiscard]] TrainingPlan& training() { return std::get<TrainingPlan>(plan); }
  [[nodiscard]] const TrainingPlan& training() const { return std::get<TrainingPlan>(plan); }
  /// Returns the prediction plan, or null for other jobs.
  [[nodiscard]] PredictionPlan* prediction() { return std::get_if<PredictionPlan>(&plan); }
  [[nodiscard]] const PredictionPlan* prediction() const {
    return std::get_if<PredictionPlan>(&plan);
  }
  /// Returns the network plan, or null for other jobs.
  [[nodiscard]] const NetworkPlan* network() const { return std::get_if<NetworkPlan>(&plan); }
  [[nodiscard]] bool is_ensemble() const { return is_training() && training().is_ensemble(); }
  /// Returns whether the job's shards hold items, which only nodes with a runtime can process.
  [[nodiscard]] bool runs_backbone() const {
    return prediction() != nullptr && prediction()->model.backbone.has_value();
  }
  /// Returns the job's input blobs, without duplicates.
  [[nodiscard]] std::vector<BlobRef> blobs() const;
  /// Returns blobs() plus a prediction job's model file, which must outlive a deleted version.
  [[nodiscard]] std::vector<BlobRef> stored_blobs() const;
};

/// Returns the name and value of each hyperparameter that has an effect under these settings.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> hyperparameters(
    const TrainingPlan& plan);

/// Returns the SHA-256 of the specification's canonical text. It seeds every random draw, and
/// excludes ids, paths and nodes so that a resubmitted job gives the same result.
[[nodiscard]] Digest job_digest(const JobSpecification& specification);

/// Returns whether a one-based round is validated: every `validate_every`-th and the last one,
/// every round with early stopping, and every round of an ensemble after its search trials.
[[nodiscard]] bool is_validated(const TrainingPlan& plan, std::uint32_t round);

/// Limits on submitted jobs.
inline constexpr std::uint32_t kRoundsMax = 1'000'000;
inline constexpr std::size_t kShardsMax = 50'000;
/// The encoder must fit in one RPC, together with the labels and shard references.
inline constexpr std::size_t kEncoderBytesMax = std::size_t{4} << 20U;
inline constexpr std::uint32_t kBatchRowsMax = 1'000'000;
/// A batch must fit in one RPC.
inline constexpr std::uint64_t kBatchBytesMax = std::uint64_t{4} << 20U;
inline constexpr std::chrono::milliseconds kRoundDeadlineMin{1};
inline constexpr std::chrono::milliseconds kRoundDeadlineMax = std::chrono::hours(7 * 24);

}  // namespace gradmill
