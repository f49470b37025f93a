#include "ml/config/config_check.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "base/error.h"
#include "ml/config/config_names.h"
#include "ml/config/hyperparameters.h"

namespace gradmill::ml {
namespace {

void check_topology(const TrainingConfig& rule) {
  require_input(
      parameter_count(rule.topology) > 0,
      fmt::format(
          "the topology is outside the limits: {} layers, {} units per layer, {} parameters",
          kLayersMax,
          kUnitsMax,
          kParametersMax));
  require_input(columns_of(rule.objective, rule.topology, row_width(rule)) <= kUnitsMax,
                fmt::format("there can be at most {} features and targets in total", kUnitsMax));
  require_input(rule.activation != Activation::kMlPy || rule.topology.layers() == 2,
                "activation ml-py requires exactly one hidden layer");
}

void check_numbers(const TrainingConfig& rule) {
  const TrainingConfig untouched;
  for (const Hyperparameter& parameter : hyperparameters()) {
    const double value = parameter.get(rule);
    const bool is_used = parameter.applies_to(rule.optimizer);
    if (value == 0 && (parameter.zero_disables || !is_used)) {
      continue;
    }
    parameter.check(value);
    // A hyperparameter with a non-zero default is present even in rules that do not use it.
    require_input(is_used || parameter.get(untouched) != 0,
                  std::string(parameter.name) + " cannot be used with optimizer " +
                      std::string(name_of(rule.optimizer)));
    require_input(value == 0 || parameter.applies_to(rule.objective),
                  std::string(parameter.name) + " cannot be used with objective " +
                      std::string(name_of(rule.objective)));
  }
  require_input((rule.epochs == 0) != (rule.steps_per_round == 0),
                "exactly one of epochs and steps-per-round must be set");
}

void check_inputs(const TrainingConfig& rule) {
  require_input(rule.inputs.empty() || rule.inputs.dense_inputs() == rule.topology.features(),
                "the input layout does not match the topology");
  require_input(rule.inputs.empty() || rule.optimizer != Optimizer::kGd,
                "an input layout cannot be used with optimizer gd");
  require_input(kAboveZero.contains(rule.frequency_max), "the highest frequency must be positive");
  require_input(rule.embedding_damping >= 0 && rule.embedding_damping <= 1e6,
                "the damping of the embeddings is out of range");
  require_input(rule.embeddings_kept == 0 || rule.precision == Precision::kFloat,
                "only embeddings in single precision can be packed");
  require_input(rule.inputs.statistics_size() + rule.inputs.cross_inputs == 0 || rule.members > 0,
                "target statistics require an ensemble");
}

void check_standardization(const Problem& problem) {
  const auto& [mean, deviation] = problem.standardization;
  const auto fits = [&](const std::vector<double>& list) {
    return list.size() ==
           (problem.standardization.empty() ? 0 : problem.row_width + problem.target_count());
  };
  require_input(fits(mean) && fits(deviation),
                "standardization requires one mean and one standard deviation per column");
  require_input(
      std::all_of(mean.begin(), mean.end(), [](double value) { return std::isfinite(value); }),
      "standardization requires finite means");
  require_input(std::all_of(deviation.begin(),
                            deviation.end(),
                            [](double value) { return kAboveZero.contains(value); }),
                "standardization requires positive standard deviations");
}

}  // namespace

void check_config(const TrainingConfig& rule) {
  check_topology(rule);
  check_numbers(rule);
  check_inputs(rule);
  require_input(rule.members == 0 || rule.epochs > 0,
                "ensemble members require epochs, not steps-per-round");
  require_input(network_count(rule) * member_spec(rule).parameter_size() <= kParametersMax,
                fmt::format("the members have more than {} parameters in total", kParametersMax));
  require_input(
      rule.optimizer != Optimizer::kGd || rule.schedule == Schedule::kConstant,
      "schedule " + std::string(name_of(rule.schedule)) + " cannot be used with optimizer gd");
  check_problem(problem_of(rule), rule.output);
}

void check_problem(const Problem& problem, const OutputTransform& output) {
  require_input(std::isfinite(output.lowest) && std::isfinite(output.highest) &&
                    output.lowest <= output.highest,
                "the bounds of the predictions must be finite and in ascending order");
  require_input(!has_classes(problem.objective) || output.link == Link::kIdentity,
                "a link function requires numeric targets");
  require_input(problem.is_multi_label == (output.link == Link::kLogit),
                "only multi-label classification uses the logit link");
  check_standardization(problem);
}

}  // namespace gradmill::ml
