#include <cstdint>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "job/kind_driver.h"
#include "ml/parameter_bytes.h"
#include "model/formats/shard_blob.h"
#include "protocol/row_mark.h"

namespace gradmill::job {
namespace {

/// Each row's only feature is its index, and the model predicts the parity of that feature.
class BatchPrediction : public KindDriver {
 protected:
  using Labels = std::vector<std::uint16_t>;

  void start(std::uint32_t batch_rows, const std::vector<Labels>& shards) {
    PredictionPlan& plan = specification->plan.emplace<PredictionPlan>();
    plan.model.labels = {"even", "odd"};
    plan.batch_rows = batch_rows;
    plan.labelled = true;
    std::vector<Blob> blobs;
    std::uint8_t row = 0;
    for (const Labels& labels : shards) {
      std::vector<std::uint8_t> values(labels.size());
      std::generate(values.begin(), values.end(), [&] { return row++; });
      blobs.push_back(make_blob(
          formats::encode_shard({.rows = static_cast<std::uint32_t>(labels.size()),
                                 .features = 1,
                                 .classes = *std::max_element(labels.begin(), labels.end()) + 1U,
                                 .values = values,
                                 .labels = labels})));
      specification->shards.push_back(blobs.back().ref);
      definition.shard_rows.push_back(labels.size());
    }
    load = loader_of(blobs);
    submit();
  }

  void predict(TaskKey key) {
    TaskInput input = tasks.at(key).input;
    tasks.at(key).prepare(input, load);
    Labels classes;
    for (const char value : input.batch.value().values) {
      classes.push_back(value % 2 == 0 ? 0 : 1);
    }
    finish(key,
           ml::bytes_from<std::uint16_t>(classes) +
               ml::bytes_from<float>(std::vector(classes.size(), 1.0F)));
  }

  void predict_rest_backwards() {
    while (!tasks.empty()) {
      predict(tasks.rbegin()->first);
    }
    settle();
  }

  [[nodiscard]] std::vector<std::uint64_t> batch_sizes() const {
    std::vector<std::uint64_t> sizes;
    for (const auto& [key, task] : tasks) {
      sizes.push_back(task.rows);
    }
    return sizes;
  }

  /// Returns one digit per durable row, or '-' for an error.
  [[nodiscard]] std::string predicted() const {
    const PredictionLayout layout;
    std::string text;
    for (const auto& [first_row, bytes] : outputs) {
      EXPECT_EQ(first_row, text.size());
      for (std::size_t row = 0; row < bytes.size() / layout.row_bytes(); ++row) {
        const auto prediction = unpacked(bytes, layout).at(row);
        text += prediction ? std::to_string(prediction->index) : "-";
      }
    }
    return text;
  }
};

TEST_F(BatchPrediction, KeepsRowOrderAndAppliesLabelsAndMarks) {
  constexpr std::uint16_t kNoLabel = label_of(RowMark::kNoLabel, 2);
  constexpr std::uint16_t kIncomplete = label_of(RowMark::kIncomplete, 2);
  start(2, {{0, 1, 1}, {kNoLabel, 0, kIncomplete, 0}});
  EXPECT_THAT(batch_sizes(), testing::ElementsAre(2, 1, 2, 2));
  EXPECT_EQ(kind->task_name({1, 2}), "the batch of rows 4 to 5");
  predict_rest_backwards();
  EXPECT_EQ(predicted(), "01010-0");
  EXPECT_EQ(outcome.value().message, "all 7 rows predicted; 80.00 % match their labels");
}

TEST_F(BatchPrediction, CommitsPeriodicallyAndResumesAfterTheDurableRows) {
  start(3, {Labels(8)});
  predict({1, 0});
  predict({1, 2});
  EXPECT_TRUE(computations.empty());
  EXPECT_EQ(kind->progress().rows_done, 5U) << "rows count in any order";
  EXPECT_EQ(kind->progress().fraction, 0.625);
  now = timer.value();
  send(TimerExpired{});
  settle();
  restart();
  EXPECT_THAT(batch_sizes(), testing::ElementsAre(3, 2));
  predict_rest_backwards();
  EXPECT_EQ(predicted(), "01010101");
  EXPECT_EQ(durable.summary.misclassified, 4U);
}

TEST_F(BatchPrediction, ANewBatchSizeAppliesAfterTheLastFinishedBatch) {
  start(1, {Labels(9)});
  predict({1, 1});
  send(BatchSizeChanged{5});
  EXPECT_EQ(commits.at(0).summary.batch_rows, 5U);
  EXPECT_THAT(batch_sizes(), testing::ElementsAre(1, 5, 2));
  predict_rest_backwards();
  EXPECT_EQ(predicted(), "010101010");
}

TEST_F(BatchPrediction, AStragglerStopsTheWindow) {
  start(1, {Labels(4200)});
  while (tasks.size() > 1) {
    predict(tasks.rbegin()->first);
  }
  EXPECT_LT(kind->progress().tasks_done, 4199U);
  predict_rest_backwards();
  EXPECT_EQ(predicted().size(), 4200U);
}

TEST_F(BatchPrediction, RejectsInvalidPredictions) {
  start(1, {Labels(1)});
  const auto& verify = tasks.at({1, 0}).verify;
  EXPECT_THAT(verify({.output = make_blob("abc")}), testing::HasSubstr("3 bytes"));
  EXPECT_THAT(verify({.output = make_blob("abcdef")}), testing::HasSubstr("invalid predictions"));
}

}  // namespace
}  // namespace gradmill::job
