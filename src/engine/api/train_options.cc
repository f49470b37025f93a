// Validates the public training options and translates them for the planner.
#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "engine/api/api_access.h"
#include "ml/hyperparameters.h"
#include "protocol/rule_names.h"

namespace gradmill::engine {
namespace {

/// Returns the index of `value` in `names`.
std::size_t parse_choice(std::string_view option,
                         const std::string& value,
                         std::span<const std::string_view> names) {
  const auto found = std::ranges::find(names, value);
  if (found == names.end()) {
    throw invalid_input(fmt::format("unknown {} {}; choose one of {}",
                                    option,
                                    formats::in_quotes(value),
                                    fmt::join(names, ", ")));
  }
  return static_cast<std::size_t>(found - names.begin());
}

table::SchemaOptions translate_columns(const TrainOptions& options) {
  table::SchemaOptions columns;
  columns.label = options.label;
  columns.ignored = options.ignore;
  columns.weight = options.weight;
  columns.group = options.group;
  columns.time = options.time;
  for (const std::string& name : options.categorical) {
    columns.types[name] = table::ColumnType::kCategory;
  }
  for (const std::string& name : options.numeric) {
    columns.types[name] = table::ColumnType::kNumber;
  }
  for (const std::string& name : options.text) {
    columns.types[name] = table::ColumnType::kText;
  }
  if (!options.task.empty()) {
    columns.task = static_cast<table::Task>(parse_choice("task", options.task, table::kTaskNames));
  }
  return columns;
}

ClassWeights translate_class_weights(const TrainOptions& options) {
  if (options.balanced && !options.class_weights.empty()) {
    throw invalid_input("balanced and class_weights cannot be combined; set only one");
  }
  for (const auto& [label, weight] : options.class_weights) {
    if (!kAboveZero.contains(weight)) {
      throw invalid_input(
          fmt::format("the weight of class {} must be positive", formats::in_quotes(label)));
    }
  }
  return {options.balanced, options.class_weights};
}

void translate_network(const TrainOptions& options, TrainingOptions& to) {
  const auto is_invalid = [](std::uint32_t units) { return units == 0 || units > ml::kUnitsMax; };
  if (options.hidden.size() >= ml::kLayersMax || std::ranges::any_of(options.hidden, is_invalid)) {
    throw invalid_input(fmt::format(
        "hidden must have at most {} layers of 1 to {} units", ml::kLayersMax - 1, ml::kUnitsMax));
  }
  if (!options.hidden.empty()) {
    to.hidden = options.hidden;
    to.given.emplace("hidden");
  }
  if (!options.activation.empty()) {
    to.rule.activation = static_cast<ml::Activation>(
        parse_choice("activation", options.activation, kActivationNames));
    to.given.emplace("activation");
  }
}

void translate_hyperparameters(const TrainOptions& options, TrainingOptions& to) {
  std::vector<const ml::Hyperparameter*> parameters;
  std::vector<std::string> names;
  for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
    // The default recipe decides by itself whether to train in rounds.
    if (parameter.applies_to(to.rule.optimizer) && parameter.name != "steps-per-round") {
      parameters.push_back(&parameter);
      std::ranges::replace(names.emplace_back(ml::option_name(parameter.name).substr(2)), '-', '_');
    }
  }
  const std::vector<std::string_view> choices(names.begin(), names.end());
  for (const auto& [name, value] : options.hyperparameters) {
    const ml::Hyperparameter& parameter =
        *parameters[parse_choice("hyperparameter", name, choices)];
    if (!parameter.range.contains(value)) {
      throw invalid_input(fmt::format("{} must be {}", name, parameter.range.description()));
    }
    parameter.set(to.rule, value);
    to.given.emplace(parameter.name);
  }
}

void append_sample_weights(const TrainOptions& options, table::Table& data, TrainingOptions& to) {
  if (!options.weight.empty() || options.label.empty() || options.label == "last") {
    throw invalid_input("sample_weights requires an explicit label and no weight column");
  }
  if (options.sample_weights.size() != data.rows()) {
    throw invalid_input(fmt::format(
        "there are {} sample weights for {} rows", options.sample_weights.size(), data.rows()));
  }
  table::Column& column = data.columns.emplace_back();
  column.name = "(sample weight)";
  for (const double weight : options.sample_weights) {
    column.cells.push_back(numeric_cell(weight));
  }
  to.columns.weight = column.name;
  to.has_appended_weights = true;
}

SourceTable take_rows(Dataset data, std::string_view role) {
  if (data.rows() == 0) {
    throw invalid_input(fmt::format("the {} data has no rows", role));
  }
  return std::move(ApiAccess::contents(data));
}

TrainingOptions translate_options(const TrainOptions& options) {
  TrainingOptions translated;
  translated.columns = translate_columns(options);
  translated.class_weights = translate_class_weights(options);
  translated.metric = options.metric;
  translated.effort = static_cast<Effort>(parse_choice("preset", options.preset, kEffortNames));
  translated.rule = default_recipe_rule();
  translated.rule.seed = options.seed;
  translate_network(options, translated);
  translate_hyperparameters(options, translated);
  return translated;
}

TrainingJob plan_from_input(Dataset data,
                            const TrainOptions& options,
                            const BackboneOpener& open_backbone) {
  if (!options.validation_images.empty()) {
    throw invalid_input("validation_images applies only to images; use validation");
  }
  TrainingOptions translated = translate_options(options);
  DataSet tables;
  SourceTable training = take_rows(std::move(data), "training");
  tables.training = std::move(training.table);
  tables.files.training = std::move(training.files);
  if (!options.sample_weights.empty()) {
    append_sample_weights(options, tables.training, translated);
  }
  if (options.validation) {
    SourceTable validation = take_rows(*options.validation, "validation");
    tables.validation = std::move(validation.table);
    tables.files.validation = std::move(validation.files);
  }
  if (options.backbone.empty()) {
    return make_training_job(std::move(tables), std::move(translated));
  }
  return make_text_training_job(
      std::move(tables), std::move(translated), open_backbone(options.backbone));
}

TrainingJob plan_from_input(std::span<const InputItem> images,
                            const TrainOptions& options,
                            const BackboneOpener& open_backbone) {
  TrainingOptions translated = translate_options(options);
  if (!options.label.empty() || !options.ignore.empty() || !translated.columns.types.empty() ||
      !options.weight.empty() || !options.sample_weights.empty() || options.validation ||
      !options.group.empty() || !options.time.empty() || options.task == "regression") {
    throw invalid_input(
        "column options, sample weights, a validation table and regression do not apply to images");
  }
  const ItemSet training = borrow_items(images);
  const ItemSet validation = borrow_items(options.validation_images);
  const std::string source = options.backbone.empty() ? default_image_backbone() : options.backbone;
  return make_image_training_job(
      training, validation, std::move(translated), open_backbone(source));
}

}  // namespace

TrainingJob plan_training(TrainingInput input,
                          const TrainOptions& options,
                          const BackboneOpener& open_backbone) {
  return std::visit(
      [&](auto data) { return plan_from_input(std::move(data), options, open_backbone); },
      std::move(input));
}

}  // namespace gradmill::engine
