#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/file_mapping.h"
#include "base/spilled_bytes.h"
#include "engine/plan/recipe.h"
#include "engine/plan/row_split.h"
#include "engine/test_tables.h"
#include "model/formats/small_model.h"

namespace gradmill::engine {
namespace {

/// Returns the default plan for 28 numeric columns with three bins each.
RoundsPlan plan_for_numeric_rows(std::size_t rows) {
  DataShape data = {.rows = rows, .features = 28, .outputs = 2, .columns = 28};
  data.inputs.fields.assign(28, {.encoding = ml::InputEncoding::kNumber, .edges = {-2, -1, 1, 2}});
  TrainingOptions options;
  options.rule = default_recipe_rule();
  return std::get<RoundsPlan>(plan_for(data, options).specification.plan);
}

TEST(LargeJob, KeepsItsBinsAndWorksInProportionToItsRows) {
  const auto epochs_of = [](std::size_t rows) {
    const RoundsPlan plan = plan_for_numeric_rows(rows);
    EXPECT_EQ(plan.rule.topology.features(), 28U * 4);
    const std::size_t trained = recipe_shard_count(rows, 28) * plan.rounds *
                                plan.rule.steps_per_round * plan.rule.batch_size;
    const double epochs = static_cast<double>(trained) / static_cast<double>(rows);
    EXPECT_LT(plan.rounds, 34 * epochs);  // Every round shuffles all rows.
    return epochs;
  };
  EXPECT_NEAR(epochs_of(20'000'000), epochs_of(2'000'000), 0.2);
  EXPECT_NEAR(epochs_of(200'000'000), epochs_of(2'000'000), 0.2);
}

TEST(LargeJob, CanUseMoreThanSixteenSlots) {
  EXPECT_EQ(recipe_shard_count(500'000, 28), 16U);
  EXPECT_EQ(recipe_shard_count(2'000'000, 28), 40U);
  EXPECT_EQ(recipe_shard_count(20'000'000, 28), 64U);
  EXPECT_GT(recipe_shard_count(200'000'000, 28), 300U);
}

TEST(LargeJob, FitsItsEncoderToAnEvenSample) {
  EXPECT_EQ(encoder_sample({5, 3, 4}), (model::Rows{5, 3, 4}));
  const model::Rows sample = encoder_sample(model::rows_from(0, 1'500'000));
  ASSERT_EQ(sample.size(), 1'000'000U);
  EXPECT_EQ(sample[500'000], 750'000U);
}

TEST(LargeJob, TrainsIdenticallyFromDiskAndFromMemory) {
  const std::string text = text_of(tree_rows(600));
  const auto is_on_disk = [](const Blob& blob) { return is_in_temporary_file(blob.bytes->data()); };
  for (TrainingOptions options : {small_recipe(), small_rounds()}) {
    options.rule.epochs = 2;
    const formats::ModelFile expected = model_of(job_of({text}, options));
    const SharedBytes filler = share_or_spill(std::string(kUnspilledBytesMax, 'x'));
    const TrainingJob job = job_of({text}, options);
    EXPECT_TRUE(std::ranges::all_of(job.blobs, is_on_disk));
    EXPECT_EQ(formats::parameters_of(model_of(job)), formats::parameters_of(expected));
  }
}

}  // namespace
}  // namespace gradmill::engine
