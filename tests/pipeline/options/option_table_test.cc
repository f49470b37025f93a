// python/tests/test_options.py checks the effect of each option in each interface.
#include "pipeline/options/option_table.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "pipeline/test_tables.h"

namespace gradmill::pipeline {
namespace {

/// Plans a job on a small table, and returns the cause of its rejection.
Diagnostic rejection_of(const OptionValues& values) try {
  const std::string rows = text_of(tree_rows(60));
  static_cast<void>(job_of({rows}, parse_training_options(values), rows));
  return {};
} catch (const Error& error) {
  return error.diagnostic();
}

TEST(OptionTable, EveryOptionRejectsAMalformedValue) {
  for (const Option& option : option_table()) {
    const Diagnostic cause =
        rejection_of({{option.name, option.type == OptionType::kText ? "" : ","}});
    EXPECT_EQ(cause.code, "invalid_option") << option.name;
    EXPECT_EQ(cause.option, option.name);
  }
}

TEST(OptionTable, ListsKeepCommasAndBackslashes) {
  const std::vector<std::string> names = {"x, in m", "a\\", "\\,", "b"};
  EXPECT_EQ(parse_training_options({{"ignore", join_list(names)}}).columns.ignored, names);
  EXPECT_EQ(split_list("\\N,?"), (std::vector<std::string>{"\\N", "?"}));
}

TEST(OptionTable, OnlyRoundsAndFullBatchDescentImplyRounds) {
  EXPECT_EQ(parse_training_options({{"rounds", "2"}}).strategy, Strategy::kRounds);
  EXPECT_EQ(parse_training_options(
                {{"optimizer", "gd"}, {"preset", "fast"}, {"epochs", "1"}, {"learning_rate", "1"}})
                .strategy,
            Strategy::kRounds);
  EXPECT_EQ(rejection_of({{"early_stop", "2"}}).remedy,
            (Remedy{"strategy", "rounds", "omit it, or use {}"}));
  EXPECT_EQ(rejection_of({{"strategy", "ensemble"}, {"optimizer", "gd"}}).code,
            "conflicting_options");
  EXPECT_TRUE(
      parse_training_options({{"strategy", "rounds"}, {"members", "2"}}).uses_default_recipe());
  EXPECT_FALSE(
      parse_training_options({{"strategy", "rounds"}, {"early_stop", "2"}}).uses_default_recipe());
}

TEST(OptionTable, AnOptionWithoutEffectIsAnError) {
  struct Case {
    std::string option;
    std::string value;
    OptionValues context{};
  };
  const std::vector<Case> cases = {
      {"rounds", "2", {{"strategy", "ensemble"}}},
      {"standardize", "true"},
      {"budget", "1s", {{"rounds", "2"}}},
      {"momentum", "0.5"},
      {"min_loss_change", "0"},
      {"input_l1", "1", {{"optimizer", "sgd"}, {"learning_rate", "1"}}},
      {"input_l1",
       "1",
       {{"strategy", "rounds"},
        {"early_stop", "2"},
        {"optimizer", "adam"},
        {"learning_rate", "1"}}},
      {"sample_weight", "size", {{"optimizer", "gd"}}},
      {"server_momentum", "0.5", {{"rounds", "2"}, {"server_optimizer", "average"}}},
      {"targets", "2"},
      {"label_smoothing", "0.1", {{"label", "size"}}},
      {"class_weight", "balanced", {{"label", "size"}}},
      {"dropout_anneal", "0.5", {{"dropout", "0"}}},
      {"time", "3", {{"rounds", "2"}}},
      {"embedding_rate", "1"},
      {"category_dropout", "0.5"},
      {"text_dropout", "0.5"},
  };
  for (auto [option, value, values] : cases) {
    values[option] = value;
    const Diagnostic cause = rejection_of(values);
    EXPECT_EQ(cause.code, "inapplicable_option") << option << ": " << cause.message;
    EXPECT_EQ(cause.option, option);
  }
}

}  // namespace
}  // namespace gradmill::pipeline
