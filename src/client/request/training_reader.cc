#include "client/request/training_reader.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/number.h"
#include "client/request/common_options.h"
#include "client/request/preset.h"
#include "client/request/program_name.h"
#include "client/request/schema_options.h"
#include "formats/shard_blob.h"
#include "formats/text.h"
#include "ml/hyperparameters.h"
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

// An input, the classes and 63 layers between them have 64 layers of weights.
constexpr std::size_t kHiddenMax = ml::kLayersMax - 1;

std::string optional_text(const Arguments& arguments, const std::string& name) {
  return arguments.given(name) ? arguments.text(name) : std::string();
}

/// A whole number counts shards, any other one is a share of them.
Quorum quorum_of(const std::string& text) {
  if (const auto shards = parse_integer<std::uint32_t>(text)) {
    if (*shards >= 1 && *shards <= kShardsMax) {
      return {.shards = *shards};
    }
  } else if (const auto share = parse_real<double>(text); share && *share > 0 && *share <= 1) {
    return {.share = *share};
  }
  throw invalid_input("--quorum: " + formats::in_quotes(text) +
                      " is not a number of shards, or a share of them such as 0.8");
}

engine::ClassWeights class_weights_in(const Arguments& arguments) {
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
                          " is not balanced, or LABEL=X with X above 0");
    }
    weights.by_label[part.substr(0, equals)] = *weight;
  }
  return weights;
}

/// Whether the user says something that only a job of rounds has.
bool asks_for_rounds(const Arguments& arguments) {
  const auto names = {"<rounds>",
                      "--rounds",
                      "--epochs",
                      "--steps-per-round",
                      "--server-optimizer",
                      "--server-eta",
                      "--server-momentum",
                      "--validate-every",
                      "--early-stop",
                      "--quorum",
                      "--round-deadline"};
  return std::any_of(
             names.begin(), names.end(), [&](const char* name) { return arguments.given(name); }) ||
         optional_text(arguments, "--optimizer") == "gd" ||
         (arguments.given("<dir>") && !arguments.given("--preset"));
}

const Preset& recipe() {
  static const Preset preset = {
      .name = "auto", .hidden = {}, .rule = engine::rule_of_recipe(), .server = {}};
  return preset;
}

// What a preset replaces.
const Preset& plain() {
  static const Preset preset;
  return preset;
}

std::string option_of(std::string_view name) { return "--" + std::string(name); }

/// Reads the options of a training job: what the user says, else the preset, else the defaults.
/// Keeps a reference to the arguments.
class TrainReader {
 public:
  explicit TrainReader(const Arguments& arguments)
      : arguments_(arguments), base_(base_of(arguments)) {}

  /// All but coordinator, tables and --weight.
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
      contradict("--validate-every", "--early-stop, which validates every round");
    }
    if (arguments_.flag("--standardize") && !request.follows_recipe()) {
      request.standardize = Standardize::kAsked;
    } else if (base_.standardize) {
      request.standardize = Standardize::kByPreset;
    }
    read_choices(request);
    read_truths(request);
    read_quorum(request);
    request.timing = optional_text(arguments_, "--timing");
    request.output = optional_text(arguments_, "--output");
    request.init_from = optional_text(arguments_, "--init-from");
    request.model = optional_text(arguments_, "--model");
    if (arguments_.given("--model")) {
      check_model_name(request.model);
    }
    request.priority.level = priority_of(arguments_);
    request.job = job_id_of(arguments_);
    return request;
  }

 private:
  static const Preset& base_of(const Arguments& arguments) {
    if (!asks_for_rounds(arguments)) {
      return recipe();
    }
    if (!arguments.given("--preset")) {
      return plain();
    }
    const std::string& name = arguments.choice("--preset", engine::kEffortNames);
    const auto found = std::find_if(presets().begin(), presets().end(), [&](const Preset& preset) {
      return preset.name == name;
    });
    return found == presets().end() ? presets().front() : *found;
  }

  [[nodiscard]] bool has_preset() const { return !base_.name.empty(); }

  /// The name under which the user gave a part of the recipe; nothing if it comes from the preset.
  [[nodiscard]] std::optional<std::string> given_as(const std::string& argument,
                                                    const std::string& option) const {
    if (arguments_.given(argument) && arguments_.given(option)) {
      throw invalid_input(option + ": " + argument + " is given too; leave out one of them");
    }
    if (arguments_.given(option)) {
      return option;
    }
    if (arguments_.given(argument)) {
      return argument;
    }
    const bool is_of_model = option == "--hidden" && arguments_.given("--init-from");
    if (!has_preset() && !is_of_model) {
      missing(argument, option);
    }
    return std::nullopt;
  }

  [[noreturn]] void missing(const std::string& argument, const std::string& option) const {
    throw invalid_input((arguments_.given("<dir>") && !has_preset() ? argument : option) +
                        " is missing; see " + program_name() + " --help" +
                        (has_preset() ? "" : ", or let --preset fast choose what you leave out"));
  }

  [[nodiscard]] std::uint32_t number(const std::string& name,
                                     std::uint32_t most,
                                     std::uint32_t fallback) const {
    return arguments_.given(name) ? static_cast<std::uint32_t>(arguments_.integer(name, 1, most))
                                  : fallback;
  }

  template <class E>
  [[nodiscard]] E choice(const std::string& name,
                         std::span<const std::string_view> names,
                         E fallback) const {
    return arguments_.given(name) ? named<E>(arguments_.choice(name, names), names) : fallback;
  }

  /// How an option came to its value, for messages.
  [[nodiscard]] std::string origin(const std::string& option, std::string_view value) const {
    const char* const from = arguments_.given(option) ? ""
                             : has_preset()           ? " of the preset"
                                                      : " (the default)";
    return option + ' ' + std::string(value) + from;
  }

  /// What the user chose, as opposed to a preset or the recipe.
  void read_choices(TrainRequest& request) const {
    request.effort = choice("--preset", engine::kEffortNames, engine::Effort::kAuto);
    for (const ml::Hyperparameter& one : ml::hyperparameters()) {
      if (arguments_.given(option_of(one.name))) {
        request.given.emplace(one.name);
      }
    }
    if (given_as("<h>", "--hidden")) {
      request.given.emplace("hidden");
    }
    if (arguments_.given("--activation")) {
      request.given.emplace("activation");
    }
    request.eta_is_of_preset = !given_as("<eta>", "--eta");
    for (const char* const option : {"--members", "--search", "--budget"}) {
      if (arguments_.given(option) && !request.follows_recipe()) {
        contradict(option, "a job of rounds");
      }
    }
    for (const char* const name : {"members", "search"}) {
      if (arguments_.given(option_of(name))) {
        read_from(option_of(name), name, request.rule);
      }
    }
    if (arguments_.given("--budget")) {
      if (arguments_.given("--search")) {
        contradict("--budget", "--search, whose number it would choose");
      }
      request.time = arguments_.duration("--budget");
    }
  }

  /// Classes, unless the user says otherwise; the table may still do so.
  [[nodiscard]] ml::Objective read_objective() const {
    const ml::Objective of_task = schema_wishes_in(arguments_).task == table::Task::kRegression
                                      ? ml::Objective::kSquaredError
                                      : ml::Objective::kCrossEntropy;
    const ml::Objective objective = choice("--objective", kObjectiveNames, of_task);
    if (arguments_.given("--task") && objective != of_task) {
      contradict("--objective " + arguments_.text("--objective"),
                 "--task " + arguments_.text("--task"));
    }
    return objective;
  }

  /// What is to be learnt, and how that is measured.
  void read_truths(TrainRequest& request) const {
    request.columns = schema_wishes_in(arguments_);
    request.validation = optional_text(arguments_, "--validation");
    request.class_weights = class_weights_in(arguments_);
    request.metric = optional_text(arguments_, "--metric");
    std::replace(request.metric.begin(), request.metric.end(), '-', '_');
    const bool has_classes = ml::has_classes(request.rule.objective);
    const char* const other = has_classes ? "--targets" : "--classes";
    if (arguments_.given(other)) {
      contradict(other, "--objective " + std::string(name_of(request.rule.objective)));
    }
    if (arguments_.given("--targets") && arguments_.given("--label")) {
      contradict("--targets", "--label");
    }
    if (arguments_.given("--objective") || arguments_.given("--classes")) {
      request.columns.task = has_classes ? table::Task::kClassification : table::Task::kRegression;
    }
    if (!has_classes) {
      request.amounts = number("--targets", ml::kUnitsMax, 0);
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

  [[nodiscard]] ml::TrainingRule read_rule() const {
    ml::TrainingRule rule;
    rule.precision =
        named<ml::Precision>(arguments_.choice("--precision", kPrecisionNames), kPrecisionNames);
    rule.seed = arguments_.integer("--seed", 0, kSeedMax);
    rule.objective = read_objective();
    rule.activation = choice("--activation", kActivationNames, base_.rule.activation);
    rule.optimizer = choice("--optimizer", kOptimizerNames, base_.rule.optimizer);
    if (rule.optimizer != ml::Optimizer::kGd) {
      rule.schedule = choice("--schedule", kScheduleNames, base_.rule.schedule);
    } else if (arguments_.given("--schedule")) {
      contradict("--schedule", origin("--optimizer", name_of(rule.optimizer)));
    }
    for (const ml::Hyperparameter& one : ml::hyperparameters()) {
      if (arguments_.given(option_of(one.name)) && !one.is_of(rule.optimizer)) {
        contradict(option_of(one.name), origin("--optimizer", name_of(rule.optimizer)));
      }
      if (arguments_.given(option_of(one.name)) && !one.is_of(rule.objective)) {
        contradict(option_of(one.name), origin("--objective", name_of(rule.objective)));
      }
      if (one.fallback && one.is_of(rule.optimizer)) {
        one.set(rule, one.is_of(rule.objective) ? value_of(one) : *one.fallback);
      }
    }
    read_length(rule);
    read_eta(rule);
    return rule;
  }

  /// What the user says, else the preset if its optimiser has that, else the default.
  [[nodiscard]] double value_of(const ml::Hyperparameter& one) const {
    if (arguments_.given(option_of(one.name))) {
      return arguments_.number(option_of(one.name), one.range);
    }
    return one.is_of(base_.rule.optimizer) ? one.in(base_.rule) : *one.fallback;
  }

  /// Reads a hyper-parameter of the recipe, whose argument may be positional.
  void read_from(const std::string& argument, std::string_view name, ml::TrainingRule& rule) const {
    const ml::Hyperparameter& one = *ml::find_hyperparameter(name);
    one.set(rule, arguments_.number(argument, one.range));
  }

  void read_length(ml::TrainingRule& rule) const {
    if (arguments_.given("--steps-per-round")) {
      if (arguments_.given("--epochs")) {
        contradict("--steps-per-round", "--epochs");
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

  void read_eta(ml::TrainingRule& rule) const {
    if (const auto name = given_as("<eta>", "--eta")) {
      read_from(*name, "eta", rule);
      return;
    }
    if (rule.optimizer != base_.rule.optimizer) {
      throw invalid_input("--optimizer " + std::string(name_of(rule.optimizer)) +
                          " needs --eta: that of the preset is for " +
                          std::string(name_of(base_.rule.optimizer)));
    }
    rule.eta = base_.rule.eta;
  }

  [[nodiscard]] ml::ServerRule read_server() const {
    ml::ServerRule server;
    server.optimizer = choice("--server-optimizer", kServerOptimizerNames, base_.server.optimizer);
    const bool is_of_preset = server.optimizer == base_.server.optimizer;
    for (const ml::ServerHyperparameter& one : ml::kServerHyperparameters) {
      const std::optional<double> fallback = one.fallback_for(server.optimizer);
      if (!arguments_.given(option_of(one.name))) {
        server.*one.field = is_of_preset ? base_.server.*one.field : fallback.value_or(0);
      } else if (fallback) {
        server.*one.field = arguments_.number(option_of(one.name), one.range);
      } else {
        contradict(option_of(one.name), origin("--server-optimizer", name_of(server.optimizer)));
      }
    }
    return server;
  }

  void read_quorum(TrainRequest& request) const {
    if (arguments_.given("--quorum") != arguments_.given("--round-deadline")) {
      throw invalid_input(arguments_.given("--quorum") ? "--quorum needs --round-deadline"
                                                       : "--round-deadline needs --quorum");
    }
    if (!arguments_.given("--quorum")) {
      return;
    }
    request.quorum = quorum_of(arguments_.text("--quorum"));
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
    request.priority.weight = job_weight_of(arguments);
  } else {
    request.columns.weight = arguments.text("--weight");
  }
}

}  // namespace gradmill::client
