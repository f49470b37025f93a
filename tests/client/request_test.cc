#include "client/request/request.h"

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"
#include "base/program/arguments.h"
#include "base/program/scoped_variable.h"
#include "client/parse_error.h"
#include "ml/config/config_names.h"
#include "ml/other_value.h"
#include "pipeline/options/preset.h"

namespace gradmill::client {
namespace {

using pipeline::Preset;
using pipeline::presets;

Words positional_args(const Words& more = {}) {
  Words words = {"host", "9000", "data", "3", "75", "24", "0.0001"};
  words.insert(words.end(), more.begin(), more.end());
  return words;
}

/// Returns a positional command line that uses a mini-batch optimiser.
Words batches(const Words& more = {}) {
  Words words = positional_args({"--optimizer", "momentum"});
  words.insert(words.end(), more.begin(), more.end());
  return words;
}

/// Returns a positional command line for round-based training with the `fast` preset.
Words fast(const Words& more = {}) {
  Words words = {"host", "9000", "data", "62", "--preset", "fast"};
  words.insert(words.end(), more.begin(), more.end());
  return words;
}

Words submit_args(const Words& more = {}) {
  Words words = {"job", "submit", "train", "--coordinator", "host:9000", "--data", "data"};
  words.insert(words.end(), more.begin(), more.end());
  return words;
}

TrainRequest read(const Words& words) {
  return std::get<TrainRequest>(parse_request(words).value());
}

void expect_preset(const TrainRequest& request, const Preset& preset) {
  EXPECT_EQ(request.rounds, preset.rounds);
  EXPECT_EQ(request.rule, preset.rule);
  EXPECT_EQ(request.hidden, preset.hidden);
  EXPECT_EQ(request.server.optimizer, preset.server.optimizer);
  EXPECT_EQ(request.server.learning_rate, preset.server.learning_rate);
  EXPECT_EQ(request.server.momentum, preset.server.momentum);
  EXPECT_EQ(request.standardize, preset.standardize);
}

TEST(Request, PositionalFormDefaultsToFullBatchGradientDescent) {
  const TrainRequest request = read(positional_args());
  EXPECT_EQ(program::address_list(request.coordinators), "host:9000");
  EXPECT_EQ(request.tables.at(0), "data");
  EXPECT_EQ(request.rounds, 3U);
  EXPECT_EQ(request.hidden, std::vector<std::uint32_t>{24});
  EXPECT_EQ(request.early_stop, 0U);
  EXPECT_FALSE(request.standardize);
  EXPECT_TRUE(request.wait);
  const ml::TrainingConfig& rule = request.rule;
  EXPECT_EQ(rule.activation, ml::Activation::kRelu);
  EXPECT_EQ(rule.precision, ml::Precision::kFloat);
  EXPECT_EQ(rule.optimizer, ml::Optimizer::kGd);
  EXPECT_EQ(rule.learning_rate, 0.0001);
  EXPECT_EQ(rule.epochs, 75U);
  EXPECT_EQ(rule.steps_per_round, 0U);
  EXPECT_EQ(rule.batch_size, 0U);
  EXPECT_EQ(rule.weight_decay, 0);
  EXPECT_EQ(rule.label_smoothing, 0);
  EXPECT_EQ(rule.schedule, ml::Schedule::kConstant);
  EXPECT_EQ(rule.min_loss_change, 0.2);
  EXPECT_EQ(rule.seed, 1U);
  EXPECT_EQ(request.server.optimizer, ml::ServerOptimizer::kAverage);
  EXPECT_EQ(request.server.learning_rate, 1);
  EXPECT_EQ(request.server.momentum, 0);
}

TEST(Request, MiniBatchOptimizersHaveDefaults) {
  const TrainRequest request = read(batches());
  EXPECT_EQ(request.rule.optimizer, ml::Optimizer::kMomentum);
  EXPECT_EQ(request.rule.batch_size, 64U);
  EXPECT_EQ(request.rule.momentum, 0.9);
  EXPECT_EQ(request.rule.schedule, ml::Schedule::kConstant);
}

TEST(Request, ParsesEveryOption) {
  const TrainRequest request = read(batches({"--batch-size=16",
                                             "--momentum=0.8",
                                             "--weight-decay=0.01",
                                             "--label-smoothing=0.1",
                                             "--schedule=one-cycle",
                                             "--activation=sigmoid",
                                             "--precision=double",
                                             "--server-optimizer=momentum",
                                             "--server-learning-rate=0.7",
                                             "--server-momentum=0.6",
                                             "--standardize",
                                             "--early-stop=5",
                                             "--seed=7",
                                             "--id=j"}));
  EXPECT_EQ(request.rule.batch_size, 16U);
  EXPECT_EQ(request.rule.momentum, 0.8);
  EXPECT_EQ(request.rule.weight_decay, 0.01);
  EXPECT_EQ(request.rule.label_smoothing, 0.1);
  EXPECT_EQ(request.rule.schedule, ml::Schedule::kOneCycle);
  EXPECT_EQ(request.rule.activation, ml::Activation::kSigmoid);
  EXPECT_EQ(request.rule.precision, ml::Precision::kDouble);
  EXPECT_EQ(request.server.optimizer, ml::ServerOptimizer::kMomentum);
  EXPECT_EQ(request.server.learning_rate, 0.7);
  EXPECT_EQ(request.server.momentum, 0.6);
  EXPECT_TRUE(request.standardize);
  EXPECT_EQ(request.early_stop, 5U);
  EXPECT_EQ(request.rule.seed, 7U);
  EXPECT_EQ(request.job, "j");
}

TEST(Request, ValidationIntervalComesFromTheOptionOrThePreset) {
  EXPECT_EQ(read(positional_args()).validate_every, 1U);
  EXPECT_EQ(read(positional_args({"--validate-every", "5"})).validate_every, 5U);
  EXPECT_GT(read(fast()).validate_every, 1U);
  EXPECT_EQ(read(fast({"--validate-every", "1"})).validate_every, 1U);
}

TEST(Request, DefaultsDependOnTheServerOptimizer) {
  const ml::ServerRule momentum = read(positional_args({"--server-optimizer", "momentum"})).server;
  EXPECT_EQ(momentum.learning_rate, 1);
  EXPECT_EQ(momentum.momentum, 0.9);
  EXPECT_EQ(parse_error(positional_args({"--server-optimizer", "adam"})),
            "--server-optimizer: 'adam' is not average or momentum");
  EXPECT_EQ(read(positional_args({"--server-learning-rate", "0.5"})).server.learning_rate, 0.5);
}

TEST(Request, HiddenUnitsAreAList) {
  Words words = positional_args();
  words[5] = "256,128,65536";
  EXPECT_EQ(read(words).hidden, (std::vector<std::uint32_t>{256, 128, 65'536}));
  std::string most = "1";
  for (int n = 1; n < 63; ++n) {
    most += ",1";
  }
  words[5] = most;
  EXPECT_EQ(read(words).hidden.size(), 63U);
  for (const std::string& wrong : {most + ",1",
                                   std::string("0"),
                                   std::string(""),
                                   std::string(","),
                                   std::string("24,"),
                                   std::string(",24"),
                                   std::string("24,,24"),
                                   std::string("24, 24"),
                                   std::string("24;24"),
                                   std::string("-1"),
                                   std::string("65537"),
                                   std::string("2.5"),
                                   std::string(1'000'000, ',')}) {
    words[5] = wrong;
    EXPECT_EQ(parse_error(words).rfind("<h>: '", 0), 0U) << wrong.substr(0, 80);
  }
}

TEST(Request, StepsOverrideThePositionalEpochs) {
  const TrainRequest request = read(batches({"--steps-per-round", "8"}));
  EXPECT_EQ(request.rule.steps_per_round, 8U);
  EXPECT_EQ(request.rule.epochs, 0U);
}

TEST(Request, UsesTheDefaultRecipeWithoutRoundOptions) {
  EXPECT_TRUE(read(submit_args()).uses_default_recipe());
  EXPECT_TRUE(read({"host", "9000", "data", "--preset", "fast"}).uses_default_recipe());
  EXPECT_FALSE(read(submit_args({"--preset", "auto", "--rounds", "2"})).uses_default_recipe());
  EXPECT_TRUE(
      read({"host", "9000", "data", "--preset", "fast", "--epochs=2"}).uses_default_recipe());
  const TrainRequest changed = read({"train", "--search", "5", "a.csv", "b.csv", "--dropout", "0"});
  EXPECT_EQ(changed.search, 5U);
  EXPECT_EQ(changed.tables, (Words{"a.csv", "b.csv"}));
  EXPECT_EQ(changed.given, (decltype(changed.given){"dropout"}));
  EXPECT_THROW(static_cast<void>(read({"train", "--search", "a.csv"})), Error);
}

TEST(Request, ASingleHyperparameterAdjustsTheDefaultRecipe) {
  for (const std::string name :
       {"epochs", "learning-rate", "batch-size", "hidden", "weight-decay"}) {
    const TrainRequest request = read({"train", "a.csv", "--" + name, "50"});
    EXPECT_TRUE(request.uses_default_recipe()) << name;
    EXPECT_EQ(request.rule.optimizer, ml::Optimizer::kAdam) << name;
    EXPECT_EQ(request.given, (decltype(request.given){name == "learning-rate" ? "eta" : name}));
  }
  EXPECT_EQ(read(submit_args({"--epochs", "50"})).rule.epochs, 50U);
  EXPECT_TRUE(read(submit_args({"--preset", "fast", "--epochs", "50"})).uses_default_recipe());
}

TEST(Request, ASingleRoundOptionAdjustsTheFastPreset) {
  Preset preset = presets().front();
  expect_preset(read(submit_args({"--strategy=rounds", "--early-stop", "5"})), preset);
  preset.rounds = 100;
  expect_preset(read(submit_args({"--rounds", "100"})), preset);
}

TEST(Request, APresetSuppliesAllHyperparameters) {
  for (const Preset& preset : presets()) {
    const std::string name(preset.name);
    expect_preset(read({"host", "9000", "data", std::to_string(preset.rounds), "--preset", name}),
                  preset);
    expect_preset(read(submit_args({"--preset", name, "--rounds", std::to_string(preset.rounds)})),
                  preset);
  }
}

TEST(Request, ExplicitOptionsOverrideThePreset) {
  const Preset& preset = presets().front();
  const TrainRequest positional = read({"host", "9000", "data", "7", "2", "--preset", "fast"});
  EXPECT_EQ(positional.rounds, 7U);
  EXPECT_EQ(positional.rule.epochs, 2U);
  EXPECT_EQ(positional.rule.steps_per_round, 0U);
  EXPECT_EQ(positional.hidden, preset.hidden);
  EXPECT_EQ(positional.rule.learning_rate, preset.rule.learning_rate);
  const TrainRequest options = read(fast({"--hidden=8",
                                          "--learning-rate=0.5",
                                          "--steps-per-round=9",
                                          "--batch-size=3",
                                          "--schedule=cosine",
                                          "--label-smoothing=0",
                                          "--server-learning-rate=0.9"}));
  EXPECT_EQ(options.hidden, std::vector<std::uint32_t>{8});
  EXPECT_EQ(options.rule.learning_rate, 0.5);
  EXPECT_EQ(options.rule.steps_per_round, 9U);
  EXPECT_EQ(options.rule.epochs, 0U);
  EXPECT_EQ(options.rule.batch_size, 3U);
  EXPECT_EQ(options.rule.schedule, ml::Schedule::kCosine);
  EXPECT_EQ(options.rule.label_smoothing, 0);
  EXPECT_EQ(options.server.optimizer, preset.server.optimizer);
  EXPECT_EQ(options.server.learning_rate, 0.9);
  EXPECT_EQ(options.server.momentum, preset.server.momentum);
}

TEST(Request, ChangingTheOptimizerDropsInapplicablePresetValues) {
  EXPECT_EQ(parse_error(fast({"--optimizer", "adam"})),
            "--learning-rate: is required with the optimiser adam, because the default is tuned "
            "for momentum");
  EXPECT_EQ(read(fast({"--optimizer", "adam", "--learning-rate", "0.01"})).rule.batch_size,
            presets().front().rule.batch_size);
  const ml::TrainingConfig gd =
      read(fast({"--optimizer", "gd", "--learning-rate", "0.0001", "--epochs", "3"})).rule;
  EXPECT_EQ(gd.batch_size, 0U);
  EXPECT_EQ(gd.label_smoothing, 0);
  EXPECT_EQ(gd.schedule, ml::Schedule::kConstant);
  const ml::ServerRule server = read(fast({"--server-optimizer", "average"})).server;
  EXPECT_EQ(server.learning_rate, 1);
  EXPECT_EQ(server.momentum, 0);
}

TEST(Request, ErrorsNameTheInvalidArgument) {
  const std::vector<std::pair<Words, std::string>> wrong = {
      {{"host", "9000"}, "<dir> is required; see client --help"},
      {{"host", "9000", "data", "3", "75", "24"}, "<eta> is required; see client --help"},
      {{"host", "9000", "data"}, "<rounds> is required; see client --help"},
      {submit_args({"--optimizer", "gd"}), "--rounds: is required"},
      {fast({"--optimizer", "gd"}), "--epochs: is required"},
      {positional_args({"--optimizer", "lion"}),
       "--optimizer: 'lion' is not gd, sgd, momentum or adam"},
      {positional_args({"--preset", "finest"}),
       "--preset: 'finest' is not auto, fast, accurate or best"},
      {positional_args({"--activation", "gelu"}), "--activation: 'gelu'"},
      {positional_args({"--server-optimizer", "sgd"}), "--server-optimizer: 'sgd'"},
      {positional_args({"--server-learning-rate", "0"}), "--server-learning-rate: '0'"},
      {positional_args({"--early-stop", "0"}), "--early-stop: '0'"},
      {positional_args({"--validate-every", "0"}), "--validate-every: '0'"},
      {positional_args({"--validate-every", "2", "--early-stop", "3"}),
       "--validate-every: conflicts with another option; omit it or --early-stop"},
      {batches({"--schedule", "linear"}), "--schedule: 'linear'"},
      {batches({"--batch-size", "0"}), "--batch-size: '0'"},
      {batches({"--batch-size", "1e3"}), "--batch-size: '1e3'"},
      {batches({"--steps-per-round", "0"}), "--steps-per-round: '0'"},
      {batches({"--momentum", "1"}), "--momentum: '1'"},
      {batches({"--momentum", "nan"}), "--momentum: 'nan'"},
      {batches({"--weight-decay", "-1"}), "--weight-decay: '-1'"},
      {batches({"--label-smoothing", "1"}), "--label-smoothing: '1'"},
      {fast({"--server-momentum", "1"}), "--server-momentum: '1'"},
      {positional_args({"--min-loss-change", "inf"}), "--min-loss-change: 'inf'"},
  };
  for (const auto& [words, message] : wrong) {
    EXPECT_EQ(parse_error(words).rfind(message, 0), 0U)
        << parse_error(words) << "; wanted: " << message;
  }
}

TEST(Request, ErrorsNameBothConflictingOptions) {
  const std::vector<std::pair<Words, std::string>> wrong = {
      {positional_args({"--batch-size", "16"}),
       "--batch-size: applies only to mini-batch optimisers; omit it, or use --optimizer adam"},
      {positional_args({"--strategy", "ensemble"}),
       "<rounds>: applies only to training in rounds; omit it, or use --strategy rounds"},
      {positional_args({"--rounds", "3"}),
       "--rounds and <rounds> set the same value; use only one"},
      {positional_args({"--learning-rate", "3"}),
       "--learning-rate and <eta> set the same value; use only one"},
      {submit_args({"--preset", "fast", "--no-wait", "--output", "m"}),
       "--output cannot be used with --no-wait"},
  };
  for (const auto& [words, message] : wrong) {
    EXPECT_EQ(parse_error(words), message);
  }
}

TEST(Request, JobSubmitTrainMatchesThePositionalForm) {
  const TrainRequest request = read(submit_args({"--rounds=3",
                                                 "--epochs=75",
                                                 "--hidden=24,12",
                                                 "--learning-rate=0.0001",
                                                 "--id=follow",
                                                 "--no-wait"}));
  EXPECT_EQ(program::address_list(request.coordinators), "host:9000");
  EXPECT_EQ(request.tables.at(0), "data");
  EXPECT_EQ(request.rounds, 3U);
  EXPECT_EQ(request.rule.epochs, 75U);
  EXPECT_EQ(request.hidden, (std::vector<std::uint32_t>{24, 12}));
  EXPECT_EQ(request.rule.learning_rate, 0.0001);
  EXPECT_EQ(request.job, "follow");
  EXPECT_FALSE(request.wait);
  EXPECT_EQ(parse_error({"job", "submit"}),
            "job submit: a job type is required: train or predict; see gradmill job submit --help");
  EXPECT_EQ(parse_error({"job", "submit", "train", "--coordinator", "h:1"}),
            "--data is required; see gradmill job submit train --help");
}

TEST(Request, ReconnectTimeoutDefaultsToOneMinute) {
  EXPECT_EQ(read(positional_args()).reconnect_timeout.count(), 60'000);
  EXPECT_EQ(read(positional_args({"--reconnect-timeout", "0s"})).reconnect_timeout.count(), 0);
  EXPECT_EQ(
      read(submit_args({"--preset=fast", "--reconnect-timeout=2min"})).reconnect_timeout.count(),
      120'000);
}

TEST(Request, ParsesPriorityAndWeight) {
  EXPECT_EQ(read(submit_args({"--preset=fast"})).priority, JobPriority{});
  const JobPriority asked =
      read(submit_args({"--preset=fast", "--priority=-5", "--share=7"})).priority;
  EXPECT_EQ(asked, (JobPriority{.level = -5, .weight = 7}));
  EXPECT_EQ(parse_error(submit_args({"--preset=fast", "--priority=101"})),
            "--priority: '101' is not an integer from -100 to 100");
  EXPECT_EQ(parse_error(submit_args({"--preset=fast", "--share=0"})),
            "--share: '0' is not an integer from 1 to 1000");
}

TEST(Request, LrIsAnAliasOfLearningRate) {
  for (const char* const option : {"--learning-rate", "--lr"}) {
    EXPECT_EQ(read({"train", "a.csv", option, "0.25"}).rule.learning_rate, 0.25) << option;
    EXPECT_TRUE(parse_error({"train", "a.csv", option, "0"}).starts_with("--learning-rate: '0'"));
  }
}

TEST(Request, TargetIsAnAliasOfLabel) {
  EXPECT_EQ(read({"train", "a.csv", "--target", "price"}).columns.label, "price");
  EXPECT_EQ(parse_error({"train", "a.csv", "--task=regression", "--targets=2", "--target=price"}),
            "--targets: conflicts with another option; omit it or --label");
  EXPECT_EQ(parse_error({"train", "a.csv", "--targets", "price"}),
            "--targets: 'price' is not a number of columns; did you mean '--target'?");
}

TEST(Request, ThreadsDefaultToOmpNumThreads) {
  const program::ScopedVariable scoped("OMP_NUM_THREADS", "3");
  EXPECT_EQ(read({"train", "a.csv"}).threads, 3);
  EXPECT_EQ(read({"train", "a.csv", "--threads", "2"}).threads, 2);
}

}  // namespace
}  // namespace gradmill::client
