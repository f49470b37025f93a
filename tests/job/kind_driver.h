// An executor that tests step by hand, with a manual clock.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "job/execution/kinds.h"

namespace gradmill::job {

class KindDriver : public testing::Test {
 protected:
  void submit() {
    durable = {};
    durable.apply(initial_commit(definition, load));
    restart();
  }

  /// Drops everything that is not durable, and starts a new kind.
  void restart() {
    tasks.clear();
    computations.clear();
    commits.clear();
    outcome.reset();
    kind = make_kind(definition, durable, {validate});
    send(Started{});
  }

  void send(Event event) {
    Effects effects;
    kind->handle(std::move(event), now, effects);
    apply(std::move(effects));
  }

  void finish(TaskKey key, std::string output, std::uint32_t epochs = 0) {
    const TaskResult result = {.output = make_blob(std::move(output))};
    EXPECT_EQ(tasks.at(key).verify ? tasks.at(key).verify(result) : "", "");
    tasks.erase(key);
    send(TaskFinished{
        key,
        result,
        {.shard = key.index, .node = "a:1", .epochs = epochs, .curve = {{1, 0.1, 0.2}}}});
  }

  void diverge(TaskKey key) {
    EXPECT_EQ(tasks.erase(key), 1U);
    send(TaskDiverged{key});
  }

  /// Runs the newest computation, so that older ones can be kept waiting.
  void compute() {
    ASSERT_FALSE(computations.empty());
    const Continuation continuation = computations.back().run(load, {});
    computations.pop_back();
    Effects effects;
    continuation(now, effects);
    apply(std::move(effects));
  }

  /// Runs all computations and makes all commits durable.
  void settle() {
    while (!computations.empty() || !commits.empty()) {
      computations.empty() ? save() : compute();
    }
  }

  const std::shared_ptr<JobSpecification> specification = std::make_shared<JobSpecification>();
  Definition definition = {specification, {}};
  RoundValidator validate;
  BlobLoader load;
  TimePoint now{};

  std::unique_ptr<Kind> kind;
  std::map<TaskKey, Task> tasks;
  std::vector<Computation> computations;
  std::deque<Commit> commits;  ///< Not yet durable.
  std::optional<TimePoint> timer;
  std::optional<Outcome> outcome;

  DurableState durable;
  std::map<std::uint64_t, std::string> outputs;
  std::vector<RoundReport> reports;

 private:
  void save() {
    const Commit commit = std::move(commits.front());
    commits.pop_front();
    durable.apply(commit);
    for (const auto& [key, blob] : commit.outputs) {
      EXPECT_EQ(blob.ref.digest, sha256(*blob.bytes));
      outputs[key] = *blob.bytes;
    }
    if (commit.report) {
      reports.push_back(*commit.report);
    }
    if (!outcome) {
      send(Committed{});
    }
  }

  void apply(Effects effects) {
    for (const TaskKey key : effects.cancelled) {
      EXPECT_EQ(tasks.erase(key), 1U);
    }
    for (const Task& task : effects.tasks) {
      EXPECT_TRUE(tasks.emplace(task.key, task).second);
    }
    computations.insert(
        computations.end(), effects.computations.begin(), effects.computations.end());
    commits.insert(commits.end(), effects.commits.begin(), effects.commits.end());
    timer = effects.timer ? effects.timer : timer;
    outcome = std::move(effects.outcome);
    if (outcome) {
      computations.clear();
    }
  }
};

}  // namespace gradmill::job
