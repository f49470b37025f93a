#include "pipeline/plan/tree_candidates.h"

#include <algorithm>
#include <cmath>

#include "ml/crosses/cross.h"
#include "ml/learners/trees/tree_learner.h"
#include "pipeline/plan/candidates.h"

namespace gradmill::pipeline {
namespace {

using ml::InputEncoding;

/// Large vocabularies get target statistics. Any other category is an ordinal number, which is as
/// accurate as one-hot inputs and faster.
ml::InputLayout tree_layout(const TreeRecipe& recipe, const DataShape& data) {
  ml::InputLayout layout = data.inputs;
  for (ml::InputField& field : layout.fields) {
    field.edges.clear();
  }
  recode_fields(layout, InputEncoding::kBag, InputEncoding::kIgnored);
  recode_fields(layout, InputEncoding::kCode, InputEncoding::kIgnored);
  if (!recipe.is_one_hot) {
    recode_fields(layout, InputEncoding::kOneHot, InputEncoding::kDense);
  }
  recode_fields(layout,
                InputEncoding::kEmbedding,
                data.category_inputs > 0 ? InputEncoding::kIgnored : InputEncoding::kDense);
  // Trees have no other view of a large vocabulary.
  layout.cross_inputs = std::max(data.category_inputs, cross_inputs_for(recipe.statistics, data));
  return layout;
}

/// Returns the inputs of `layout` that hold the values at these positions of a compact row.
std::vector<std::uint32_t> inputs_at(std::span<const std::size_t> positions,
                                     const ml::InputLayout& layout) {
  const std::vector<ml::FieldOffsets> offsets = layout.offsets();
  std::vector<std::uint32_t> inputs;
  for (const std::size_t value : positions) {
    const ml::FieldOffsets& field =
        *std::prev(std::ranges::upper_bound(offsets, value, {}, &ml::FieldOffsets::value));
    inputs.push_back(static_cast<std::uint32_t>(field.input + value - field.value));
  }
  return inputs;
}

/// Sets the limit on rounds, and a learning rate with which that many are usually enough.
/// Rates of 0.06 and 0.12 give a blend nearly the same loss, and the higher takes half the time.
void set_rounds(ml::TreeConfig& config, std::uint32_t rounds) {
  config.rounds = rounds;
  config.learning_rate = std::min(0.3, 40.0 / rounds);
  config.patience = std::clamp(rounds / 12, 16U, 64U);
}

/// Validation decides how deep and how many the trees become; see ml::trees_in_rounds().
ml::TreeConfig sharded_trees(ml::TreeConfig config, double rounds_factor, bool is_accurate) {
  const std::uint32_t trees = ml::trees_per_round(config.problem);
  const std::uint32_t rounds =
      std::max(64U, (trees == 1 ? 1024U : 2048U) * (is_accurate ? 4 : 1) / trees);
  config.rounds = static_cast<std::uint32_t>(std::ceil(rounds * std::min(1.0, rounds_factor)));
  config.patience = std::max(2U, (is_accurate ? 128 : 64) / trees);
  // The Hessian of a softmax is bounded by twice its diagonal, which halves each step.
  config.learning_rate =
      0.15 * (is_accurate ? 0.5 : 1) * (config.problem.class_count() > 2 ? 2 : 1);
  config.depth = 10;
  config.row_fraction = 1;
  config.l2 = 10;
  config.column_fraction = 0.5;
  config.min_child_weight = 1;
  config.bins = 127;
  config.rows_max = 200'000;
  config.nodes_max = 1'500'000;
  return config;
}

}  // namespace

bool are_trees_affordable(const DataShape& data) {
  constexpr std::size_t kOverheadInColumns = 20;
  constexpr std::size_t kColumnsPerRoundMax = 1000;
  const std::size_t trees = ml::trees_per_round({data.objective, data.features, data.outputs});
  return trees * (data.columns + kOverheadInColumns) <= kColumnsPerRoundMax;
}

ml::TreeConfig make_trees(const TreeRecipe& recipe,
                          const DataShape& data,
                          const TrainingOptions& options,
                          std::uint32_t folds) {
  const ml::OutputTransform output = default_output(data, options);
  ml::TreeConfig config = {
      {data.objective, data.features, data.outputs, data.targets.is_multi_label, output.lowest},
      folds,
      options.rule.seed,
      tree_layout(recipe, data),
      output};
  const std::uint32_t trees = ml::trees_per_round(config.problem);
  // With fine bins of the time, trees would memorise episodes, and apply the last to the future.
  config.coarse_inputs = inputs_at(data.time_values, config.inputs);
  config.increasing_inputs = inputs_at(data.increasing_values, config.inputs);
  config.decreasing_inputs = inputs_at(data.decreasing_values, config.inputs);
  set_rounds(config,
             static_cast<std::uint32_t>(
                 std::ceil(std::clamp(1536 / trees, 64U, 512U) * recipe.rounds_factor)));
  // The members draw different rows, so together they learn from all.
  config.rows_max = is_large(data) ? UINT32_MAX : std::max(25'000U, 100'000 / trees);
  // In a small table, searching the bins takes more time than filling them.
  const std::uint32_t bins =
      count_fields(without_derived(data).inputs, InputEncoding::kNumber) > 20 ? 63 : 255;
  config.bins = recipe.bins > 0 ? recipe.bins : bins;
  config.depth = recipe.depth;
  config.column_fraction = recipe.column_fraction;
  config.row_fraction = recipe.row_fraction;
  config.min_child_weight = recipe.min_child_weight;
  config.l2 = recipe.l2;
  config.nodes_max = recipe.nodes_max;
  if (training_shard_count(data, options) > 1) {
    config = sharded_trees(config, recipe.rounds_factor, options.is_thorough());
  }
  return config;
}

std::vector<TreeRecipe> default_trees(const DataShape& data, const TrainingOptions& options) {
  // Given few rows, trees find the informative values of a number better than its statistics do.
  const TreeRecipe standard = {
      .bins = 0,
      .statistics = is_large(data) ? Statistics::kOfCrosses : Statistics::kOfCategories,
      .nodes_max = 250'000};
  std::vector recipes = {standard};
  // For a numeric target, the network that reads the crosses gains as much in a third of the time.
  if (compares_crosses(data) && (ml::has_classes(data.objective) || !options.learners.empty())) {
    recipes.emplace_back(standard).statistics = Statistics::kOfCrosses;
  }
  constexpr std::size_t kColumnsOfWideTable = 40;
  if (data.columns >= kColumnsOfWideTable && training_shard_count(data, options) == 1) {
    recipes.push_back(kShallowTrees);
  }
  return recipes;
}

}  // namespace gradmill::pipeline
