// User-facing training options. Anything left unspecified is derived from the data.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "gradmill/options.h"
#include "ml/training/server_optimizer.h"
#include "ml/training_config.h"
#include "pipeline/options/model_recipe.h"
#include "protocol/precedent.h"
#include "table/profile/schema.h"
#include "table/read_options.h"

namespace gradmill::pipeline {

/// The trade-off between training time and accuracy, as selected by --preset.
enum class Effort { kAuto, kFast, kAccurate, kBest };
inline constexpr std::array<std::string_view, 4> kEffortNames = {
    "auto", "fast", "accurate", "best"};

/// How the work is divided: into whole fits, or each fit into rounds that average the updates of
/// shards. kAuto chooses whole fits unless the table is too large.
enum class Strategy { kAuto, kEnsemble, kRounds };
inline constexpr std::array<std::string_view, 3> kStrategyNames = {"auto", "ensemble", "rounds"};

/// Per-class weights in the training loss.
struct ClassWeights {
  bool balanced = false;  ///< Gives every class the same total weight.
  /// A positive loss weight per class label. Unlisted labels have weight 1.
  std::map<std::string, double> by_label;

  [[nodiscard]] bool empty() const { return !balanced && by_label.empty(); }
};

/// Returns the default training settings that do not depend on the data: Adam with a cosine
/// learning rate schedule. Ensembles on tables replace the schedule with one cycle.
[[nodiscard]] inline ml::TrainingConfig default_recipe_rule() {
  return {.optimizer = ml::Optimizer::kAdam, .batch_size = 1, .schedule = ml::Schedule::kCosine};
}

/// The options from which create_training_job() builds a job.
struct TrainingOptions {
  OptionValues values;      ///< What parse_training_options() received.
  Precedent precedent;      ///< Likewise.
  std::string recipe_from;  ///< The user's name for the model whose recipe is repeated.
  /// The recipe of `precedent`, whose options are among the `values`.
  std::optional<ModelRecipe> recipe;
  table::ReadOptions reading;
  table::SchemaOptions columns;
  /// The number of classes, if declared by the user. Labels are then integers in [0, classes).
  std::optional<std::uint32_t> classes;
  ClassWeights class_weights;
  std::string positive_class;  ///< A label; empty selects the rarer of two classes.
  std::string metric;          ///< Metric for model selection; empty selects the default.
  std::string backbone;        ///< The user's name for the pretrained model; images have a default.

  bool fine_tune = false;
  bool is_cnn = false;
  // If these are 0 or empty, the network or the number of images decides.
  std::uint32_t image_size = 0;
  std::string augmentation;
  std::uint32_t shards = 0;

  std::uint64_t feature_bytes_max = UINT64_MAX;  ///< Limit on the size of the encoded features.
  std::stop_token stop{};  ///< Makes planning throw Error(kCancelled) between its steps.
  Effort effort = Effort::kAuto;
  Strategy strategy = Strategy::kAuto;
  /// The learners that the user named. If empty, they follow from the data and the other options.
  std::set<std::string> learners;
  /// The columns with which a prediction must not fall (1) or must not rise (-1).
  std::map<std::string, int> monotone;
  double max_latency = 0;   ///< In seconds, or 0; see ml::Portfolio::latency_max.
  std::uint64_t slots = 1;  ///< The tasks that the job can run at once. Only `budget` uses it.
  /// The number of candidates beyond those of the default preset. If unset, the preset decides.
  std::optional<std::uint32_t> search;
  /// If positive, `search` is chosen so that training takes at most about this long.
  std::chrono::milliseconds budget{0};
  std::vector<std::uint32_t> hidden;  ///< Width of each hidden layer.
  /// The training hyperparameters. Numeric values that the user did not set explicitly may be
  /// replaced with defaults chosen from the data.
  ml::TrainingConfig rule;
  /// Keys of the hyperparameters that the user set explicitly, including "hidden", "activation" and
  /// "schedule".
  std::set<std::string, std::less<>> given;

  /// The number of rounds of a single network. If 0, the default recipe applies.
  std::uint32_t rounds = 0;
  std::uint32_t validate_every = 1;  ///< Validation interval, in rounds.
  std::uint32_t early_stop = 0;      ///< Early-stopping patience, in rounds; 0 disables it.
  ml::ServerRule server;
  bool standardize = false;  ///< Whether features are scaled to zero mean and unit variance.
  /// Whether the learning rate comes from a preset rather than the user, and must therefore be
  /// scaled for the shard count and the objective.
  bool uses_preset_learning_rate = false;

  [[nodiscard]] bool uses_default_recipe() const { return rounds == 0; }
  /// Returns whether the preset is `accurate` or `best`.
  [[nodiscard]] bool is_thorough() const { return effort >= Effort::kAccurate; }
  /// Returns whether the job trains all weights of a convolutional network.
  [[nodiscard]] bool trains_image_network() const { return fine_tune || is_cnn; }

  /// Returns whether each input file becomes one shard with its row order preserved, as it does for
  /// full-batch gradient descent.
  [[nodiscard]] bool shards_by_file() const {
    return !uses_default_recipe() && rule.optimizer == ml::Optimizer::kGd;
  }
};

/// Validates `values` against the option table, and completes them from the recipe of
/// `precedent`, the strategy and the preset. A pure function. Throws Error(kInvalidInput) for an
/// option that is unknown, invalid, missing or, as far as is known without the data, inapplicable.
[[nodiscard]] TrainingOptions parse_training_options(OptionValues values,
                                                     const Precedent& precedent = {});

}  // namespace gradmill::pipeline
