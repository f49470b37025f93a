// Defines a kind of job that the production code does not know, and runs it on both executors.
#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "api/local/local_executor.h"
#include "base/overload.h"
#include "coordinator/scheduler/scheduler.h"
#include "ml/ensemble/learner.h"
#include "ml/random_shard.h"
#include "ml/train_shard.h"
#include "model/formats/shard_blob.h"

namespace gradmill::job {
namespace {

constexpr std::uint32_t kSweepSize = 4;

/// Trains with the learning rates 10^-4 to 10^-1, and outputs the index of the rate with the lowest
/// loss. Each loss is committed, so a resumed sweep tries only the remaining rates.
class LearningRateSweep final : public Kind {
 public:
  explicit LearningRateSweep(const DurableState& state) {
    for (const auto& [index, entry] : state.entries) {
      losses_[index] = std::stod(entry.document);
    }
  }

  void handle(Event event, TimePoint /*now*/, Effects& effects) override {
    if (std::holds_alternative<Started>(event)) {
      add_tasks(effects);
    } else if (const auto* task = std::get_if<TaskFinished>(&event)) {
      losses_[task->key.index] = task->result.loss;
      effects.commits.emplace_back().entries[task->key.index] =
          Entry{std::to_string(task->result.loss)};
    } else {
      return;
    }
    if (losses_.size() == kSweepSize) {
      effects.computations.push_back(
          {[losses = losses_](const auto&, const auto&) { return choose_best(losses); }});
    }
  }

  [[nodiscard]] Progress progress() const override {
    return {1, static_cast<std::uint32_t>(losses_.size())};
  }
  [[nodiscard]] std::string task_name(TaskKey key) const override {
    return "rate " + std::to_string(key.index + 1);
  }

 private:
  void add_tasks(Effects& effects) const {
    ml::TrainingConfig rule = {.topology = {{8, 2}},
                               .optimizer = ml::Optimizer::kSgd,
                               .learning_rate = 1e-4,
                               .epochs = 20,
                               .batch_size = 16};
    const Blob weights = make_blob(ml::initial_parameter_bytes(rule));
    for (std::uint32_t index = 0; index < kSweepSize; ++index, rule.learning_rate *= 10) {
      if (!losses_.contains(index)) {
        effects.tasks.push_back(
            {.key = {1, index},
             .input = {.rule = std::make_shared<ml::TrainingConfig>(rule), .weights = weights},
             .output_bytes_max = weights.ref.bytes});
      }
    }
  }

  static Continuation choose_best(const std::map<std::uint32_t, double>& losses) {
    const auto best = std::min_element(
        losses.begin(), losses.end(), [](auto a, auto b) { return a.second < b.second; });
    return [index = best->first](TimePoint /*now*/, Effects& effects) {
      effects.commits.emplace_back().outputs[0] = make_blob(std::to_string(index));
      effects.outcome = Outcome{true, "succeeded", "all rates tried"};
    };
  }

  std::map<std::uint32_t, double> losses_;
};

RunResult run_sweep_task(TaskKey key, const TaskInput& input) {
  const Blob shard = make_blob(formats::encode_shard(ml::random_shard(16, 8, 2, 1)));
  TaskResources resources;
  resources.shard = [&] { return prepare_shard(shard, input); };
  return TaskRunner(1).run(key, input, resources, {});
}

class CustomKind : public testing::Test {
 protected:
  std::optional<Outcome> execute() {
    LearningRateSweep sweep(state);
    return pipeline::execute_locally(sweep, options);
  }

  const BlobRef best_rate = make_blob("3").ref;
  DurableState state;
  pipeline::ExecutorOptions options = {
      .run_task =
          [](TaskKey key, const TaskInput& input, const auto&, int) {
            return run_sweep_task(key, input);
          },
      .on_commit = [this](const Commit& commit) { state.apply(commit); }};
};

TEST_F(CustomKind, RunsInProcess) {
  options.workers = 3;
  EXPECT_TRUE(execute().value().succeeded);
  EXPECT_EQ(state.outputs.at(0), best_rate);
}

TEST_F(CustomKind, StopsAndResumesInProcess) {
  std::stop_source stop;
  options.stop = stop.get_token();
  options.on_commit = [&](const Commit& commit) {
    state.apply(commit);
    stop.request_stop();
  };
  EXPECT_FALSE(execute());
  EXPECT_EQ(state.entries.size(), 1U);
  options.stop = {};
  EXPECT_TRUE(execute().value().succeeded);
  EXPECT_EQ(state.outputs.at(0), best_rate);
}

TEST_F(CustomKind, AYieldedTaskContinuesWithItsCheckpointInProcess) {
  options.run_task = [](TaskKey key, const TaskInput& input, const auto&, int) {
    return input.checkpoint ? run_sweep_task(key, input)
                            : RunResult{TaskState::kYielded, {make_blob("halfway")}};
  };
  EXPECT_TRUE(execute().value().succeeded);
  EXPECT_EQ(state.outputs.at(0), best_rate);
}

TEST_F(CustomKind, ExceptionsReachTheCallerInProcess) {
  options.workers = 3;
  options.on_commit = [](const Commit&) { throw std::length_error("full"); };
  EXPECT_THROW(execute(), std::length_error);
}

/// Performs an action at once, and returns the scheduler's response.
coordinator::Actions perform(coordinator::Scheduler& scheduler, const coordinator::Action& action) {
  using namespace coordinator;
  const auto watch = [&](const WatchNode& node) {
    const NodeHello hello = {node.address.text(), ml::arithmetic_id()};
    return scheduler.heartbeat(node.node, {hello}, {});
  };
  const auto start = [&](const StartAttempt& attempt) {
    const RunResult run = run_sweep_task(attempt.task->key, attempt.request.input);
    return scheduler.attempt_ended(attempt.node, attempt.request.id, {.result = run.result}, {});
  };
  const auto compute = [&](const Compute& work) {
    return scheduler.computed(work.run, work.computation.run({}, {}), {});
  };
  return std::visit(Overload{watch,
                             start,
                             compute,
                             [&](const Save& save) { return scheduler.saved(save.ticket, {}); },
                             [&](const Finalize& end) { return scheduler.finalized(end.job, {}); },
                             [](const auto&) { return Actions(); }},
                    action);
}

TEST_F(CustomKind, RunsOnTheScheduler) {
  coordinator::Scheduler scheduler({},
                                   coordinator::make_policy("round-robin", 1),
                                   [](const Definition&, const DurableState& durable) {
                                     return std::make_unique<LearningRateSweep>(durable);
                                   });
  const auto drain = [&](const coordinator::Actions& actions) {
    for (std::deque queue(actions.begin(), actions.end()); !queue.empty(); queue.pop_front()) {
      const coordinator::Actions more = perform(scheduler, queue.front());
      queue.insert(queue.end(), more.begin(), more.end());
      scheduler.check_invariants();
    }
  };
  drain(scheduler.add_node({"a", 1}, NodeSource::kListed, {}));
  drain(scheduler.add_node({"b", 1}, NodeSource::kListed, {}));
  const auto specification = std::make_shared<JobSpecification>();
  specification->rounds()->rule.topology = {{8, 2}};
  drain(scheduler.submit({"sweep", {specification, {}}}, {}));

  const coordinator::Job& sweep = *scheduler.find("sweep");
  EXPECT_EQ(sweep.state, JobState::kSucceeded);
  EXPECT_EQ(sweep.durable.outputs.at(0), best_rate);
  EXPECT_EQ(scheduler.tallies(sweep).at("b:1").tasks, kSweepSize / 2);
}

}  // namespace
}  // namespace gradmill::job
