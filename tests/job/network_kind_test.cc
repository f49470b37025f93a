#include <gtest/gtest.h>

#include "gradmill/network.h"
#include "job/kind_driver.h"
#include "job/task_runner.h"

namespace gradmill::job {
namespace {

class NetworkJob : public KindDriver {
 protected:
  void SetUp() override {
    const NetworkTask task = network.make_task(data, options, {});
    shard = make_blob(task.data);
    fit = make_blob(task.fit);
    *specification = {NetworkPlan{fit.ref}, {shard.ref}};
    definition.shard_rows = {4};
    load = loader_of({fit});
    submit();
  }

  /// Runs the job's task as a node would: to its end, or for one step.
  Blob run(TaskState until) {
    const Task& task = tasks.at(key);
    TaskInput input = task.input;
    input.weights.bytes = fit.bytes;
    TaskResources resources;
    resources.shard_bytes = [this] { return shard.bytes; };
    const std::stop_source yield;
    if (until == TaskState::kYielded) {
      yield.request_stop();
    }
    RunResult attempt = TaskRunner(1).run(key, input, resources, {.yield = yield.get_token()});
    EXPECT_EQ(attempt.state, until);
    EXPECT_EQ(check_result(task, attempt.state, attempt.result), "");
    EXPECT_LE(attempt.result.output.ref.bytes, task.output_bytes_max);
    return attempt.result.output;
  }

  const TaskKey key = {1, 0};
  const std::vector<float> features = {0, 0, 0, 1, 1, 0, 1, 1};
  const std::vector<std::int32_t> labels = {0, 1, 1, 0};
  const NetworkData<float> data = {.features = {4, 2, features}, .labels = labels};
  const NetworkFitOptions options = {.batch_size = 2, .max_epochs = 3};
  NeuralNetwork<float> network{NetworkSpec{.units = {2, 5, 2}}, 1};
  Blob shard;
  Blob fit;
};

TEST_F(NetworkJob, ResumesFromItsStoredCheckpointWithTheSameResult) {
  const Blob checkpoint = run(TaskState::kYielded);
  send(TaskCheckpointed{key, checkpoint});
  settle();
  restart();
  EXPECT_NE(run(TaskState::kYielded).ref, checkpoint.ref);
  finish(key, std::string(*run(TaskState::kDone).bytes));
  settle();
  EXPECT_TRUE(outcome.value().succeeded);

  NeuralNetwork<float> expected = network;
  NetworkFitState<float> state;
  expected.fit(data, options, state);
  EXPECT_EQ(network.load_result(outputs.at(kWeightsOutput)).history.losses, state.history.losses);
  EXPECT_EQ(network.parameters(), expected.parameters());

  restart();
  EXPECT_TRUE(tasks.empty());
  EXPECT_TRUE(outcome.value().succeeded);
}

TEST_F(NetworkJob, LimitsTheRateOfCheckpointCommits) {
  const TaskCheckpointed yielded = {key, run(TaskState::kYielded)};
  send(yielded);
  settle();
  send(yielded);
  EXPECT_TRUE(commits.empty());
  for (int n = 0; n < 2; ++n) {  // The second commit must wait until the first is durable.
    now += std::chrono::minutes(1);
    send(yielded);
    EXPECT_EQ(commits.size(), 1U);
  }
}

TEST_F(NetworkJob, RejectsUnfinishedAndCorruptResults) {
  EXPECT_EQ(tasks.at(key).verify({.output = run(TaskState::kYielded)}), "sent an unfinished fit");
  std::string result(*run(TaskState::kDone).bytes);
  result[result.size() / 2] ^= 1;
  EXPECT_EQ(tasks.at(key).verify({.output = make_blob(result)}), "sent a corrupt fit");
}

}  // namespace
}  // namespace gradmill::job
