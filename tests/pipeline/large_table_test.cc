#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/file_mapping.h"
#include "base/spilled_bytes.h"
#include "model/formats/small_model.h"
#include "pipeline/plan/recipe.h"
#include "pipeline/test_tables.h"

namespace gradmill::pipeline {
namespace {

/// Returns the default plan for 28 numeric columns with three bins each.
EnsembleRecipe plan_for_numeric_rows(std::size_t rows, const OptionValues& values = {}) {
  DataShape data = {.rows = rows, .features = 28, .outputs = 2, .columns = 28};
  data.inputs.fields.assign(28, {.encoding = ml::InputEncoding::kNumber, .edges = {-2, -1, 1, 2}});
  return ensemble_recipe(data, parse_training_options(values));
}

TEST(LargeJob, HasTheSameCandidatesUnderBothStrategiesAtEverySize) {
  for (const std::size_t rows : {20'000U, 200'000U, 2'000'000U, 200'000'000U}) {
    const EnsembleRecipe whole = plan_for_numeric_rows(rows, {{"strategy", "ensemble"}});
    const EnsembleRecipe in_rounds = plan_for_numeric_rows(rows, {{"strategy", "rounds"}});
    EXPECT_EQ(whole.networks.size(), 3U);
    for (std::size_t n = 0; n < whole.networks.size(); ++n) {
      ml::TrainingConfig network = in_rounds.networks.at(n);
      network.epochs = whole.networks[n].epochs;
      EXPECT_EQ(network, whole.networks[n]);
    }
    EXPECT_TRUE(in_rounds.portfolio.may_grow);
    EXPECT_EQ(whole.shards, 1U);
    EXPECT_GT(in_rounds.shards, 1U);
  }
}

TEST(LargeJob, RunsInRoundsAndHasTrees) {
  EXPECT_EQ(plan_for_numeric_rows(100'000).shards, 1U);
  EXPECT_EQ(plan_for_numeric_rows(1'000'000).shards, 16U);
  EXPECT_EQ(plan_for_numeric_rows(200'000'000).portfolio.candidates.back()->name(), "trees");
  EXPECT_GT(plan_for_numeric_rows(10'000'000).shards, 16U);
  EXPECT_GT(plan_for_numeric_rows(200'000'000).shards, 300U);
}

TEST(LargeJob, TrainsIdenticallyFromDiskAndFromMemory) {
  const std::string text = text_of(tree_rows(600));
  const auto is_on_disk = [](const Blob& blob) { return is_in_temporary_file(blob.bytes->data()); };
  for (TrainingOptions options : {small_recipe(), small_rounds()}) {
    options = with(options, {{"epochs", "2"}});
    const formats::ModelFile expected = model_of(job_of({text}, options));
    const SharedBytes filler = share_or_spill(std::string(kUnspilledBytesMax, 'x'));
    const TrainingJob job = job_of({text}, options);
    EXPECT_TRUE(std::ranges::all_of(job.blobs, is_on_disk));
    EXPECT_EQ(formats::parameters_of(model_of(job)), formats::parameters_of(expected));
  }
}

}  // namespace
}  // namespace gradmill::pipeline
