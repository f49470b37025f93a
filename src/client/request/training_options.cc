#include "client/request/training_options.h"

#include <optional>
#include <span>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/request/common_options.h"
#include "client/request/schema_options.h"
#include "ml/hyperparameters.h"
#include "protocol/metric.h"
#include "protocol/rule_names.h"

namespace gradmill::client {
namespace {

/// The names as a sentence lists them: a, b or c.
std::string listed(std::span<const std::string_view> names) {
  std::string text(names.front());
  for (std::size_t n = 1; n < names.size(); ++n) {
    text += (n + 1 == names.size() ? " or " : ", ") + std::string(names[n]);
  }
  return text;
}

/// Which optimisers have it, unless all do; the shorter way round.
std::string optimizers_of(const ml::Hyperparameter& one) {
  std::vector<std::string_view> with;
  std::vector<std::string_view> without;
  for (const std::string_view name : kOptimizerNames) {
    (one.is_of(named<ml::Optimizer>(name, kOptimizerNames)) ? with : without).push_back(name);
  }
  if (without.empty()) {
    return "";
  }
  return with.size() < without.size() ? "; " + listed(with) + " only"
                                      : "; not for " + listed(without);
}

void add_hyperparameter(program::CommandLine& line, const ml::Hyperparameter& one) {
  std::ostringstream help;
  help << one.help << optimizers_of(one);
  if (one.fallback) {
    help << " (default " << *one.fallback << ')';
  }
  line.option("--" + std::string(one.name), one.range.whole ? "N" : "X", std::nullopt, help.str());
}

void add_table_options(program::CommandLine& line) {
  std::vector<std::string_view> metrics(kMetrics.size());
  std::transform(kMetrics.begin(), kMetrics.end(), metrics.begin(), [](const Metric& one) {
    return one.name;
  });
  add_schema_options(line.group("The table"));
  line.option(
          "--validation", "FILE", std::nullopt, "rows to measure the model on (default: held out)")
      .option(
          "--class-weight", "LIST", std::nullopt, "how much classes count: balanced, or yes=5,no=1")
      .option("--metric",
              "NAME",
              std::nullopt,
              "says which round or version is better: " + listed(metrics))
      .values(metrics);
}

void add_recipe_options(program::CommandLine& line) {
  line.group("Recipe")
      .option("--preset",
              "NAME",
              std::nullopt,
              listed(engine::kEffortNames) + " (default auto); what else you say wins over it")
      .values(engine::kEffortNames)
      .option("--rounds",
              "N",
              std::nullopt,
              "rounds of training all shards and averaging, instead of an ensemble")
      .option(
          "--budget", "TIME", std::nullopt, "search among as many candidates as this allows: 10min")
      .option("--hidden", "LIST", std::nullopt, "units of the hidden layers: 24 or 256,128");
  for (const ml::Hyperparameter& one : ml::hyperparameters()) {
    if (!one.fallback) {
      add_hyperparameter(line, one);
    }
  }
}

void add_model_options(program::CommandLine& line) {
  line.group("Model and data")
      .option("--activation", "NAME", std::nullopt, listed(kActivationNames) + " (default relu)")
      .values(kActivationNames)
      .option("--precision", "NAME", "float", listed(kPrecisionNames))
      .values(kPrecisionNames)
      .option("--objective",
              "NAME",
              std::nullopt,
              "cross-entropy of classes, or squared-error of amounts (default: by the label)")
      .values(kObjectiveNames)
      .option("--targets",
              "N",
              std::nullopt,
              "last columns that are amounts to learn; squared-error only (default 1)")
      .option(
          "--classes", "N", std::nullopt, "the labels are 0 to N - 1, also those that no row has")
      .flag("--standardize", "bring features to mean 0 and deviation 1, by all training shards")
      .option("--init-from", "FILE", std::nullopt, "start from a model: .safetensors or .npz")
      .option("--seed", "N", "1", "of the initial weights and the order of rows");
}

void add_shard_options(program::CommandLine& line) {
  line.group("Training a shard")
      .option("--optimizer",
              "NAME",
              std::nullopt,
              listed(kOptimizerNames) + " (default adam, in rounds gd)")
      .values(kOptimizerNames)
      .option(
          "--schedule",
          "NAME",
          std::nullopt,
          "of eta: " + listed(kScheduleNames) + "; not for gd (default cosine, in rounds constant)")
      .values(kScheduleNames);
  for (const ml::Hyperparameter& one : ml::hyperparameters()) {
    if (one.fallback) {
      add_hyperparameter(line, one);
    }
  }
}

void add_averaging_options(program::CommandLine& line) {
  line.group("Averaging")
      .option("--server-optimizer",
              "NAME",
              std::nullopt,
              listed(kServerOptimizerNames) + " (default average)")
      .values(kServerOptimizerNames);
  for (const ml::ServerHyperparameter& one : ml::kServerHyperparameters) {
    std::ostringstream help;
    help << one.help;
    const char* before = " (default ";
    for (std::size_t n = 0; n < one.fallbacks.size(); ++n) {
      if (one.fallbacks[n]) {
        help << std::exchange(before, ", ") << kServerOptimizerNames[n] << ' ' << *one.fallbacks[n];
      }
    }
    line.option("--" + std::string(one.name), "X", std::nullopt, help.str() + ')');
  }
  line.option("--validate-every",
              "N",
              std::nullopt,
              "rounds from one validation to the next (default: 1, or the preset's)")
      .option("--early-stop",
              "N",
              std::nullopt,
              "end after N rounds without a lower error; the best round is the result")
      .option("--quorum",
              "N",
              std::nullopt,
              "shards that are enough once a round is late: 9, or a share of them such as 0.8")
      .option("--round-deadline", "TIME", std::nullopt, "when a round is late; with --quorum");
}

}  // namespace

void add_training_options(program::CommandLine& line) {
  add_table_options(line);
  add_recipe_options(line);
  add_model_options(line);
  add_shard_options(line);
  add_averaging_options(line);
  line.group("Job and result")
      .option("--model",
              "NAME",
              std::nullopt,
              "register the result as a version of this model (default: the table's name)")
      .option("--timing", "FILE", std::nullopt, "write the seconds of each round and task as CSV")
      .option(
          "--output", "FILE", std::nullopt, "write the trained model: .safetensors, .npz or .onnx");
  add_job_options(line);
  add_common_options(line);
}

void add_weight_option(program::CommandLine& line) {
  line.option("--weight", "N", "1", std::string(kJobWeightHelp) + "; or " + kRowWeightHelp);
}

}  // namespace gradmill::client
