#include "pipeline/options/training_options.h"

#include <algorithm>

#include "base/error.h"
#include "base/formats/text.h"
#include "ml/config/config_names.h"
#include "ml/config/hyperparameters.h"
#include "pipeline/options/option_value.h"
#include "pipeline/options/preset.h"

namespace gradmill::pipeline {
namespace {

Error missing_option(const std::string& option,
                     const std::string& message,
                     const Remedy& remedy = {}) {
  return invalid_input(
      Diagnostic{.code = "missing_option", .option = option, .message = message, .remedy = remedy});
}

Error conflicting_options(const std::string& option,
                          const std::string& other,
                          const std::optional<std::string>& value = {}) {
  return invalid_input(Diagnostic{.code = "conflicting_options",
                                  .option = option,
                                  .message = "conflicts with another option",
                                  .remedy = {other, value, "omit it or {}"}});
}

/// Validates `values`, and stores them over the defaults in `options`.
TrainingOptions with_values(TrainingOptions options, const OptionValues& values) {
  for (const auto& [name, text] : values) {
    const Option* const option = find_option(name);
    if (option == nullptr) {
      throw invalid_input(
          Diagnostic{.code = "unknown_option",
                     .message = formats::in_quotes(name) + " is not a training option"});
    }
    option->store(options, OptionValue(*option, text));
    if (const std::string other(option->excludes); !other.empty() && values.contains(other)) {
      throw conflicting_options(name, other);
    }
    if (option->group == kFileOptions) {
      options.reading.explicit_options.push_back(name);
    }
  }
  options.reading.ignored = options.columns.ignored;
  options.reading.format.check();
  options.values = values;
  return options;
}

bool has_option_of(const OptionValues& values, const OptionScope& scope) {
  return std::ranges::any_of(option_table(), [&](const Option& option) {
    return option.has_scope(scope) && values.contains(option.name);
  });
}

/// Returns the source of the settings that `chosen` lacks. A preset without a name is manual.
Preset preset_for(const TrainingOptions& chosen) {
  const OptionValues& values = chosen.values;
  const bool is_full_batch =
      values.contains("optimizer") && chosen.rule.optimizer == ml::Optimizer::kGd;
  if (is_full_batch && chosen.strategy == Strategy::kEnsemble) {
    throw conflicting_options("strategy", "optimizer", "gd");
  }
  const bool implies_rounds = is_full_batch || values.contains("rounds");
  const bool is_single_network = chosen.strategy == Strategy::kRounds
                                     ? is_full_batch || has_option_of(values, scope::kRounds)
                                     : chosen.strategy == Strategy::kAuto && implies_rounds;
  if (!is_single_network) {
    return {.name = "auto", .hidden = {}, .rule = default_recipe_rule(), .server = {}};
  }
  // A learning rate suits only one optimiser, so a job that sets its own gets no implicit preset.
  if (implies_rounds && !values.contains("preset") &&
      (values.contains("learning_rate") || values.contains("optimizer") ||
       values.contains("min_loss_change"))) {
    return {};
  }
  return presets()[chosen.is_thorough() ? 1 : 0];
}

/// Returns cross-entropy unless the user asks otherwise. The data may still imply regression.
ml::Objective chosen_objective(const TrainingOptions& chosen) {
  if (!chosen.columns.task) {
    return chosen.rule.objective;
  }
  const ml::Objective objective = chosen.columns.task == table::Task::kRegression
                                      ? ml::Objective::kSquaredError
                                      : ml::Objective::kCrossEntropy;
  if (chosen.values.contains("objective") && chosen.rule.objective != objective) {
    throw conflicting_options("objective", "task", chosen.values.at("task"));
  }
  return objective;
}

/// Returns those settings of `preset` that suit the optimisers and the objective in `chosen`.
TrainingOptions preset_defaults(const Preset& preset, const TrainingOptions& chosen) {
  TrainingOptions options;
  options.rounds = preset.rounds;
  options.hidden = preset.hidden;
  options.validate_every = preset.validate_every;
  options.standardize = preset.standardize;
  ml::TrainingConfig& rule = options.rule;
  rule.objective = chosen_objective(chosen);
  rule.optimizer = (chosen.values.contains("optimizer") ? chosen.rule : preset.rule).optimizer;
  rule.learning_rate = preset.rule.learning_rate;
  if (rule.optimizer != ml::Optimizer::kGd) {
    rule.schedule = preset.rule.schedule;
    rule.steps_per_round = chosen.values.contains("epochs") ? 0 : preset.rule.steps_per_round;
  }
  for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
    if (parameter.default_value && parameter.applies_to(rule.optimizer)) {
      const bool is_preset =
          parameter.applies_to(preset.rule.optimizer) && parameter.applies_to(rule.objective);
      parameter.set(rule, is_preset ? parameter.get(preset.rule) : *parameter.default_value);
    }
  }
  options.server = preset.server;
  if (chosen.values.contains("server_optimizer") &&
      chosen.server.optimizer != preset.server.optimizer) {
    for (const ml::ServerHyperparameter& parameter : ml::kServerHyperparameters) {
      options.server.*parameter.field = parameter.default_for(chosen.server.optimizer).value_or(0);
    }
  }
  return options;
}

void check_image_network_options(const TrainingOptions& chosen) {
  if (chosen.is_cnn && (chosen.fine_tune || !chosen.backbone.empty())) {
    throw conflicting_options(chosen.fine_tune ? "fine_tune" : "backbone", "architecture", "cnn");
  }
  if (chosen.shards > 0 && chosen.strategy == Strategy::kEnsemble) {
    throw conflicting_options("shards", "strategy", "ensemble");
  }
  for (const auto& [name, value] : chosen.values) {
    if (!find_option(name)->is_for_cnns) {
      throw invalid_input(Diagnostic{.code = "inapplicable_option",
                                     .option = name,
                                     .message = "does not apply to fine-tuning and CNNs; omit it"});
    }
  }
}

void adopt_recipe(ModelRecipe recipe, TrainingOptions& options) {
  for (const char* const name : {"backbone", "budget", "search"}) {
    if (options.values.contains(name)) {
      throw conflicting_options("recipe_from", name);
    }
  }
  options.columns.expected_features = recipe.features;
  options.columns.expected_others = recipe.other_columns;
  for (const auto& [column, type] : recipe.features) {
    if (type == table::ColumnType::kCategory || type == table::ColumnType::kText) {
      options.columns.types.try_emplace(column, type);  // Any values can be read as these.
    }
  }
  options.recipe = std::move(recipe);
}

/// Checks the scopes that do not depend on the data.
void check_known_scopes(const TrainingOptions& options) {
  const OptionValues& values = options.values;
  const ml::Optimizer optimizer = options.rule.optimizer;
  check_scope(values, scope::kRounds, options.strategy == Strategy::kRounds);
  check_scope(values, scope::kEnsemble, options.uses_default_recipe());
  check_scope(values, scope::kFullBatch, optimizer == ml::Optimizer::kGd);
  check_scope(values, scope::kMiniBatch, optimizer != ml::Optimizer::kGd);
  check_scope(values, scope::kMomentum, optimizer == ml::Optimizer::kMomentum);
  check_scope(values, scope::kAdam, optimizer == ml::Optimizer::kAdam);
  check_scope(
      values, scope::kServerMomentum, options.server.optimizer != ml::ServerOptimizer::kAverage);
  check_scope(values, scope::kClassification, ml::has_classes(options.rule.objective));
  check_scope(values, scope::kRegression, !ml::has_classes(options.rule.objective));
}

/// Checks that the user has supplied what `preset` cannot.
void check_complete(const TrainingOptions& options, const Preset& preset) {
  const ml::TrainingConfig& rule = options.rule;
  const bool has_length = rule.epochs > 0 || rule.steps_per_round > 0;
  for (const auto& [name, is_set] : {std::pair("rounds", options.rounds > 0),
                                     std::pair("epochs", has_length),
                                     std::pair("hidden", !options.hidden.empty()),
                                     std::pair("learning_rate", rule.learning_rate > 0)}) {
    if (preset.name.empty() && !is_set) {
      throw missing_option(name,
                           "is required for manually configured rounds",
                           {"preset", "fast", "set it, or add {} to use its defaults"});
    }
  }
  const std::string reason =
      "is required with the optimiser " + std::string(name_of(rule.optimizer));
  if (rule.optimizer == ml::Optimizer::kGd && !has_length) {
    throw missing_option("epochs", reason);
  }
  if (options.uses_preset_learning_rate && rule.optimizer != preset.rule.optimizer) {
    throw missing_option("learning_rate",
                         reason + ", because the default is tuned for " +
                             std::string(name_of(preset.rule.optimizer)));
  }
}

}  // namespace

TrainingOptions parse_training_options(OptionValues values, const Precedent& precedent) {
  std::optional<ModelRecipe> recipe;
  if (!precedent.recipe.empty()) {
    recipe = ModelRecipe::from_text(precedent.recipe);
    values = recipe->complete(std::move(values));
  }
  // Some values select the defaults, which all values then override.
  const TrainingOptions chosen = with_values({}, values);
  check_scope(values, scope::kImageNetworks, chosen.trains_image_network());
  if (chosen.trains_image_network()) {
    check_image_network_options(chosen);
  }
  const Preset preset = preset_for(chosen);
  TrainingOptions options = with_values(preset_defaults(preset, chosen), values);
  if (preset.name != "auto") {
    options.strategy = Strategy::kRounds;
  }
  if (values.contains("objective") || values.contains("classes")) {
    options.columns.task = ml::has_classes(options.rule.objective) ? table::Task::kClassification
                                                                   : table::Task::kRegression;
  }
  for (const char* const name : {"hidden", "activation", "schedule"}) {
    if (values.contains(name)) {
      options.given.emplace(name);
    }
  }
  if (!options.monotone.empty()) {
    if (options.learners.contains("mlp")) {
      throw invalid_option("monotone",
                           "networks cannot guarantee monotonicity",
                           {"learners", "trees", "omit it, or use {}"});
    }
    options.learners = {"trees"};
  }
  options.precedent = precedent;
  if (recipe) {
    adopt_recipe(*std::move(recipe), options);
  }
  options.uses_preset_learning_rate = !values.contains("learning_rate");
  check_known_scopes(options);
  check_complete(options, preset);
  return options;
}

}  // namespace gradmill::pipeline
