#include "ml/learners/mlp/search.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "ml/numerics/random_draws.h"

namespace gradmill::ml {
namespace {

void resize_network(TrainingConfig& rule,
                    std::uint32_t depth,
                    std::uint32_t width,
                    double epoch_factor) {
  Topology topology = {{rule.topology.features(), rule.topology.outputs()}};
  topology.units.insert(topology.units.begin() + 1, depth, width);
  rule.topology = std::move(topology);
  rule.epochs =
      static_cast<std::uint32_t>(std::clamp<double>(rule.epochs * epoch_factor, 1, kEpochsMax));
}

void vary_inputs(SplitMix64& random, TrainingConfig& rule) {
  rule.inputs.clip = draw_one_of(random, {3.0F, 6.0F, 10.0F});
  rule.embedding_rate = draw_log_uniform(random, 0.03, 0.3);
  rule.category_dropout = draw_one_of(random, {0.0, 0.1, 0.3});
  if (random.below(4) == 0) {
    for (InputField& field : rule.inputs.fields) {
      field.edges.clear();
    }
    rule.topology.units.front() = rule.inputs.dense_inputs();
  }
  if (rule.optimizer == Optimizer::kAdam) {
    rule.input_scale_rate = draw_one_of(random, {0.0, 0.03, 0.1});
    rule.input_l1 = draw_one_of(random, {0.0, 0.05, 0.2});
  }
}

/// Draws a size by rejection sampling, and keeps the present size if no draw is affordable.
TrainingConfig with_varied_size(SplitMix64& random,
                                const TrainingConfig& rule,
                                double row_work_max) {
  constexpr int kDraws = 16;
  const std::uint64_t size_max =
      std::max<std::uint64_t>(member_spec(rule).parameter_size(), 1'000'000);
  for (int draw = 0; draw < kDraws; ++draw) {
    const std::uint32_t depth = draw_one_of(random, {1U, 2U, 3U});
    const std::uint32_t width = draw_one_of(random, {64U, 128U, 256U, 512U});
    TrainingConfig resized = rule;
    resize_network(resized, depth, width, draw_log_uniform(random, 0.25, 4));
    if (fit_work(resized, 1) <= row_work_max && member_spec(resized).parameter_size() <= size_max) {
      return resized;
    }
  }
  return rule;
}

}  // namespace

double fit_work(const TrainingConfig& rule, std::uint64_t rows) {
  constexpr double kFlopPerEmbeddingValue = 6;
  double tokens = 0;
  for (const InputField& field : rule.inputs.fields) {
    tokens += field.encoding == InputEncoding::kBag         ? field.width / 2.0
              : field.encoding == InputEncoding::kEmbedding ? 1
                                                            : 0;
  }
  const double per_row =
      pass_flop(rule.topology) + kFlopPerEmbeddingValue * tokens * rule.topology.units[1];
  const double trained_share = rule.members > 0 ? 1 - 1.0 / rule.members : 1;
  return per_row * trained_share * static_cast<double>(rows) * rule.epochs;
}

TrainingConfig grown_config(TrainingConfig rule) {
  resize_network(rule, 2, 256, 2);
  if (has_classes(rule.objective) && rule.dropout > 0) {
    rule.dropout = std::max(rule.dropout, 0.15);
  }
  return rule;
}

TrainingConfig widened_config(TrainingConfig rule) {
  std::vector<std::uint32_t>& units = rule.topology.units;
  if (units.size() > 2) {
    // Ties go to later layers, because the inputs and embeddings make the first the most costly.
    *std::min_element(units.rbegin() + 1, units.rend() - 1) *= 2;
  }
  rule.epochs = std::min(kEpochsMax, rule.epochs + (rule.epochs + 1) / 2);
  return rule;
}

TrainingConfig varied_config(TrainingConfig rule,
                             std::span<const TrainingConfig* const> listed,
                             std::uint32_t number) {
  SplitMix64 random(SplitMix64(number).next());
  // Only the listed links are known to suit the targets.
  rule.output = listed[random.below(static_cast<std::uint32_t>(listed.size()))]->output;
  rule.learning_rate *= draw_log_uniform(random, 0.4, 2.5);
  rule.dropout = draw_one_of(random, {0.0, 0.05, 0.15, 0.3});
  rule.weight_decay = draw_one_of(random, {0.01, 0.1, 1.0});
  if (!rule.inputs.empty()) {
    vary_inputs(random, rule);
  }
  double least_work = HUGE_VAL;
  double most_work = 0;
  for (const TrainingConfig* const network : listed) {
    least_work = std::min(least_work, fit_work(*network, 1));
    most_work = std::max(most_work, fit_work(*network, 1));
  }
  return with_varied_size(random, rule, std::max(4 * least_work, most_work));
}

}  // namespace gradmill::ml
