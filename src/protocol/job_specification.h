// The job specification: everything that determines a job's result.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/blob.h"
#include "ml/ensemble/portfolio.h"
#include "ml/training/server_optimizer.h"
#include "ml/training_config.h"
#include "protocol/precedent.h"
#include "protocol/prediction.h"

namespace gradmill {

/// The settings of a batch prediction job.
struct PredictionPlan {
  ServedModel model;
  std::uint32_t batch_rows = 0;  ///< The initial rows per task, from 1 to kBatchRowsMax.
  bool labelled = false;         ///< Whether the rows have true labels. Otherwise all are 0.
  /// The passed-through columns and input errors. Only clients read them.
  std::optional<BlobRef> row_details{};
  /// If set, the nodes read stored files and write the output as this pipeline::PredictionSource
  /// says. The job's shards are then the chunks of those files.
  std::optional<BlobRef> source{};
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
  std::string split{};  ///< "group COLUMN" or "time COLUMN"; empty for a random split.
  /// From table::encode_schema(), if the job has read the table itself.
  std::optional<BlobRef> schema{};
  bool whole_images = false;  ///< Whether images were embedded with ImageFit::kWhole.
  std::string profile{};      ///< From model::TrainingProfile::text(), or empty.
  std::string fingerprint{};  ///< From model::row_fingerprint(), or empty.
  std::string group{};        ///< The column of the option `group`, or empty.
  /// If many rows repeat, the scored rows that do not, as in protocol/row_mask.h. A row's index is
  /// that of ml::HeldOut::rows.
  std::string unrepeated_rows{};
};

/// A training job that has yet to read its data. It continues with a RoundsPlan or an EnsemblePlan.
/// Its shards are the blobs that the manifest refers to.
struct SourcePlan {
  std::map<std::string, std::string> options{};  ///< For pipeline::parse_training_options().
  BlobRef manifest{};                            ///< An pipeline::Manifest.
  std::optional<BlobRef> backbone{};  ///< The model file that embeds the images or texts.
  BackboneInfo backbone_info{};
  /// Only nodes with this NodeHello::runtime run the tasks, or with this
  /// NodeHello::finetune_runtime if `trains_network` is set. The executor chooses it.
  std::string runtime{};
  /// Whether the job trains all weights of an image network, instead of a head on embeddings.
  bool trains_network = false;
  Precedent precedent{};
};

/// What the plans of a single network and of an ensemble have in common.
struct TrainingPlan {
  std::vector<BlobRef> validation{};  ///< Shards. If empty, an ensemble is cross-validated.
  /// Replaces the seeded initialisation. In an ensemble, only fine-tuning takes them.
  std::optional<BlobRef> initial_weights{};
  std::string metric{};  ///< The user's choice, or empty; see metric_name().
  TableOrigin table{};
  /// Whether the rows have sample weights, which the reported metrics then use.
  bool has_sample_weights = false;
  /// Each class's factor in the weights of the training shards, or empty. Metrics divide it out.
  std::vector<double> class_weights{};
  std::uint32_t positive_class = 1;  ///< See ml::Decision.
  bool tunes_decision = false;  ///< Whether the decision is tuned for `metric` on held-out rows.
};

/// Trains one network by averaging the updates of all shards in each round.
struct RoundsPlan : TrainingPlan {
  ml::TrainingConfig rule{};
  ml::ServerRule server{};
  std::uint32_t rounds = 0;          ///< >= 1.
  std::uint32_t validate_every = 1;  ///< The validation interval in rounds, >= 1.
  std::uint32_t early_stop = 0;      ///< The patience in rounds; 0 disables early stopping.
  bool keep_best = false;            ///< Return the best validated round. Implied by `early_stop`.

  [[nodiscard]] bool takes_best_round() const { return keep_best || early_stop > 0; }
  /// Returns whether a one-based round is validated.
  [[nodiscard]] bool validates(std::uint32_t round) const {
    return early_stop > 0 || round == rounds || round % validate_every == 0;
  }
};

/// Trains an ensemble by independent fits. If the job has several shards, each fit runs in rounds.
struct EnsemblePlan : TrainingPlan {
  ml::Portfolio portfolio{};
  /// If not empty, the fits run PyTorch, and only on nodes with this NodeHello::finetune_runtime.
  std::string runtime{};
  /// The results of ml::merge_cells(), if a candidate uses target statistics.
  std::vector<BlobRef> cell_sums{};
  /// Describes each of their crosses to users. The text is empty for a single column.
  std::vector<std::string> cross_names{};
  std::vector<std::string> derived_names{};  ///< Describes the encoder's derived columns.
  /// The weighted class shares or mean targets of all training rows, [outputs], which the model's
  /// mean predictions must match. Empty if class weights or the metric ask for something else.
  std::vector<double> target_means{};
  // The model stores these JSON objects, so that it can be retrained; see pipeline::ModelRecipe.
  std::string recipe{};  ///< The options and the crosses. Empty if the job has a backbone.
  std::vector<std::string> candidate_recipes{};  ///< One for each of the portfolio's candidates.
};

/// A job as submitted. Immutable.
struct JobSpecification {
  std::variant<RoundsPlan, EnsemblePlan, SourcePlan, PredictionPlan> plan;
  /// The input rows, in order. In a prediction job, each label is an index into the model's labels
  /// or a RowMark.
  std::vector<BlobRef> shards;

  // These return null if the job has another plan.
  [[nodiscard]] RoundsPlan* rounds() { return std::get_if<RoundsPlan>(&plan); }
  [[nodiscard]] const RoundsPlan* rounds() const { return std::get_if<RoundsPlan>(&plan); }
  [[nodiscard]] EnsemblePlan* ensemble() { return std::get_if<EnsemblePlan>(&plan); }
  [[nodiscard]] const EnsemblePlan* ensemble() const { return std::get_if<EnsemblePlan>(&plan); }
  [[nodiscard]] const SourcePlan* source() const { return std::get_if<SourcePlan>(&plan); }
  [[nodiscard]] PredictionPlan* prediction() { return std::get_if<PredictionPlan>(&plan); }
  [[nodiscard]] const PredictionPlan* prediction() const {
    return std::get_if<PredictionPlan>(&plan);
  }

  /// Returns whether the job has a TrainingPlan, which the next four methods require.
  [[nodiscard]] bool is_training() const { return rounds() != nullptr || ensemble() != nullptr; }
  [[nodiscard]] TrainingPlan& training() {
    return rounds() != nullptr ? static_cast<TrainingPlan&>(*rounds())
                               : std::get<EnsemblePlan>(plan);
  }
  [[nodiscard]] const TrainingPlan& training() const {
    return rounds() != nullptr ? static_cast<const TrainingPlan&>(*rounds())
                               : std::get<EnsemblePlan>(plan);
  }
  /// Returns the network that is trained in rounds, or an ensemble's first candidate.
  [[nodiscard]] ml::LearnerPtr learner() const;
  [[nodiscard]] ml::Objective objective() const;

  /// Returns whether the job's tasks take items, which only nodes with a runtime can process.
  [[nodiscard]] bool runs_backbone() const {
    return (prediction() != nullptr && prediction()->model.backbone) ||
           (source() != nullptr && source()->backbone && !source()->trains_network);
  }
  /// Returns the NodeHello::finetune_runtime that the job needs, or null if it runs no PyTorch.
  [[nodiscard]] const std::string* finetune_runtime() const {
    if (source() != nullptr && source()->trains_network) {
      return &source()->runtime;
    }
    return ensemble() != nullptr && !ensemble()->runtime.empty() ? &ensemble()->runtime : nullptr;
  }
  /// Returns the job's input blobs, without duplicates.
  [[nodiscard]] std::vector<BlobRef> blobs() const;
  /// Returns blobs() plus a prediction job's model file, which must outlive a deleted version.
  [[nodiscard]] std::vector<BlobRef> stored_blobs() const;
};

/// Returns the name of the metric by which a training job selects, is shown and is promoted. By
/// default, that is the log loss for an ensemble of classifiers, and otherwise the validation
/// error. Returns an empty string for other jobs.
[[nodiscard]] std::string metric_name(const JobSpecification& specification);

/// Returns the name and value of each hyperparameter that has an effect on a training job. Of
/// the learner's, it has those on which all `learners` agree; by default, the first candidate's.
[[nodiscard]] ml::HyperparameterValues hyperparameters(
    const JobSpecification& specification, std::span<const ml::LearnerPtr> learners = {});

/// Returns the SHA-256 of the canonical form (specification_codec.h) without the fields that do not
/// affect the result. It identifies a resubmission, and seeds the draws of the simulated load.
[[nodiscard]] Digest job_digest(JobSpecification specification);

/// Limits on submitted jobs.
inline constexpr std::uint32_t kRoundsMax = 1'000'000;
inline constexpr std::size_t kShardsMax = 50'000;
/// The encoder must fit in one RPC, together with the labels and shard references.
inline constexpr std::size_t kEncoderBytesMax = std::size_t{4} << 20U;
inline constexpr std::uint32_t kBatchRowsMax = 1'000'000;
/// A batch must fit in one RPC.
inline constexpr std::uint64_t kBatchBytesMax = std::uint64_t{4} << 20U;

}  // namespace gradmill
