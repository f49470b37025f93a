#include "client/request/training_reader.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/number.h"
#include "client/request/common_options.h"
#include "client/request/preset.h"
#include "client/request/program_name.h"
#include "client/request/read_options.h"
#include "client/request/schema_options.h"
#include "ml/hyperparameters.h"
#include "model/formats/shard_blob.h"
#include "protocol/job_specification.h"
#include "protocol/model_name.h"
#include "protocol/rule_names.h"

namespace gradmill::client {
namespace {

using engine::Quorum;
using engine::Standardize;
using program::Arguments;

// MT19937 is seeded with 32 bits.
constexpr std::uint64_t kSeedMax = 0xFFFFFFFFU;

// A network with n hidden layers has n + 1 weight layers.
constexpr std::size_t kHiddenMax = ml::kLayersMax - 1;

std::string optional_text(const Arguments& arguments, const std::string& name) {
  return arguments.given(name) ? arguments.text(name) : std::string();
}

/// Parses --quorum. An integer is a number of shards; any other number is a fraction of them.
Quorum parse_quorum(const std::string& text) {
  if (const auto shards = parse_integer<std::uint32_t>(text)) {
    if (*shards >= 1 && *shards <= kShardsMax) {
      return {.shards = *shards};
    }
  } else if (const auto share = parse_real<double>(text); share && *share > 0 && *share <= 1) {
    return {.share = *share};
  }
  throw invalid_input("--quorum: " + formats::in_quotes(text) +
                      " is not a shard count or a fraction such as 0.8");
}

engine::ClassWeights read_class_weights(const Arguments& arguments) {
  engine::ClassWeights weights;
  weights.balanced = optional_text(arguments, "--class-weight") == "balanced";
  if (weights.balanced || !arguments.given("--class-weight")) {
    return weights;
  }
  for (const std::string& part : arguments.names("--class-weight")) {
    const std::size_t equals = part.rfind('=');
    const std::optional<double> weight = parse_real<double>(part.substr(equals + 1));
    if (equals == std::string::npos || !weight || !kAboveZero.contains(*weight)) {
      throw invalid_input("--class-weight: " + formats::in_quotes(part) +
                          " must be 'balanced' or LABEL=WEIGHT with a positive weight");
    }
    weights.by_label[part.substr(0, equals)] = *weight;
  }
  return weights;
}

/// Returns whether the arguments select round-based training instead of the default recipe.
bool is_round_based(const Arguments& arguments) {
  const auto names = {"<rounds>",
                      "--rounds",
                      "--steps-per-round",
                      "--server-optimizer",
                      "--server-learning-rate",
                      "--server-momentum",
                      "--validate-every",
                      "--early-stop",
                      "--quorum",
                      "--round-deadline"};
  return std::any_of(
             names.begin(), names.end(), [&](const char* name) { return arguments.given(name); }) ||
         optional_text(arguments, "--optimizer") == "gd" ||
         (arguments.given("<dir>") &&
          (!arguments.given("--preset") || arguments.given("--epochs")));
}

/// Returns whether a round-based job configures its own optimiser. A preset is not applied to such
/// a job implicitly, because a learning rate only makes sense for the optimiser it was chosen for.
bool configures_optimizer(const Arguments& arguments) {
  const auto names = {"<dir>", "--learning-rate", "--optimizer", "--min-loss-change"};
  return std::ranges::any_of(names, [&](const char* name) { return arguments.given(name); });
}

const Preset& recipe() {
  static const Preset preset = {
      .name = "auto", .hidden = {}, .rule = engine::default_recipe_rule(), .server = {}};
  return preset;
}

/// Returns the defaults of a manually configured job, which uses no preset.
const Preset& manual_defaults() {
  static const Preset preset;
  return preset;
}

/// Reads the training options. An explicit option overrides the preset, which overrides the
/// default. The arguments must outlive the reader.
class TrainReader {
 public:
  explicit TrainReader(const Arguments& arguments)
      : arguments_(arguments), base_(base_of(arguments)) {}

  /// Reads everything except the coordinator, the input tables and --weight.
  [[nodiscard]] TrainRequest read() const {
    TrainRequest request;
    read_common_options(arguments_, request);
    request.rounds = read_rounds();
    request.hidden = read_hidden();
    request.rule = read_rule();
    request.server = read_server();
    request.early_stop = number("--early-stop", kRoundsMax, 0);
    request.validate_every = number("--validate-every", kRoundsMax, base_.validate_every);
    if (arguments_.given("--validate-every") && request.early_stop > 0) {
      throw_conflict("--validate-every", "--early-stop, which validates every round");
    }
    if (arguments_.flag("--standardize") && !request.uses_default_recipe()) {
      request.standardize = Standardize::kRequested;
    } else if (base_.standardize) {
      request.standardize = Standardize::kByPreset;
    }
    read_overrides(request);
    read_label_options(request);
    read_quorum(request);
    request.timing = optional_text(arguments_, "--timing");
    request.output = optional_text(arguments_, "--output");
    request.init_from = optional_text(arguments_, "--init-from");
    request.backbone = optional_text(arguments_, "--backbone");
    request.model = optional_text(arguments_, "--model");
    if (arguments_.given("--model")) {
      check_model_name(request.model);
    }
    request.priority.level = read_priority(arguments_);
    request.nodes = read_node_filter(arguments_);
    request.job = read_job_id(arguments_);
    return request;
  }

 private:
  static const Preset& base_of(const Arguments& arguments) {
    if (!is_round_based(arguments)) {
      return recipe();
    }
    if (!arguments.given("--preset")) {
      return configures_optimizer(arguments) ? manual_defaults() : presets().front();
    }
    const std::string& name = arguments.choice("--preset", engine::kEffortNames);
    const auto found = std::find_if(presets().begin(), presets().end(), [&](const Preset& preset) {
      return preset.name == name;
    });
    return found == presets().end() ? presets().front() : *found;
  }

  [[nodiscard]] bool has_preset() const { return !base_.name.empty(); }

  /// Returns whichever of a positional argument and its equivalent option was specified, or
  /// std::nullopt if the preset or the warm-start model supplies the value.
  [[nodiscard]] std::optional<std::string> given_as(const std::string& argument,
                                                    const std::string& option) const {
    if (arguments_.given(argument) && arguments_.given(option)) {
      throw invalid_input(option + " and " + argument + " set the same value; use only one");
    }
    if (arguments_.given(option)) {
      return option;
    }
    if (arguments_.given(argument)) {
      return argument;
    }
    const bool comes_from_model = option == "--hidden" && arguments_.given("--init-from");
    if (!has_preset() && !comes_from_model) {
      missing(argument, option);
    }
    return std::nullopt;
  }

  [[noreturn]] void missing(const std::string& argument, const std::string& option) const {
    const bool is_positional = arguments_.given("<dir>");
    throw invalid_input((is_positional && !has_preset() ? argument : option) +
                        " is required; see " +
                        (is_positional ? "client" : program_name() + " train") + " --help" +
                        (has_preset() ? "" : ", or add --preset fast to use its defaults"));
  }

  [[nodiscard]] std::uint32_t number(const std::string& name,
                                     std::uint32_t most,
                                     std::uint32_t default_value) const {
    return arguments_.given(name) ? static_cast<std::uint32_t>(arguments_.integer(name, 1, most))
                                  : default_value;
  }

  template <class E>
  [[nodiscard]] E choice(const std::string& name,
                         std::span<const std::string_view> names,
                         E default_value) const {
    return arguments_.given(name) ? named<E>(arguments_.choice(name, names), names) : default_value;
  }

  /// Formats an option and its value for an error message, noting where the value came from.
  [[nodiscard]] std::string origin(const std::string& option, std::string_view value) const {
    const char* const from = arguments_.given(option) ? ""
                             : has_preset()           ? " (from the preset)"
                                                      : " (the default)";
    return option + ' ' + std::string(value) + from;
  }

  /// Records which hyperparameters are explicit, so that the default recipe does not change them.
  void read_overrides(TrainRequest& request) const {
    request.effort = choice("--preset", engine::kEffortNames, engine::Effort::kAuto);
    for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
      if (arguments_.given(ml::option_name(parameter.name))) {
        request.given.emplace(parameter.name);
      }
    }
    if (given_as("<h>", "--hidden")) {
      request.given.emplace("hidden");
    }
    for (const char* const name : {"activation", "schedule"}) {
      if (arguments_.given(ml::option_name(name))) {
        request.given.emplace(name);
      }
    }
    request.uses_preset_learning_rate = !given_as("<eta>", "--learning-rate");
    for (const char* const option : {"--members", "--search", "--budget"}) {
      if (arguments_.given(option) && !request.uses_default_recipe()) {
        throw_conflict(option, "round-based training");
      }
    }
    for (const char* const name : {"members", "search"}) {
      if (arguments_.given(ml::option_name(name))) {
        read_from(ml::option_name(name), name, request.rule);
      }
    }
    if (arguments_.given("--budget")) {
      if (arguments_.given("--search")) {
        throw_conflict("--budget", "--search; both set the size of the search");
      }
      request.budget = arguments_.duration("--budget");
    }
  }

  /// Defaults to cross-entropy. Schema inference may still select regression later.
  [[nodiscard]] ml::Objective read_objective() const {
    const ml::Objective of_task = read_schema_options(arguments_).task == table::Task::kRegression
                                      ? ml::Objective::kSquaredError
                                      : ml::Objective::kCrossEntropy;
    const ml::Objective objective = choice("--objective", kObjectiveNames, of_task);
    if (arguments_.given("--task") && objective != of_task) {
      throw_conflict("--objective " + arguments_.text("--objective"),
                     "--task " + arguments_.text("--task"));
    }
    return objective;
  }

  /// Reads the options for the labels, class weights and validation.
  void read_label_options(TrainRequest& request) const {
    request.reading = parse_read_options(arguments_);
    request.columns = read_schema_options(arguments_);
    request.validation = optional_text(arguments_, "--validation");
    request.class_weights = read_class_weights(arguments_);
    request.metric = optional_text(arguments_, "--metric");
    std::replace(request.metric.begin(), request.metric.end(), '-', '_');
    if (arguments_.given("--targets") && !parse_real<double>(arguments_.text("--targets"))) {
      throw invalid_input("--targets: " + program::in_quotes(arguments_.text("--targets")) +
                          " is not a number of columns; did you mean '--target'?");
    }
    const bool has_classes = ml::has_classes(request.rule.objective);
    const char* const other = has_classes ? "--targets" : "--classes";
    if (arguments_.given(other)) {
      throw_conflict(other, "--objective " + std::string(name_of(request.rule.objective)));
    }
    if (arguments_.given("--targets") && arguments_.given("--label")) {
      throw_conflict("--targets", "--label");
    }
    if (arguments_.given("--objective") || arguments_.given("--classes")) {
      request.columns.task = has_classes ? table::Task::kClassification : table::Task::kRegression;
    }
    if (!has_classes) {
      request.target_count = number("--targets", ml::kUnitsMax, 0);
    } else if (arguments_.given("--classes")) {
      request.classes = number("--classes", formats::kClassesMax, 0);
    }
  }

  [[nodiscard]] std::vector<std::uint32_t> read_hidden() const {
    const std::optional<std::string> name = given_as("<h>", "--hidden");
    if (!name) {
      return base_.hidden;
    }
    const auto units = arguments_.integers(*name, 1, ml::kUnitsMax, kHiddenMax);
    return {units.begin(), units.end()};
  }

  [[nodiscard]] std::uint32_t read_rounds() const {
    const std::optional<std::string> name = given_as("<rounds>", "--rounds");
    return name ? number(*name, kRoundsMax, 0) : base_.rounds;
  }

  [[nodiscard]] ml::TrainingConfig read_rule() const {
    ml::TrainingConfig rule;
    rule.precision =
        named<ml::Precision>(arguments_.choice("--precision", kPrecisionNames), kPrecisionNames);
    rule.seed = arguments_.integer("--seed", 0, kSeedMax);
    rule.objective = read_objective();
    rule.activation = choice("--activation", kActivationNames, base_.rule.activation);
    rule.optimizer = choice("--optimizer", kOptimizerNames, base_.rule.optimizer);
    if (rule.optimizer != ml::Optimizer::kGd) {
      rule.schedule = choice("--schedule", kScheduleNames, base_.rule.schedule);
    } else if (arguments_.given("--schedule")) {
      throw_conflict("--schedule", origin("--optimizer", name_of(rule.optimizer)));
    }
    for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
      if (arguments_.given(ml::option_name(parameter.name)) &&
          !parameter.applies_to(rule.optimizer)) {
        throw_conflict(ml::option_name(parameter.name),
                       origin("--optimizer", name_of(rule.optimizer)));
      }
      if (arguments_.given(ml::option_name(parameter.name)) &&
          !parameter.applies_to(rule.objective)) {
        throw_conflict(ml::option_name(parameter.name),
                       origin("--objective", name_of(rule.objective)));
      }
      if (parameter.default_value && parameter.applies_to(rule.optimizer)) {
        parameter.set(
            rule,
            parameter.applies_to(rule.objective) ? value_of(parameter) : *parameter.default_value);
      }
    }
    read_length(rule);
    read_learning_rate(rule);
    return rule;
  }

  /// Returns the explicit value, or the preset's value if its optimiser has one, or the default.
  [[nodiscard]] double value_of(const ml::Hyperparameter& parameter) const {
    if (arguments_.given(ml::option_name(parameter.name))) {
      return arguments_.number(ml::option_name(parameter.name), parameter.range);
    }
    return parameter.applies_to(base_.rule.optimizer) ? parameter.get(base_.rule)
                                                      : *parameter.default_value;
  }

  /// Sets the hyperparameter `name` from `argument`, which is an option or a positional argument.
  void read_from(const std::string& argument,
                 std::string_view name,
                 ml::TrainingConfig& rule) const {
    const ml::Hyperparameter& parameter = *ml::find_hyperparameter(name);
    parameter.set(rule, arguments_.number(argument, parameter.range));
  }

  void read_length(ml::TrainingConfig& rule) const {
    if (arguments_.given("--steps-per-round")) {
      if (arguments_.given("--epochs")) {
        throw_conflict("--steps-per-round", "--epochs");
      }
      read_from("--steps-per-round", "steps-per-round", rule);
    } else if (const auto name = given_as("<epochs>", "--epochs")) {
      read_from(*name, "epochs", rule);
    } else if (base_.rule.epochs == 0 && rule.optimizer == ml::Optimizer::kGd) {
      missing("<epochs>", "--epochs");
    } else {
      rule.epochs = base_.rule.epochs;
      rule.steps_per_round = base_.rule.steps_per_round;
    }
  }

  void read_learning_rate(ml::TrainingConfig& rule) const {
    if (const auto name = given_as("<eta>", "--learning-rate")) {
      read_from(*name, "eta", rule);
      return;
    }
    if (rule.optimizer != base_.rule.optimizer) {
      throw invalid_input("--optimizer " + std::string(name_of(rule.optimizer)) +
                          " requires --learning-rate: the preset's learning rate is tuned for " +
                          std::string(name_of(base_.rule.optimizer)));
    }
    rule.learning_rate = base_.rule.learning_rate;
  }

  [[nodiscard]] ml::ServerRule read_server() const {
    ml::ServerRule server;
    server.optimizer = choice("--server-optimizer", kServerOptimizerNames, base_.server.optimizer);
    const bool comes_from_preset = server.optimizer == base_.server.optimizer;
    for (const ml::ServerHyperparameter& parameter : ml::kServerHyperparameters) {
      const std::optional<double> default_value = parameter.default_for(server.optimizer);
      if (!arguments_.given(ml::option_name(parameter.name))) {
        server.*parameter.field =
            comes_from_preset ? base_.server.*parameter.field : default_value.value_or(0);
      } else if (default_value) {
        server.*parameter.field =
            arguments_.number(ml::option_name(parameter.name), parameter.range);
      } else {
        throw_conflict(ml::option_name(parameter.name),
                       origin("--server-optimizer", name_of(server.optimizer)));
      }
    }
    return server;
  }

  void read_quorum(TrainRequest& request) const {
    if (arguments_.given("--quorum") != arguments_.given("--round-deadline")) {
      throw invalid_input(arguments_.given("--quorum") ? "--quorum requires --round-deadline"
                                                       : "--round-deadline requires --quorum");
    }
    if (!arguments_.given("--quorum")) {
      return;
    }
    request.quorum = parse_quorum(arguments_.text("--quorum"));
    request.round_deadline = arguments_.duration("--round-deadline");
    if (request.round_deadline < kRoundDeadlineMin || request.round_deadline > kRoundDeadlineMax) {
      throw invalid_input(
          "--round-deadline: " + formats::in_quotes(arguments_.text("--round-deadline")) +
          " is not a duration from 1ms to 10080min");
    }
  }

  const Arguments& arguments_;
  const Preset& base_;
};

}  // namespace

TrainRequest read_training_options(const Arguments& arguments) {
  return TrainReader(arguments).read();
}

void read_weight_option(const Arguments& arguments, TrainRequest& request) {
  if (arguments.text("--weight").empty() || parse_real<double>(arguments.text("--weight"))) {
    request.priority.weight = read_job_weight(arguments);
  } else {
    request.columns.weight = arguments.text("--weight");
  }
}

}  // namespace gradmill::client
