#include "job/task.h"

#include <cmath>
#include <memory>
#include <stop_token>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "job/execution/task_runner.h"
#include "ml/ensemble/fit_record.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "ml/random_shard.h"
#include "model/formats/shard_blob.h"

namespace gradmill::job {
namespace {

class FitTask : public testing::Test {
 protected:
  [[nodiscard]] RunResult run(const TaskControl& control = {}) const {
    const Blob shard = make_blob(formats::encode_shard(ml::random_shard(40, rule.topology, 1)));
    TaskResources resources;
    resources.shard = [&] { return prepare_shard(shard, task.input); };
    return TaskRunner(1).run(task.key, task.input, resources, control);
  }

  static std::stop_token requested() {
    std::stop_source source;
    source.request_stop();
    return source.get_token();
  }

  const ml::TrainingConfig rule = {.topology = {{3, 4, 2}},
                                   .optimizer = ml::Optimizer::kAdam,
                                   .learning_rate = 0.01,
                                   .epochs = 3,
                                   .batch_size = 8,
                                   .members = 2};
  Task task = {.key = {1, 1},
               .input = {.operation = Operation::kFit,
                         .learner = std::make_shared<ml::MlpLearner>(rule),
                         .weights = make_blob(ml::encode_fit_request({{.fold = 1}}))}};
};

TEST_F(FitTask, ResumesFromACheckedCheckpoint) {
  const RunResult expected = run();
  RunResult first = run({.yield = requested()});
  ASSERT_EQ(first.state, TaskState::kYielded);
  EXPECT_EQ(check_result(task, first.state, first.result), "");
  EXPECT_EQ(first.result.output.ref.digest, sha256(*first.result.output.bytes));
  task.input.checkpoint = first.result.output;
  EXPECT_GT(run({.yield = requested()}).result.progress.fraction, first.result.progress.fraction);
  EXPECT_EQ(*run().result.output.bytes, *expected.result.output.bytes);
}

TEST_F(FitTask, CancellationWinsOverYielding) {
  EXPECT_EQ(run({.stop = requested(), .yield = requested()}).state, TaskState::kCancelled);
}

TEST_F(FitTask, RejectsInconsistentInputs) {
  task.input.operation = Operation::kTrainShard;
  EXPECT_THAT([&] { return run(); },
              testing::ThrowsMessage<Error>(testing::HasSubstr("no hyperparameters")));
  task.input.operation = Operation::kFit;
  task.input.weights = make_blob("abcd");
  EXPECT_THAT([&] { return run(); },
              testing::ThrowsMessage<Error>(testing::HasSubstr("malformed")));
}

TEST_F(FitTask, RejectsDefectiveResults) {
  TaskResult result = {.output = make_blob("this is not a checkpoint")};
  const auto defect = [&] { return check_result(task, TaskState::kYielded, result); };
  EXPECT_THAT(defect(), testing::HasSubstr("corrupt checkpoint"));
  task.input.operation = Operation::kTrainShard;
  EXPECT_THAT(defect(), testing::HasSubstr("not resumable"));
  result.progress.curve = {{1, NAN, 0}};
  EXPECT_THAT(defect(), testing::HasSubstr("curve"));
  result.compute_seconds = -1;
  EXPECT_THAT(defect(), testing::HasSubstr("timings"));
}

}  // namespace
}  // namespace gradmill::job
