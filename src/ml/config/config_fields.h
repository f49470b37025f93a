// The serialised fields of training configurations; see base/fields.h.
#pragma once

#include <variant>

#include <nlohmann/json.hpp>

#include "base/fields.h"
#include "ml/config/config_names.h"
#include "ml/config/hyperparameters.h"

namespace gradmill::ml {

constexpr auto enum_names(Objective /*tag*/) { return kObjectiveNames; }
constexpr auto enum_names(Activation /*tag*/) { return kActivationNames; }
constexpr auto enum_names(Precision /*tag*/) { return kPrecisionNames; }
constexpr auto enum_names(Optimizer /*tag*/) { return kOptimizerNames; }
constexpr auto enum_names(Schedule /*tag*/) { return kScheduleNames; }
constexpr auto enum_names(ServerOptimizer /*tag*/) { return kServerOptimizerNames; }
constexpr auto enum_names(Link /*tag*/) { return kLinkNames; }

inline nlohmann::json write_json(const InputLayout& layout) { return layout.text(); }
inline void read_json(const nlohmann::json& source, InputLayout& layout) {
  layout = InputLayout::from_text(source.get<std::string>());
}

void visit_fields(MaybeConst<TrainingConfig> auto& config, const auto& field) {
  field("units", config.topology.units);
  field("objective", config.objective);
  field("activation", config.activation);
  field("precision", config.precision);
  field("optimizer", config.optimizer);
  field("schedule", config.schedule);
  field("seed", config.seed);
  field("mean", config.standardization.mean);
  field("deviation", config.standardization.deviation);
  field("inputs", config.inputs);
  field("frequency_max", config.frequency_max);
  field("embedding_damping", config.embedding_damping);
  field("embeddings_kept", config.embeddings_kept);
  field("link", config.output.link);
  field("lowest", config.output.lowest);
  field("highest", config.output.highest);
  for (const Hyperparameter& parameter : hyperparameters()) {
    std::visit([&](auto member) { field(api_name(parameter.name), config.*member); },
               parameter.field);
  }
}

}  // namespace gradmill::ml
