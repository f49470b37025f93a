#include "client/request/training_options.h"

#include <optional>
#include <span>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/request/common_options.h"
#include "client/request/read_options.h"
#include "client/request/schema_options.h"
#include "ml/hyperparameters.h"
#include "ml/metrics/metric.h"
#include "protocol/rule_names.h"

namespace gradmill::client {
namespace {

/// Formats names as "a, b or c".
std::string join_with_or(std::span<const std::string_view> names) {
  std::string text(names.front());
  for (std::size_t n = 1; n < names.size(); ++n) {
    text += (n + 1 == names.size() ? " or " : ", ") + std::string(names[n]);
  }
  return text;
}

/// Returns a help suffix naming the optimisers that support the hyperparameter, or those that do
/// not, whichever list is shorter. Returns "" if all optimisers support it.
std::string optimizers_of(const ml::Hyperparameter& parameter) {
  std::vector<std::string_view> with;
  std::vector<std::string_view> without;
  for (const std::string_view name : kOptimizerNames) {
    (parameter.applies_to(named<ml::Optimizer>(name, kOptimizerNames)) ? with : without)
        .push_back(name);
  }
  if (without.empty()) {
    return "";
  }
  return with.size() < without.size() ? "; " + join_with_or(with) + " only"
                                      : "; not for " + join_with_or(without);
}

/// Adds the option for a hyperparameter key. Version 0.1 used the keys as option names, so a key
/// that differs from its option remains as an alias.
void add_option_for_key(program::CommandLine& line,
                        std::string_view key,
                        const std::string& placeholder,
                        const std::string& help) {
  const std::string option = ml::option_name(key);
  const bool is_learning_rate = option == "--learning-rate";
  line.option(option, placeholder, std::nullopt, is_learning_rate ? help + " (alias: --lr)" : help);
  if (is_learning_rate) {
    line.alias("--lr");
  }
  if (const std::string old_name = "--" + std::string(key); old_name != option) {
    line.alias(old_name);
  }
}

void add_hyperparameter(program::CommandLine& line, const ml::Hyperparameter& parameter) {
  std::ostringstream help;
  help << parameter.help << optimizers_of(parameter);
  if (parameter.default_value) {
    help << " (manual default: " << *parameter.default_value << ')';
  }
  add_option_for_key(line, parameter.name, parameter.range.whole ? "N" : "X", help.str());
}

void add_table_options(program::CommandLine& line) {
  std::vector<std::string_view> metrics(kMetrics.size());
  std::transform(kMetrics.begin(), kMetrics.end(), metrics.begin(), [](const Metric& metric) {
    return metric.name;
  });
  add_schema_options(line.group("Data"));
  line.option(
          "--validation", "FILE", std::nullopt, "validation set (default: held-out training rows)")
      .option(
          "--class-weight", "LIST", std::nullopt, "class weights: 'balanced', or e.g. yes=5,no=1")
      .option(
          "--metric", "NAME", std::nullopt, "metric for model selection: " + join_with_or(metrics))
      .values(metrics);
  add_read_options(line);
  add_bad_rows_option(line);
}

void add_recipe_options(program::CommandLine& line) {
  line.group("Training")
      .option("--preset",
              "NAME",
              std::nullopt,
              join_with_or(engine::kEffortNames) + "; explicit options override it (default: auto)")
      .values(engine::kEffortNames)
      .option("--rounds",
              "N",
              std::nullopt,
              "train one network by N rounds of shard averaging instead of an ensemble")
      .option(
          "--budget", "TIME", std::nullopt, "time budget for a hyperparameter search, e.g. 10min")
      .option("--hidden", "LIST", std::nullopt, "hidden layer sizes, e.g. 24 or 256,128");
  for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
    if (!parameter.default_value) {
      add_hyperparameter(line, parameter);
    }
  }
}

void add_model_options(program::CommandLine& line) {
  line.group("Model")
      .option("--backbone",
              "MODEL",
              std::nullopt,
              "pretrained model that embeds images or text columns: a name, a path or "
              "hf:OWNER/NAME (default for images: DINOv2-small)")
      .option("--activation",
              "NAME",
              std::nullopt,
              "activation function: " + join_with_or(kActivationNames) + " (default: relu)")
      .values(kActivationNames)
      .option(
          "--precision", "NAME", "float", "floating-point type: " + join_with_or(kPrecisionNames))
      .values(kPrecisionNames)
      .option("--objective",
              "NAME",
              std::nullopt,
              "loss function: cross-entropy or squared-error (default: inferred from the label)")
      .values(kObjectiveNames)
      .option("--targets",
              "N",
              std::nullopt,
              "use the last N columns as regression targets (default: 1)")
      .option("--classes", "N", std::nullopt, "number of classes; the labels must be 0 to N - 1")
      .flag("--standardize", "scale features to zero mean and unit variance")
      .option("--init-from", "FILE", std::nullopt, "warm-start from a .safetensors or .npz model")
      .option("--seed", "N", "1", "random seed for weight initialisation and shuffling");
}

void add_shard_options(program::CommandLine& line) {
  line.group("Optimiser (manual defaults apply when no preset or recipe sets a value)")
      .option("--optimizer",
              "NAME",
              std::nullopt,
              join_with_or(kOptimizerNames) + " (default: adam; manual default: gd)")
      .values(kOptimizerNames)
      .option("--schedule",
              "NAME",
              std::nullopt,
              "learning rate schedule: " + join_with_or(kScheduleNames) +
                  "; not for gd (default: one-cycle; manual default: constant)")
      .values(kScheduleNames);
  for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
    if (parameter.default_value) {
      add_hyperparameter(line, parameter);
    }
  }
}

void add_averaging_options(program::CommandLine& line) {
  line.group("Round-based training")
      .option("--server-optimizer",
              "NAME",
              std::nullopt,
              "applies each round's averaged update: " + join_with_or(kServerOptimizerNames) +
                  " (manual default: average)")
      .values(kServerOptimizerNames);
  for (const ml::ServerHyperparameter& parameter : ml::kServerHyperparameters) {
    std::ostringstream help;
    help << parameter.help;
    const char* before = " (manual default: ";
    for (std::size_t n = 0; n < parameter.defaults.size(); ++n) {
      if (parameter.defaults[n]) {
        help << std::exchange(before, ", ") << kServerOptimizerNames[n] << ' '
             << *parameter.defaults[n];
      }
    }
    add_option_for_key(line, parameter.name, "X", help.str() + ')');
  }
  line.option("--validate-every", "N", std::nullopt, "validate every N rounds (manual default: 1)")
      .option("--early-stop",
              "N",
              std::nullopt,
              "stop after N rounds without improvement and keep the best round")
      .option("--quorum",
              "N",
              std::nullopt,
              "shards needed to finish a round after its deadline: a count or a fraction")
      .option("--round-deadline", "TIME", std::nullopt, "time after which --quorum applies");
}

}  // namespace

void add_training_options(program::CommandLine& line) {
  add_table_options(line);
  add_recipe_options(line);
  add_model_options(line);
  add_shard_options(line);
  add_averaging_options(line);
  line.group("Job and output")
      .option("--model",
              "NAME",
              std::nullopt,
              "register the result as a version of this model (default: the table's name)")
      .option("--timing", "FILE", std::nullopt, "write round and task durations as CSV")
      .option(
          "--output", "FILE", std::nullopt, "write the trained model: .safetensors, .npz or .onnx");
  add_job_options(line);
  add_common_options(line);
}

void add_weight_option(program::CommandLine& line) {
  line.option("--weight", "N", "1", std::string(kJobWeightHelp) + ", or a " + kRowWeightHelp);
}

}  // namespace gradmill::client
