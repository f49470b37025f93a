// The order in which the presets try candidates. `auto` trains the first few, and `accurate`,
// `best` and a budget go on through a fixed portfolio (Salinas and Erickson 2023) into a random
// search (Bergstra and Bengio 2012). bench/NOTES.md has the experiments behind the order.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "pipeline/plan/recipe.h"

namespace gradmill::pipeline {

/// The target statistics that a candidate reads. Each level includes those before it.
enum class Statistics { kNone, kOfCategories, kOfSingleColumns, kOfCrosses };

/// Returns the ml::InputLayout::cross_inputs of a candidate.
[[nodiscard]] std::uint32_t cross_inputs_for(Statistics statistics, const DataShape& data);

/// Describes a network independently of the table. See ml::TrainingConfig for the fields of the
/// same names.
struct NetworkRecipe {
  std::vector<std::uint32_t> hidden = {128, 128};
  /// The length of training on 1,000 rows, in batches of 64. It grows like the root of the rows.
  double steps = 1000;
  double epochs = 0;       ///< If positive, replaces `steps`.
  double rate_factor = 2;  ///< On the standard learning rate.
  double dropout = 0.05;
  double weight_decay = 0.01;
  double input_l1 = 0.08;
  double input_scale_rate = 0.05;
  double relevance_power = 0;
  double label_smoothing = 0;
  double output_init_scale = 0.1;
  bool has_bins = false;     ///< Numbers have piecewise-linear bins instead of periodic embeddings.
  double frequency_max = 3;  ///< If 0, numbers have no periodic embeddings.
  std::uint32_t periodic_width = 3;
  Statistics statistics = Statistics::kOfSingleColumns;
  bool embeds_categories = false;  ///< Even if their statistics can stand for them.
  bool embeds_codes = false;  ///< Numeric codes, but not days, are also embedded like categories.
  /// For a skewed target, these let validation choose between the losses.
  enum { kUsualLoss, kSquaredError, kOtherDeviance } loss = kUsualLoss;
};

/// Describes boosted trees independently of the table. See ml::TreeConfig.
struct TreeRecipe {
  std::uint32_t depth = 6;
  double rounds_factor = 1;  ///< On the standard rounds. More rounds have a lower learning rate.
  double column_fraction = 0.5;
  double row_fraction = 0.8;
  double min_child_weight = 0.3;
  double l2 = 1;
  std::uint32_t bins = 63;
  Statistics statistics = Statistics::kOfCategories;
  bool is_one_hot = false;  ///< Otherwise a category with few values is an ordinal number.
};

/// These suit a table in which many columns each add a little.
inline constexpr TreeRecipe kShallowTrees = {.depth = 4,
                                             .column_fraction = 0.25,
                                             .statistics = Statistics::kOfSingleColumns,
                                             .is_one_hot = true};

using CandidateRecipe = std::variant<NetworkRecipe, TreeRecipe>;

/// Returns the only network of the fast preset.
[[nodiscard]] NetworkRecipe fast_network(const DataShape& data);

/// Returns the networks that the default preset compares on a table.
[[nodiscard]] std::vector<NetworkRecipe> default_networks(const DataShape& data);

/// Returns the network of a job that compares none, because of its options or because it trains a
/// head. It is large enough for hard problems, since it has no chance to grow.
[[nodiscard]] NetworkRecipe single_network(const DataShape& data);

/// Returns a network with one hidden layer, for text.
[[nodiscard]] NetworkRecipe text_network(const DataShape& data, Effort effort);

/// Returns the further candidate with this zero-based number. It depends only on the kind of task.
[[nodiscard]] CandidateRecipe further_candidate(const DataShape& data, std::uint32_t number);

/// Returns the number of further candidates that the options ask for.
[[nodiscard]] std::uint32_t further_candidate_count(const DataShape& data,
                                                    const TrainingOptions& options);

}  // namespace gradmill::pipeline
