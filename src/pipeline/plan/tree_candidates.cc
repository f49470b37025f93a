#include "pipeline/plan/tree_candidates.h"

#include <algorithm>

#include "ml/crosses/cross.h"
#include "pipeline/plan/candidates.h"

namespace gradmill::pipeline {
namespace {

using ml::InputEncoding;

/// Large vocabularies get target statistics. Any other category is an ordinal number, which is as
/// accurate as one-hot inputs and faster.
ml::InputLayout tree_layout(const DataShape& data) {
  ml::InputLayout layout = data.inputs;
  for (ml::InputField& field : layout.fields) {
    field.edges.clear();
  }
  recode_fields(layout, InputEncoding::kBag, InputEncoding::kIgnored);
  recode_fields(layout, InputEncoding::kCode, InputEncoding::kIgnored);
  recode_fields(layout, InputEncoding::kOneHot, InputEncoding::kDense);
  recode_fields(layout,
                InputEncoding::kEmbedding,
                data.category_inputs > 0 ? InputEncoding::kIgnored : InputEncoding::kDense);
  // Given few rows, trees find the informative values of a number better than its statistics do.
  layout.cross_inputs = is_large(data) ? data.cross_inputs : data.category_inputs;
  return layout;
}

/// Returns the inputs of `layout` that tell the time. With fine bins, trees would memorise
/// episodes, and then apply the last of them to the future.
std::vector<std::uint32_t> time_inputs(const DataShape& data, const ml::InputLayout& layout) {
  const std::vector<ml::FieldOffsets> offsets = layout.offsets();
  std::vector<std::uint32_t> inputs;
  for (const std::size_t value : data.time_values) {
    const ml::FieldOffsets& field =
        *std::prev(std::ranges::upper_bound(offsets, value, {}, &ml::FieldOffsets::value));
    inputs.push_back(static_cast<std::uint32_t>(field.input + value - field.value));
  }
  return inputs;
}

/// Sets the limit on rounds, and a learning rate with which that many are usually enough.
void set_rounds(ml::TreeConfig& config, std::uint32_t rounds) {
  config.rounds = rounds;
  config.learning_rate = std::min(0.3, 40.0 / rounds);
  config.patience = std::clamp(rounds / 12, 16U, 64U);
}

ml::TreeConfig standard_trees(const DataShape& data,
                              const TrainingOptions& options,
                              std::uint32_t folds) {
  const ml::OutputTransform output = default_output(data, options);
  ml::TreeConfig config = {
      {data.objective, data.features, data.outputs, data.targets.is_multi_label, output.lowest},
      folds,
      options.rule.seed,
      tree_layout(data),
      output};
  const std::uint32_t trees = ml::trees_per_round(config.problem);
  config.coarse_inputs = time_inputs(data, config.inputs);
  set_rounds(config, std::clamp(1536 / trees, 64U, 512U));
  // The members draw different rows, so together they learn from all.
  config.rows_max = is_large(data) ? UINT32_MAX : std::max(25'000U, 100'000 / trees);
  // In a small table, searching the bins takes more time than filling them.
  config.bins = count_fields(config.inputs, InputEncoding::kNumber) > 20 ? 63 : 255;
  return config;
}

/// Validation decides how deep and how many the trees become; see ml::trees_in_rounds().
ml::TreeConfig sharded_trees(ml::TreeConfig config, bool is_accurate) {
  const std::uint32_t trees = ml::trees_per_round(config.problem);
  config.rounds = std::max(64U, (trees == 1 ? 1024U : 2048U) * (is_accurate ? 4 : 1) / trees);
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
  ml::TreeConfig config = standard_trees(data, options, folds);
  for (std::size_t n = 0; n < data.inputs.fields.size() && recipe.is_one_hot; ++n) {
    if (data.inputs.fields[n].encoding == InputEncoding::kOneHot) {
      config.inputs.fields[n].encoding = InputEncoding::kOneHot;
    }
  }
  // Trees have no other view of a large vocabulary.
  config.inputs.cross_inputs =
      std::max(data.category_inputs, cross_inputs_for(recipe.statistics, data));
  config.coarse_inputs = time_inputs(data, config.inputs);
  set_rounds(config, static_cast<std::uint32_t>(config.rounds * recipe.rounds_factor));
  config.depth = recipe.depth;
  config.column_fraction = recipe.column_fraction;
  config.row_fraction = recipe.row_fraction;
  config.min_child_weight = recipe.min_child_weight;
  config.l2 = recipe.l2;
  config.bins = recipe.bins;
  config.nodes_max /= 2;  // Leaves room in the model for many candidates.
  return config;
}

std::vector<ml::TreeConfig> tree_candidates(const DataShape& data,
                                            const TrainingOptions& options,
                                            std::uint32_t folds) {
  const bool is_accurate = options.is_thorough();
  std::vector configs = {standard_trees(data, options, folds)};
  if (ml::TreeConfig& config = configs.front(); training_shard_count(data, options) > 1) {
    config = sharded_trees(config, is_accurate);
  }
  if (compares_crosses(data)) {
    configs.emplace_back(ml::TreeConfig(configs.front())).inputs.cross_inputs = data.cross_inputs;
  }
  constexpr std::size_t kColumnsOfWideTable = 40;
  if (data.columns >= kColumnsOfWideTable && training_shard_count(data, options) == 1) {
    configs.push_back(make_trees(kShallowTrees, data, options, folds));
  }
  return configs;
}

}  // namespace gradmill::pipeline
