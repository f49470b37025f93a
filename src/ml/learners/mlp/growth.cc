#include "ml/learners/mlp/growth.h"

#include <algorithm>
#include <cmath>
#include <utility>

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

}  // namespace

double fit_work(const TrainingConfig& rule, std::uint64_t rows) {
  constexpr double kFlopPerEmbeddingValue = 6;
  double tokens = 0;
  for (const InputField& field : rule.inputs.fields) {
    tokens += field.encoding == InputEncoding::kBag         ? field.width / 2.0
              : field.encoding == InputEncoding::kEmbedding ? 1
                                                            : 0;
  }
  constexpr double kFlopPerPeriodicField = 2500;
  const double periodic =
      rule.inputs.periodic_fields() *
      (kFlopPerPeriodicField + 2.0 * rule.inputs.periodic_width * rule.topology.units[1]);
  const double per_row = pass_flop(rule.topology) + periodic +
                         kFlopPerEmbeddingValue * tokens * rule.topology.units[1];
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

}  // namespace gradmill::ml
