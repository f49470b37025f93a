// Prediction jobs on images and texts: their shards, tasks and errors.
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "job/kind_driver.h"
#include "ml/parameter_bytes.h"
#include "model/formats/item_shard.h"
#include "pipeline/predict/prediction_job.h"

namespace gradmill::job {
namespace {

ServedModel image_classifier() {
  return {.model = "images",
          .version = 1,
          .file = make_blob("file").ref,
          .features = 1,
          .labels = {"cat", "dog"},
          .layout = {.probabilities = 2},
          .backbone = BackboneInfo{.embedding = 2}};
}

pipeline::ItemSet cats_of_sizes(const std::vector<std::size_t>& sizes) {
  pipeline::ItemSet items;
  for (const std::size_t size : sizes) {
    items.push_back(
        {std::to_string(items.size()), "cat", [size] { return std::string(size, 'x'); }});
  }
  return items;
}

class ItemJob : public KindDriver {
 protected:
  void start(const std::vector<std::size_t>& sizes, const PredictionPlan& plan) {
    const pipeline::PredictionJob job = pipeline::make_item_job(cats_of_sizes(sizes), plan);
    *specification = job.specification;
    for (const Blob& shard : job.blobs) {
      definition.shard_rows.push_back(formats::view_item_shard(*shard.bytes).items.rows);
    }
    load = loader_of(job.blobs);
    submit();
  }

  /// Returns the sizes of each task's items.
  [[nodiscard]] std::vector<std::vector<std::size_t>> item_sizes() const {
    std::vector<std::vector<std::size_t>> sizes;
    for (const auto& [key, task] : tasks) {
      TaskInput input = task.input;
      task.prepare(input, load);
      check_rows(input.batch.value());
      sizes.emplace_back();
      for (const ItemView& item : split_items(input.batch.value().values)) {
        sizes.back().push_back(item.bytes.size());
      }
    }
    return sizes;
  }
};

TEST_F(ItemJob, BatchesOfAnySizeFitInACall) {
  using Sizes = std::vector<std::vector<std::size_t>>;
  constexpr std::size_t kLarge = 5U << 20U;
  start({1, 2, 3, 4, kLarge, kItemBytesMax, kItemBytesMax + 1}, {image_classifier(), 2});
  EXPECT_EQ(item_sizes(), (Sizes{{1, 2}, {3, 4}, {kLarge}, {kItemBytesMax}, {0}}));
  send(BatchSizeChanged{1000});
  EXPECT_EQ(item_sizes(), (Sizes{{1, 2, 3, 4}, {kLarge}, {kItemBytesMax}, {0}}));
}

TEST_F(ItemJob, AnItemErrorIsNotScoredAndKeepsItsCause) {
  const ServedModel model = image_classifier();
  start({1, 0}, {.model = model, .labelled = true});
  Predictions predictions = {std::string(4, '\0'), ml::bytes_from<float>(std::vector(4, 0.5F))};
  mark_error(predictions, model.layout, 1, RowError::kUnreadable);
  finish({1, 0}, packed(predictions));
  settle();
  EXPECT_EQ(outcome.value().message, "all 2 rows predicted; 100.00 % match their labels");
  EXPECT_EQ(unpacked(outputs.at(0), model.layout).error_at(1), RowError::kUnreadable);
}

TEST_F(ItemJob, AnEmbeddingJobIsDistinctAndRequiresFiniteOutput) {
  start({1}, pipeline::embedding_plan(image_classifier()));
  EXPECT_NE(
      job_digest(*specification),
      job_digest(pipeline::make_item_job(cats_of_sizes({1}), {image_classifier()}).specification));
  const Task& task = tasks.at({1, 0});
  EXPECT_EQ(task.input.operation, Operation::kEmbed);
  const auto defect = [&](float last) {
    return task.verify(
        {.output = make_blob(ml::bytes_from<float>(std::vector{-3.0F, last, 0.0F}))});
  };
  EXPECT_EQ(defect(7), "");
  EXPECT_THAT(defect(std::numeric_limits<float>::infinity()), testing::HasSubstr("not finite"));
}

TEST(ItemShards, RejectTruncatedAndTrailingBytes) {
  const std::string bytes(
      *pipeline::make_item_job(cats_of_sizes({3, 0}), {image_classifier()}).blobs.at(0).bytes);
  EXPECT_THAT(formats::view_item_shard(bytes).names, testing::ElementsAre("0", "1"));
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_THROW(std::ignore = formats::view_item_shard(bytes.substr(0, size)), Error) << size;
  }
  EXPECT_THROW(std::ignore = formats::view_item_shard(bytes + std::string(4, '\0')), Error);
}

TEST(ItemChunks, AreBoundedByRowsAndBytes) {
  ItemBatch batch;
  for (const std::size_t size :
       std::vector<std::size_t>{1, 2, 5000, kItemBytesMax, kItemBytesMax + 1}) {
    batch.add({.bytes = std::string(size, 'x')});
  }
  const std::vector<RawRows> chunks = item_chunks(batch.view(), 2);
  ASSERT_EQ(chunks.size(), 4U);
  EXPECT_EQ(chunks[1].values, row_range(batch.view(), 2, 1).values);
  EXPECT_EQ(split_items(chunks[3].values).at(0).error, RowError::kTooLarge);
}

TEST(RowErrors, SurviveEveryLayout) {
  ServedModel model = image_classifier();
  for (const PredictionLayout& layout :
       std::vector<PredictionLayout>{{},
                                     {.target_count = 2},
                                     {.probabilities = 2},
                                     {.probabilities = 2, .has_warnings = true},
                                     embedding_layout(3)}) {
    model.layout = layout;
    Predictions rows = {std::string(2 * layout.class_bytes(), '\0'),
                        std::string(2 * layout.value_bytes(), '\0')};
    for (std::uint32_t code = 0; code < kRowErrorCount; ++code) {
      mark_error(rows, layout, 0, static_cast<RowError>(code));
      const PredictionsView view = rows.view(layout);
      check_predictions(view, 2, model);
      EXPECT_FALSE(view.at(0));
      EXPECT_EQ(view.error_at(0), static_cast<RowError>(code));
      EXPECT_FALSE(view.error_at(1));
    }
  }
}

}  // namespace
}  // namespace gradmill::job
