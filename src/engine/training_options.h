// User-facing training options. Anything left unspecified is derived from the data.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "ml/server_optimizer.h"
#include "ml/training_rule.h"
#include "table/schema.h"

namespace gradmill::engine {

/// The trade-off between training time and accuracy, as selected by --preset.
enum class Effort { kAuto, kFast, kAccurate };
inline constexpr std::array<std::string_view, 3> kEffortNames = {"auto", "fast", "accurate"};

/// Whether a round-based job scales features to zero mean and unit variance.
enum class Standardize {
  kNo,
  kByPreset,   ///< Enabled by a preset; ignored on a warm start from an unstandardized model.
  kRequested,  ///< Enabled by the user; an error on a warm start from an unstandardized model.
};

/// The minimum number of shard results needed to finish a round after its deadline has passed.
struct Quorum {
  std::uint32_t shards = 0;  ///< Absolute number of shards, or 0 to use `share`.
  double share = 0;          ///< Fraction of all shards, in (0, 1]; the count is rounded up.
};

/// Per-class weights in the training loss.
struct ClassWeights {
  bool balanced = false;                   ///< Gives every class the same total weight.
  std::map<std::string, double> by_label;  ///< Positive weights; unlisted labels have weight 1.

  [[nodiscard]] bool empty() const { return !balanced && by_label.empty(); }
};

/// Returns the data-independent part of the default recipe: Adam with a cosine schedule.
[[nodiscard]] inline ml::TrainingRule default_recipe_rule() {
  return {.optimizer = ml::Optimizer::kAdam, .batch_size = 1, .schedule = ml::Schedule::kCosine};
}

/// The options from which make_training_job() builds a job.
struct TrainingOptions {
  table::SchemaOptions columns;
  std::optional<std::uint32_t> classes;  ///< If set, labels are integers in [0, classes).
  /// Number of trailing columns used as regression targets, or 0 to let `columns` select the label.
  std::uint32_t target_count = 0;
  ClassWeights class_weights;
  std::string metric;     ///< Metric for model selection; empty selects the default.
  std::string init_from;  ///< Model file for a warm start; empty for random initial weights.

  std::uint64_t feature_bytes_max = UINT64_MAX;  ///< Limit on the size of the encoded features.
  Effort effort = Effort::kAuto;
  /// Single-core time budget that sizes the hyperparameter search, or 0 to use `rule.search`.
  std::chrono::milliseconds budget{0};
  std::vector<std::uint32_t> hidden;  ///< Width of each hidden layer.
  /// Hyperparameters. The default recipe may override numeric values not listed in `given`.
  ml::TrainingRule rule;
  /// Keys of the hyperparameters that the user set explicitly, including "hidden" and "activation".
  std::set<std::string, std::less<>> given;

  /// Number of training rounds. 0 selects the default recipe, which needs none of the fields below.
  std::uint32_t rounds = 0;
  std::uint32_t validate_every = 1;  ///< Validation interval, in rounds.
  std::uint32_t early_stop = 0;      ///< Early-stopping patience, in rounds; 0 disables it.
  std::optional<Quorum> quorum;      ///< If unset, every round waits for all shards.
  std::chrono::milliseconds round_deadline{0};
  ml::ServerRule server;
  Standardize standardize = Standardize::kNo;
  /// Whether the learning rate is a preset's, to be scaled for the shard count and the objective.
  bool uses_preset_learning_rate = false;

  [[nodiscard]] bool uses_default_recipe() const { return rounds == 0; }
  /// Returns whether each input file becomes one shard with its row order preserved, as it does for
  /// full-batch gradient descent.
  [[nodiscard]] bool shards_by_file() const {
    return !uses_default_recipe() && rule.optimizer == ml::Optimizer::kGd;
  }
};

}  // namespace gradmill::engine
