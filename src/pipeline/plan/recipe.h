// The default recipe: the hyperparameters used unless the user overrides them. They depend only on
// the data, never on timing or on the number of nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "pipeline/options/training_options.h"
#include "pipeline/plan/candidate_recipe.h"
#include "protocol/job_specification.h"
#include "table/encode/encoder.h"

namespace gradmill::pipeline {

/// The properties of numeric targets that decide which link functions are tried.
struct TargetProfile {
  bool is_multi_label = false;
  bool is_non_negative = false;
  bool is_skewed = false;  ///< Every target is non-negative and has a long right tail.
  double largest = 0;
  double smallest = 0;
  bool has_zero = false;
  /// Every target has a long right tail and few negative values. Above its floor (zero, or its
  /// lowest positive values), the 95th percentile is over 100 times the 5th.
  bool spans_magnitudes = false;
  bool has_mass_at_floor = false;  ///< Over 5% of some target's values are at or below its floor.
};

/// The dimensions of the encoded training data, and the training objective.
struct DataShape {
  std::size_t rows = 0;
  std::uint32_t features = 0;  ///< The number of values in an encoded row.
  std::uint32_t outputs = 0;
  ml::Objective objective = ml::Objective::kCrossEntropy;
  TargetProfile targets{};
  std::uint32_t folds_max = ml::kMembersMax;  ///< Each fold needs at least one group.
  std::size_t columns = 0;                    ///< The number of feature columns.
  ml::InputLayout inputs{};                   ///< Empty unless the rows are compact.
  std::vector<std::size_t> day_fields{};  ///< The fields of `inputs` that identify a date's day.
  std::size_t derived_fields = 0;         ///< The last fields of `inputs` hold derived columns.
  // A candidate takes the first of the cross inputs; see ml::InputLayout::cross_inputs.
  std::uint32_t category_inputs = 0;  ///< Those of the columns with many categories.
  std::uint32_t single_inputs = 0;    ///< Also those of the numbers and dates that are codes.
  std::uint32_t cross_inputs = 0;     ///< Also those of the crosses of several columns.
  /// The positions in a row of the time that orders the rows, and of its time of year.
  std::vector<std::size_t> time_values{};
  // The positions in a row of the numbers with which the outputs must not fall, and must not rise.
  // The output of a classifier is the logit of its second class.
  std::vector<std::size_t> increasing_values{};
  std::vector<std::size_t> decreasing_values{};

  /// Sets `columns`, `inputs`, `day_fields` and `time_values`. `time` names a column, or is empty.
  void set_columns(const table::Encoder& encoder, const std::string& time = "");
};

/// Chooses how to encode a table. The default recipe uses compact rows, except for a head.
[[nodiscard]] table::EncoderOptions encoder_options(const table::Schema& schema,
                                                    const TrainingOptions& options,
                                                    bool is_head);

/// Throws Error(kInvalidInput) for an option that would have no effect on this data and plan.
void check_data_scopes(const DataShape& data,
                       const TrainingOptions& options,
                       bool has_validation_data);

/// Copies the hyperparameters that the user set to `rule`.
void apply_overrides(const TrainingOptions& options, ml::TrainingConfig& rule);

/// Returns EnsembleRecipe::shards. Whole fits need no communication, and a small table has
/// enough of them to fill a machine. The few long fits of a large table run in rounds.
[[nodiscard]] std::size_t training_shard_count(const DataShape& data,
                                               const TrainingOptions& options);

/// Throws Error(kInvalidInput) if a network has too many features or parameters.
void check_network_size(const ml::TrainingConfig& rule);

/// Returns the link and the range of an ensemble's outputs, unless a candidate tries another link.
[[nodiscard]] ml::OutputTransform default_output(const DataShape& data,
                                                 const TrainingOptions& options);

struct EnsembleRecipe {
  ml::Portfolio portfolio;                     ///< Without a goal and standardization.
  std::vector<ml::TrainingConfig> networks{};  ///< Those that suit the data, even if unused.
  std::size_t shards = 1;  ///< The training shards. If there are several, each fit runs in rounds.
  std::vector<Candidate> candidates{};  ///< Describes each of the portfolio's candidates.
};

/// Chooses the candidates of an ensemble, and how they are compared. Hyperparameters that the user
/// set override the automatic choices.
[[nodiscard]] EnsembleRecipe ensemble_recipe(const DataShape& data, const TrainingOptions& options);

}  // namespace gradmill::pipeline
