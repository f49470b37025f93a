#include "pipeline/plan/tree_candidates.h"

#include <algorithm>

#include "pipeline/plan/candidates.h"

namespace gradmill::pipeline {
namespace {

using ml::InputEncoding;

/// Large vocabularies get target statistics. Any other category is an ordinal number, which is as
/// accurate as one-hot inputs and faster.
ml::InputLayout tree_layout(const DataShape& data, bool uses_codes) {
  ml::InputLayout layout = data.inputs;
  for (ml::InputField& field : layout.fields) {
    field.edges.clear();
  }
  recode_fields(layout, InputEncoding::kBag, InputEncoding::kIgnored);
  recode_fields(layout, InputEncoding::kOneHot, InputEncoding::kDense);
  layout.statistics = statistics_per_field(data);
  recode_fields(layout,
                InputEncoding::kEmbedding,
                layout.statistics > 0 ? InputEncoding::kStatistics : InputEncoding::kDense);
  if (!uses_codes || layout.statistics == 0) {
    recode_fields(layout, InputEncoding::kCode, InputEncoding::kIgnored);
  }
  return layout;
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
      tree_layout(data, /*uses_codes=*/is_large(data)),
      output};
  const std::uint32_t trees = ml::trees_per_round(config.problem);
  set_rounds(config, std::clamp(1536 / trees, 64U, is_large(data) ? 192U : 512U));
  config.rows_max = std::max(25'000U, 100'000 / trees);
  // In a small table, searching the bins takes more time than filling them.
  config.bins = count_fields(config.inputs, InputEncoding::kNumber) > 20 ? 63 : 255;
  return config;
}

/// Suits noisy labels, codes and unordered categories.
ml::TreeConfig shallow_trees(const DataShape& data, ml::TreeConfig config) {
  constexpr std::uint32_t kOneHotMax = 8;
  config.inputs = tree_layout(data, /*uses_codes=*/true);
  for (std::size_t n = 0; n < data.inputs.fields.size(); ++n) {
    if (const ml::InputField& field = data.inputs.fields[n];
        field.encoding == InputEncoding::kOneHot) {
      config.inputs.fields[n].encoding =
          field.vocabulary > kOneHotMax ? InputEncoding::kStatistics : InputEncoding::kOneHot;
    }
  }
  set_rounds(config, config.rounds / 2);
  config.depth = 4;
  config.column_fraction = 0.25;
  config.bins = 63;
  return config;
}

}  // namespace

bool are_trees_affordable(const DataShape& data) {
  constexpr std::size_t kOverheadInColumns = 20;
  constexpr std::size_t kColumnsPerRoundMax = 1000;
  const std::size_t trees = ml::trees_per_round({data.objective, data.features, data.outputs});
  return trees * (data.columns + kOverheadInColumns) <= kColumnsPerRoundMax;
}

std::vector<ml::TreeConfig> tree_candidates(const DataShape& data,
                                            const TrainingOptions& options,
                                            std::uint32_t folds) {
  ml::TreeConfig config = standard_trees(data, options, folds);
  // With many classes, trees are slow and rarely useful.
  if (options.effort != Effort::kAccurate || statistics_per_field(data) == 0) {
    return {config};
  }
  set_rounds(config, 2 * config.rounds);
  config.rows_max *= 4;
  return {config, shallow_trees(data, config)};
}

}  // namespace gradmill::pipeline
