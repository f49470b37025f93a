// Models in the registry: versions with their lineage, and aliases with their history.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/blob.h"
#include "ml/inference/member.h"
#include "ml/metrics/metric.h"
#include "protocol/file_name.h"
#include "protocol/prediction.h"
#include "protocol/run_info.h"

namespace gradmill::coordinator {

/// The validation error of one round.
struct RoundError {
  std::uint32_t round = 0;  ///< From 1.
  double error = 0;

  friend bool operator==(const RoundError&, const RoundError&) = default;
};

/// One cell of a confusion matrix.
struct ConfusionCount {
  std::uint32_t label = 0;      ///< The actual class.
  std::uint32_t predicted = 0;  ///< The predicted class.
  std::uint64_t rows = 0;       ///< >= 1.

  friend bool operator==(const ConfusionCount&, const ConfusionCount&) = default;
};

/// A confusion matrix over the validation rows that the model has a prediction for.
struct Confusion {
  std::uint32_t classes = 0;
  std::vector<ConfusionCount> counts;  ///< The nonzero cells, in row-major order.

  friend bool operator==(const Confusion&, const Confusion&) = default;
};

/// Where a version comes from. For an import, the values come from the file's metadata.
struct ModelLineage {
  std::string job;     ///< Empty: imported.
  Digest job_digest;   ///< Zero if imported.
  Digest data_digest;  ///< SHA-256 over the training shards' digests, in order; zero: unknown.
  /// The name and value of each hyperparameter; see hyperparameters().
  std::vector<std::pair<std::string, std::string>> rule;
  std::uint64_t seed = 0;
  std::uint32_t round = 0;         ///< The round of the weights, from 1; 0 if unknown.
  std::vector<RoundError> errors;  ///< Of the validated rounds, ascending.
  // Measured after `round` on the job's validation data.
  std::optional<double> validation_error;
  std::optional<Confusion> confusion;
  Metrics metrics{};
  std::string metric{};           ///< The selection metric; see TrainingPlan.
  Digest validation_rows{};       ///< Identifies the validation rows and how they were split.
  std::string warning{};          ///< A quality warning that prevents automatic promotion, if any.
  std::vector<FileRef> inputs{};  ///< See SubmitOptions.
  // As in TableOrigin.
  std::vector<std::string> warnings{};
  bool suspects_leak = false;
  std::string split{};
  std::vector<std::string> crosses{};
  std::vector<std::string> derived_columns{};
  std::string leaderboard{};  ///< See encode_leaderboard(). An import has no times.
  std::string data{};         ///< See RunInfo.
  std::uint64_t rows = 0;     ///< The training rows; 0 if unknown.
  RunOptionValues options{};  ///< See RunInfo. An import has those of its recipe.

  friend bool operator==(const ModelLineage&, const ModelLineage&) = default;
};

/// One version of a named model. Immutable.
struct ModelVersion {
  std::string model;
  std::uint32_t version = 0;  ///< From 1.
  BlobRef file;               ///< The model file (safetensors), which describes itself.
  Digest parameters;          ///< Of the members' tensors or, without members, of the file.
  ml::Objective objective = ml::Objective::kCrossEntropy;
  // As in ml::Problem; 0 without members.
  std::uint32_t row_width = 0;
  std::uint32_t outputs = 0;
  bool standardized = false;        ///< The file has a mean and a standard deviation per column.
  std::vector<std::string> labels;  ///< The class names by index; empty for regression.
  ModelLineage lineage;
  std::int64_t created_ms = 0;             ///< Unix time.
  std::vector<ml::MemberGroup> members{};  ///< Empty for a pretrained model without a head.
  bool has_encoder = false;                ///< Whether the file includes a feature encoder.
  std::optional<BackboneInfo> backbone{};
  bool has_scales = false;           ///< See PredictionLayout.
  std::uint32_t positive_class = 1;  ///< See ml::Decision.
  std::string created_by{};          ///< The user who trained or imported it. Not in the file.

  friend bool operator==(const ModelVersion&, const ModelVersion&) = default;
};

/// Returns the inputs and outputs of a version as nodes serve it.
[[nodiscard]] ServedModel served_model_of(const ModelVersion& version);

/// Why an alias moved.
enum class AliasChange {
  kRegistered,  ///< The first version without a quality warning became the champion.
  kPromoted,    ///< It passed the promotion rule, or at least has the same target.
  kForced,      ///< A user promoted it without that check.
  kRolledBack,  ///< To where it pointed before.
  kDeleted,     ///< No alias: version `from` is gone.
};

/// The displayed and stored name of each AliasChange.
inline constexpr std::array<std::string_view, 5> kAliasChangeNames = {
    "registered", "promoted", "forced", "rolled_back", "deleted"};

/// One entry of the history of a model's aliases.
struct AliasMove {
  std::int64_t time_ms = 0;  ///< Unix time.
  std::string alias;
  // Versions; 0: none.
  std::uint32_t from = 0;
  std::uint32_t to = 0;
  AliasChange change = AliasChange::kRegistered;

  [[nodiscard]] std::string_view change_name() const {
    return kAliasChangeNames[static_cast<std::size_t>(change)];
  }
  friend bool operator==(const AliasMove&, const AliasMove&) = default;
};

/// The number of recent entries that a model's history keeps.
inline constexpr std::size_t kHistoryMax = 1000;

/// The existing versions that an alias has pointed to: a rollback stack with the current one last.
using AliasStations = std::vector<std::uint32_t>;

/// A model's aliases changed.
struct ModelAliases {
  std::string model;
  std::uint32_t last_version = 0;  ///< The highest number ever assigned.
  std::vector<AliasMove> history;  ///< The last kHistoryMax changes, oldest first.
  std::map<std::string, AliasStations> stations{};
};

struct ModelRemoved {
  std::string model;
  std::uint32_t version = 0;  ///< 0 removes the whole model.
};

}  // namespace gradmill::coordinator
