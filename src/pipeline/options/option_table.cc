#include "pipeline/options/option_table.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/duration_text.h"
#include "base/error.h"
#include "base/number_text.h"
#include "ml/config/config_names.h"
#include "ml/config/hyperparameters.h"
#include "ml/ensemble/portfolio.h"
#include "ml/learners/cnn/cnn_config.h"
#include "ml/metrics/metric.h"
#include "model/formats/shard_blob.h"
#include "pipeline/options/option_value.h"
#include "protocol/job_specification.h"

namespace gradmill::pipeline {
namespace option_rows {
namespace {

using Target = TrainingOptions&;
using Value = const OptionValue&;

constexpr std::array<std::string_view, 2> kHeaderChoices = {"yes", "no"};
constexpr std::array<std::string_view, 2> kBadRowChoices = {"error", "skip"};
constexpr std::array<std::string_view, 1> kClassWeightKeywords = {"balanced"};
constexpr std::array<std::string_view, 2> kArchitectureChoices = {"auto", "cnn"};
constexpr auto kMetricChoices = [] {
  std::array<std::string_view, kMetrics.size()> names;
  std::ranges::transform(kMetrics, names.begin(), &Metric::name);
  return names;
}();

constexpr NumberRange integer_range(double minimum, double maximum) {
  return {.least = minimum, .most = maximum, .whole = true};
}

char separator_of(Value value) {
  const std::string& text = value.text();
  if (text == "tab" || text == "\\t" || text == "space") {
    return text == "space" ? ' ' : '\t';
  }
  if (text.size() != 1) {
    value.reject("a single ASCII character, such as ','");
  }
  return text.front();
}

void store_column_types(Target to, Value value) {
  for (const auto& [column, type] : value.mapping()) {
    if (type != "category" && type != "number" && type != "text") {
      value.reject("COLUMN=category, COLUMN=number or COLUMN=text");
    }
    to.columns.types[column] = named<table::ColumnType>(type, table::kColumnTypeNames);
  }
}

void store_learners(Target to, Value value) {
  const std::vector<std::string> names = value.texts();
  to.learners = {names.begin(), names.end()};
  if (names.empty() ||
      to.learners.size() != to.learners.count("mlp") + to.learners.count("trees")) {
    value.reject("'mlp', 'trees' or 'mlp,trees'");
  }
}

void store_monotone(Target to, Value value) {
  for (const auto& [column, direction] : value.mapping()) {
    if (direction != "increasing" && direction != "decreasing") {
      value.reject("COLUMN=increasing or COLUMN=decreasing");
    }
    to.monotone[column] = direction == "increasing" ? 1 : -1;
  }
}

void store_class_weights(Target to, Value value) {
  to.class_weights.balanced = value.text() == kClassWeightKeywords.front();
  if (to.class_weights.balanced) {
    return;
  }
  for (const auto& [label, text] : value.mapping()) {
    const std::optional<double> weight = kAboveZero.parse(text);
    if (!weight) {
      value.reject("'balanced' or LABEL=WEIGHT with a positive weight");
    }
    to.class_weights.by_label[label] = *weight;
  }
}

/// Completes `row` with what the learner declares about its hyperparameter `key`.
Option hyperparameter_row(std::string_view key, Option row = {}) {
  const ml::Hyperparameter& parameter = *ml::find_hyperparameter(key);
  row.name = ml::api_name(key);
  row.type = parameter.range.whole ? OptionType::kInteger : OptionType::kNumber;
  row.range = parameter.range;
  row.help = parameter.help;
  if (parameter.default_value) {
    row.default_text = "automatic; manual: " + number_text(*parameter.default_value);
  }
  if (!parameter.applies_to(ml::Optimizer::kAdam)) {
    row.scopes.push_back(parameter.applies_to(ml::Optimizer::kGd) ? &scope::kFullBatch
                                                                  : &scope::kMomentum);
  } else if (!parameter.applies_to(ml::Optimizer::kGd) && !row.has_scope(scope::kAdam) &&
             !row.has_scope(scope::kEnsemble)) {
    row.scopes.push_back(&scope::kMiniBatch);
  }
  if (parameter.objective) {
    row.scopes.push_back(ml::has_classes(*parameter.objective) ? &scope::kClassification
                                                               : &scope::kRegression);
  }
  row.store = [&parameter](Target to, Value value) {
    parameter.set(to.rule, value.number());
    to.given.emplace(parameter.name);
  };
  return row;
}

std::vector<Option> column_rows() {
  return {
      {.name = "label",
       .placeholder = "COLUMN",
       .help = "column to predict: a name, a number, 'first', 'last' or a list",
       .default_text = "inferred",
       .is_common = true,
       .scopes = {&scope::kTables},
       .aliases = {"target"},
       .store = [](Target to, Value value) { to.columns.label = value.text(); }},
      {.name = "ignore",
       .type = OptionType::kTextList,
       .help = "columns to exclude",
       .is_common = true,
       .scopes = {&scope::kTables},
       .store = [](Target to, Value value) { to.columns.ignored = value.texts(); }},
      {.name = "as",
       .type = OptionType::kMapping,
       .help = "override column types: NAME=category,NAME=number,NAME=text",
       .is_common = true,
       .scopes = {&scope::kTables},
       .store = store_column_types},
      {.name = "task",
       .type = OptionType::kChoice,
       .choices = table::kTaskNames,
       .help = "learning task",
       .default_text = "inferred",
       .is_common = true,
       .is_for_cnns = true,
       .store = [](Target to, Value value) { to.columns.task = value.choice<table::Task>(); }},
      {.name = "group",
       .placeholder = "COLUMN",
       .help = "keep rows with the same value, such as a patient ID, in one validation fold",
       .is_common = true,
       .scopes = {&scope::kTables},
       .excludes = "time",
       .store = [](Target to, Value value) { to.columns.group = value.text(); }},
      {.name = "time",
       .placeholder = "COLUMN",
       .help = "validate on the latest rows by this date or number",
       .is_common = true,
       .scopes = {&scope::kTables, &scope::kSplit},
       .store = [](Target to, Value value) { to.columns.time = value.text(); }},
      {.name = "sample_weight",
       .placeholder = "COLUMN",
       .help = "column that holds the weight of each row",
       .scopes = {&scope::kTables, &scope::kMiniBatch},
       .store = [](Target to, Value value) { to.columns.weight = value.text(); }},
  };
}

std::vector<Option> file_format_rows() {
  return {
      {.name = "delimiter",
       .placeholder = "CHAR",
       .help = "field delimiter: a character, 'tab' or 'space'",
       .scopes = {&scope::kTables, &scope::kFiles},
       .store = [](Target to, Value value) { to.reading.format.delimiter = separator_of(value); }},
      {.name = "decimal",
       .placeholder = "CHAR",
       .help = "decimal separator of numbers such as 1.234: '.' or ','",
       .scopes = {&scope::kTables},
       .store = [](Target to, Value value) { to.reading.format.decimal = separator_of(value); }},
      {.name = "header",
       .type = OptionType::kChoice,
       .choices = kHeaderChoices,
       .help = "whether the first row names the columns",
       .scopes = {&scope::kTables, &scope::kFiles},
       .store = [](Target to, Value value) { to.reading.format.has_header = value.choice() == 0; }},
      {.name = "encoding",
       .help = "character encoding, such as cp1252 or shift_jis",
       .default_text = "UTF-8",
       .scopes = {&scope::kTables, &scope::kFiles},
       .store = [](Target to, Value value) { to.reading.format.encoding = value.text(); }},
      {.name = "na_values",
       .type = OptionType::kTextList,
       .help = "missing-value markers that replace NA, NULL, ? etc.; may be empty",
       .scopes = {&scope::kTables},
       .store = [](Target to, Value value) { to.reading.format.na_values = value.texts(); }},
      {.name = "date_format",
       .placeholder = "FORMAT",
       .help = "strptime format of dates, such as %d/%m/%Y",
       .scopes = {&scope::kTables},
       .store =
           [](Target to, Value value) {
             to.columns.date_format = to.reading.format.date_format = value.text();
           }},
      {.name = "sheet",
       .help = "worksheet to read from an .xlsx workbook",
       .scopes = {&scope::kTables, &scope::kFiles},
       .store = [](Target to, Value value) { to.reading.sheet = value.text(); }},
      {.name = "on_bad_rows",
       .type = OptionType::kChoice,
       .choices = kBadRowChoices,
       .help = "for rows with the wrong number of fields",
       .default_text = "error",
       .scopes = {&scope::kTables, &scope::kFiles},
       .store = [](Target to,
                   Value value) { to.reading.on_bad_rows = value.choice<table::OnBadRows>(); }},
  };
}

std::vector<Option> recipe_rows() {
  return {
      {.name = "preset",
       .type = OptionType::kChoice,
       .choices = kEffortNames,
       .help = "trade-off between time and accuracy",
       .default_text = "auto",
       .is_common = true,
       .is_for_cnns = true,
       .store = [](Target to, Value value) { to.effort = value.choice<Effort>(); }},
      {.name = "strategy",
       .type = OptionType::kChoice,
       .choices = kStrategyNames,
       .help = "how the work is divided",
       .default_text = "auto",
       .is_common = true,
       .is_for_cnns = true,
       .store = [](Target to, Value value) { to.strategy = value.choice<Strategy>(); }},
      {.name = "learners",
       .type = OptionType::kTextList,
       .help = "what an ensemble compares: mlp, trees (gradient boosting) or both",
       .default_text = "mlp,trees",
       .store = store_learners},
      {.name = "metric",
       .type = OptionType::kChoice,
       .choices = kMetricChoices,
       .help = "metric to optimise (default: log_loss or rmse)",
       .is_common = true,
       .is_for_cnns = true,
       .store = [](Target to, Value value) { to.metric = kMetricChoices.at(value.choice()); }},
      {.name = "positive_class",
       .placeholder = "LABEL",
       .help = "the class that f1, average_precision and thresholds refer to (default: 1, true or "
               "yes; otherwise that of the replaced model, or the rarer of two)",
       .is_for_cnns = true,
       .scopes = {&scope::kSingleLabel, &scope::kClassification},
       .store = [](Target to, Value value) { to.positive_class = value.text(); }},
      {.name = "class_weight",
       .type = OptionType::kMapping,
       .choices = kClassWeightKeywords,
       .help = "class weights: 'balanced', or e.g. yes=5,no=1",
       .is_common = true,
       .is_for_cnns = true,
       .scopes = {&scope::kSingleLabel, &scope::kClassification, &scope::kMiniBatch},
       .store = store_class_weights},
  };
}

std::vector<Option> candidate_rows() {
  return {
      {.name = "budget",
       .type = OptionType::kDuration,
       .range = {1, kMillisecondsMax},
       .help = "try as many candidates as all slots can train in this time, e.g. 10min",
       .is_common = true,
       .scopes = {&scope::kEnsemble},
       .excludes = "search",
       .store =
           [](Target to, Value value) {
             to.budget = std::chrono::round<std::chrono::milliseconds>(value.duration());
           }},
      {.name = "search",
       .type = OptionType::kInteger,
       .range = {.least = 0, .most = ml::kFurtherCandidatesMax, .whole = true},
       .help = "number of further candidates, after those of the preset auto or fast",
       .default_text = "from the preset",
       .scopes = {&scope::kEnsemble},
       .store = [](Target to,
                   Value value) { to.search = static_cast<std::uint32_t>(value.number()); }},
      {.name = "recipe_from",
       .placeholder = "MODEL",
       .help = "retrain the columns, options and chosen candidates of this model, without "
               "searching again",
       .scopes = {&scope::kTables, &scope::kEnsemble},
       .store = [](Target to, Value value) { to.recipe_from = value.text(); }},
      {.name = "max_latency",
       .type = OptionType::kDuration,
       .range = {0.001, kMillisecondsMax},
       .help = "train a model that predicts one row in this time, e.g. 20us",
       .scopes = {&scope::kTables, &scope::kEnsemble},
       .excludes = "backbone",
       .store = [](Target to, Value value) { to.max_latency = value.duration().count() / 1000; }},
      {.name = "monotone",
       .type = OptionType::kMapping,
       .placeholder = "COLUMN=DIRECTION",
       .help = "numeric columns with which the prediction may only rise or fall, e.g. "
               "area=increasing,age=decreasing; trains only trees",
       .scopes = {&scope::kTables, &scope::kEnsemble},
       .excludes = "backbone",
       .store = store_monotone},
      hyperparameter_row("members", {.scopes = {&scope::kEnsemble}}),
      hyperparameter_row("epochs", {.is_common = true, .is_for_cnns = true}),
      hyperparameter_row("eta", {.is_common = true, .is_for_cnns = true, .aliases = {"lr"}}),
      hyperparameter_row("batch-size", {.is_common = true, .is_for_cnns = true}),
      {.name = "seed",
       .type = OptionType::kInteger,
       .range = integer_range(0, UINT32_MAX),
       .help = "random seed for weight initialisation and shuffling",
       .default_text = "1",
       .is_for_cnns = true,
       .store = [](Target to, Value value) { to.rule.seed = value.integer(); }},
  };
}

std::vector<Option> model_rows() {
  return {
      {.name = "backbone",
       .placeholder = "MODEL",
       .help = "pretrained model for images or text, frozen or fine-tuned: a name such as "
               "resnet18, a path or hf:OWNER/NAME",
       .default_text = "DINOv2-small for images",
       .is_common = true,
       .is_for_cnns = true,
       .store = [](Target to, Value value) { to.backbone = value.text(); }},
      {.name = "hidden",
       .type = OptionType::kIntegerList,
       .range = integer_range(1, ml::kUnitsMax),
       .help = "hidden layer sizes, e.g. 24 or 256,128",
       .is_common = true,
       .store = [](Target to, Value value) { to.hidden = value.integers(ml::kLayersMax - 1); }},
      {.name = "activation",
       .type = OptionType::kChoice,
       .choices = kActivationNames,
       .help = "activation function",
       .default_text = "relu",
       .store = [](Target to,
                   Value value) { to.rule.activation = value.choice<ml::Activation>(); }},
      {.name = "precision",
       .type = OptionType::kChoice,
       .choices = kPrecisionNames,
       .help = "floating-point type",
       .default_text = "float",
       .store = [](Target to, Value value) { to.rule.precision = value.choice<ml::Precision>(); }},
      {.name = "objective",
       .type = OptionType::kChoice,
       .choices = kObjectiveNames,
       .help = "loss function",
       .default_text = "inferred",
       .store = [](Target to, Value value) { to.rule.objective = value.choice<ml::Objective>(); }},
      {.name = "targets",
       .type = OptionType::kInteger,
       .range = integer_range(1, ml::kUnitsMax),
       .help = "number of trailing columns to predict",
       .scopes = {&scope::kTables, &scope::kRegression},
       .excludes = "label",
       .store = [](Target to, Value value) { to.columns.trailing_targets = value.integer(); }},
      {.name = "classes",
       .type = OptionType::kInteger,
       .range = integer_range(1, formats::kClassesMax),
       .help = "number of classes, whose labels must count from 0",
       .scopes = {&scope::kClassification},
       .store = [](Target to, Value value) { to.classes = value.integer(); }},
  };
}

std::vector<Option> image_rows() {
  return {
      {.name = "fine_tune",
       .type = OptionType::kFlag,
       .help = "train all weights of the backbone: resnet18 (the default), resnet50, mobilenet or "
               "efficientnet",
       .is_common = true,
       .is_for_cnns = true,
       .scopes = {&scope::kImages},
       .store = [](Target to, Value value) { to.fine_tune = value.flag(); }},
      {.name = "architecture",
       .type = OptionType::kChoice,
       .choices = kArchitectureChoices,
       .help = "whether to use the backbone, or to train a small CNN from scratch",
       .default_text = "auto",
       .is_for_cnns = true,
       .scopes = {&scope::kImages},
       .store = [](Target to, Value value) { to.is_cnn = value.choice() == 1; }},
      {.name = "image_size",
       .type = OptionType::kInteger,
       .range = integer_range(ml::kImageSizeMin, ml::kImageSizeMax),
       .help = "width and height to which images are resized",
       .default_text = "the backbone's; cnn: 32, or that of IDX files",
       .is_for_cnns = true,
       .scopes = {&scope::kImageNetworks},
       .store = [](Target to, Value value) { to.image_size = value.integer(); }},
      {.name = "augmentation",
       .type = OptionType::kChoice,
       .choices = ml::kAugmentationNames,
       .help = "random changes of the training images",
       .default_text = "crop-flip; cnn: none",
       .is_for_cnns = true,
       .scopes = {&scope::kImageNetworks},
       .store = [](Target to,
                   Value value) { to.augmentation = ml::kAugmentationNames.at(value.choice()); }},
      {.name = "shards",
       .type = OptionType::kInteger,
       .range = integer_range(2, 64),
       .help = "parts of the images that train at once; implies the strategy rounds",
       .default_text = "2 to 8 by the number of images",
       .is_for_cnns = true,
       .scopes = {&scope::kImageNetworks},
       .store = [](Target to, Value value) { to.shards = value.integer(); }},
  };
}

std::vector<Option> round_rows() {
  return {
      {.name = "rounds",
       .type = OptionType::kInteger,
       .range = integer_range(1, kRoundsMax),
       .help = "rounds of shard averaging; implies the strategy rounds",
       .scopes = {&scope::kRounds},
       .store = [](Target to, Value value) { to.rounds = value.integer(); }},
      hyperparameter_row("steps-per-round", {.scopes = {&scope::kRounds}, .excludes = "epochs"}),
      {.name = "standardize",
       .type = OptionType::kFlag,
       .help = "scale features to zero mean and unit variance",
       .scopes = {&scope::kRounds},
       .store = [](Target to, Value value) { to.standardize = value.flag(); }},
      {.name = "server_optimizer",
       .type = OptionType::kChoice,
       .choices = kServerOptimizerNames,
       .help = "applies each round's averaged update",
       .default_text = "momentum; manual: average",
       .scopes = {&scope::kRounds},
       .store = [](Target to,
                   Value value) { to.server.optimizer = value.choice<ml::ServerOptimizer>(); }},
      {.name = "server_learning_rate",
       .type = OptionType::kNumber,
       .range = kAboveZero,
       .help = "learning rate of the server optimiser",
       .default_text = "automatic; manual: 1",
       .scopes = {&scope::kRounds},
       .store = [](Target to, Value value) { to.server.learning_rate = value.number(); }},
      {.name = "server_momentum",
       .type = OptionType::kNumber,
       .range = kFraction,
       .help = "momentum coefficient of the server optimiser",
       .default_text = "automatic; manual: 0.9",
       .scopes = {&scope::kRounds, &scope::kServerMomentum},
       .store = [](Target to, Value value) { to.server.momentum = value.number(); }},
      {.name = "validate_every",
       .type = OptionType::kInteger,
       .range = integer_range(1, kRoundsMax),
       .help = "rounds between validations",
       .default_text = "automatic; manual: 1",
       .scopes = {&scope::kRounds},
       .excludes = "early_stop",
       .store = [](Target to, Value value) { to.validate_every = value.integer(); }},
      {.name = "early_stop",
       .type = OptionType::kInteger,
       .range = integer_range(1, kRoundsMax),
       .help = "stop after this many rounds without improvement, and keep the best round",
       .scopes = {&scope::kRounds},
       .store = [](Target to, Value value) { to.early_stop = value.integer(); }},
  };
}

std::vector<Option> optimizer_rows() {
  return {
      {.name = "optimizer",
       .type = OptionType::kChoice,
       .choices = kOptimizerNames,
       .help = "optimiser, of which gd implies the strategy rounds",
       .default_text = "automatic; manual: gd",
       .store = [](Target to, Value value) { to.rule.optimizer = value.choice<ml::Optimizer>(); }},
      {.name = "schedule",
       .type = OptionType::kChoice,
       .choices = kScheduleNames,
       .help = "learning rate schedule",
       .default_text = "automatic; manual: constant",
       .scopes = {&scope::kMiniBatch},
       .store = [](Target to, Value value) { to.rule.schedule = value.choice<ml::Schedule>(); }},
      hyperparameter_row("weight-decay", {.is_for_cnns = true}),
      hyperparameter_row("label-smoothing", {.is_for_cnns = true}),
      hyperparameter_row("dropout"),
      hyperparameter_row("dropout-fade", {.scopes = {&scope::kDropout}}),
      hyperparameter_row("smooth-start", {.scopes = {&scope::kEnsemble}}),
      hyperparameter_row("output-init-scale"),
      hyperparameter_row("embedding-rate", {.scopes = {&scope::kTables, &scope::kEmbeddings}}),
      hyperparameter_row("category-dropout",
                         {.scopes = {&scope::kTables, &scope::kCategoryEmbeddings}}),
      hyperparameter_row("text-dropout", {.scopes = {&scope::kTables, &scope::kTextEmbeddings}}),
      hyperparameter_row("input-scale-rate",
                         {.scopes = {&scope::kTables, &scope::kCompactRows, &scope::kAdam}}),
      hyperparameter_row("input-l1",
                         {.scopes = {&scope::kTables, &scope::kCompactRows, &scope::kAdam}}),
      hyperparameter_row("relevance-power",
                         {.scopes = {&scope::kEnsemble, &scope::kCompactRows, &scope::kAdam}}),
  };
}

std::vector<Option> all_rows() {
  std::vector<Option> all;
  const auto add = [&](std::string_view group, std::vector<Option> rows) {
    for (Option& row : rows) {
      all.emplace_back(std::move(row)).group = group;
    }
  };
  add(kColumnOptions, column_rows());
  add(kFileOptions, file_format_rows());
  add("Training", recipe_rows());
  add("Training", candidate_rows());
  add("Model", model_rows());
  add("Images", image_rows());
  add("Rounds", round_rows());
  add("Optimiser", optimizer_rows());
  // A hyperparameter needs a row above only for its position or for further properties.
  for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
    if (std::ranges::count(all, ml::api_name(parameter.name), &Option::name) == 0) {
      add("Optimiser", {hyperparameter_row(parameter.name)});
    }
  }
  return all;
}

}  // namespace
}  // namespace option_rows

bool Option::has_scope(const OptionScope& scope) const {
  return std::ranges::contains(scopes, &scope);
}

std::string Option::description() const {
  std::string text = type == OptionType::kChoice ? help + ": " + join_with_or(choices) : help;
  const char* separator = "; only for ";
  for (const OptionScope* const restriction : scopes) {
    if (restriction->is_listed) {
      text.append(std::exchange(separator, " and ")).append(restriction->description);
    }
  }
  return default_text.empty() ? text : text + " (default: " + default_text + ')';
}

const std::vector<Option>& option_table() {
  static const std::vector<Option> all = option_rows::all_rows();
  return all;
}

const Option* find_option(std::string_view name) {
  const auto found = std::ranges::find(option_table(), name, &Option::name);
  return found == option_table().end() ? nullptr : &*found;
}

void check_scope(const OptionValues& values, const OptionScope& scope, bool is_in_scope) {
  for (const Option& option : option_table()) {
    if (!is_in_scope && option.has_scope(scope) && values.contains(option.name)) {
      throw invalid_input(
          Diagnostic{.code = "inapplicable_option",
                     .option = option.name,
                     .message = "applies only to " + std::string(scope.description),
                     .remedy = {scope.remedy_option, scope.remedy_value, "omit it, or use {}"}});
    }
  }
}

}  // namespace gradmill::pipeline

std::vector<gradmill::OptionInfo> gradmill::list_training_options() {
  std::vector<OptionInfo> all;
  for (const pipeline::Option& option : pipeline::option_table()) {
    if (!option.has_scope(pipeline::scope::kFiles)) {
      all.push_back({option.name, option.type, option.description(), {}});
      for (const pipeline::OptionScope* const scope : option.scopes) {
        all.back().scopes.emplace_back(scope->description);
      }
    }
  }
  return all;
}
