// Task requests and a manual clock for tests of the worker.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "compute_node/worker/worker.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "ml/train_shard.h"
#include "model/formats/model_file.h"
#include "model/formats/shard_blob.h"
#include "model/formats/small_model.h"

namespace gradmill::node {

inline const Fence kFence{"coordinator", 3};
inline const Fence kNextEpoch{"coordinator", 4};
/// Bounds waits that only a failing test exhausts.
inline constexpr std::chrono::seconds kPatience{20};

class WorkerTest : public testing::Test {
 protected:
  WorkerTest() {
    ml::Shard shard;
    shard.rows = 10;
    shard.features = 2;
    shard.classes = 2;
    std::vector<std::uint8_t> values;
    for (std::uint8_t row = 0; row < shard.rows; ++row) {
      values.push_back(row);
      values.push_back(static_cast<std::uint8_t>(row % 3));
      shard.labels.push_back(row % 2);
    }
    shard.values = values;
    shard_ = make_blob(formats::encode_shard(shard));
    rule_.topology.units = {2, 3, 2};
    rule_.learning_rate = 0.01;
    rule_.epochs = 3;
    weights_ = make_blob(ml::initial_parameter_bytes(rule_));
    model_ = make_blob(formats::file_bytes(formats::mlp_model(rule_, *weights_.bytes)));
  }

  /// Creates the worker, whose clock only advance() moves.
  Worker& start(WorkerOptions options = {}, double load_probability = 0) {
    options.now = [this] { return now_.load(); };
    worker_ =
        std::make_unique<Worker>(std::move(options), LoadSimulation(load_probability, 1, "h:1"));
    return *worker_;
  }
  void advance(Duration duration) {
    now_ = now_.load() + duration;
    worker_->tick();
  }

  /// Returns a training task under the current `rule_`, with inline weights.
  [[nodiscard]] TaskRequest request(std::uint64_t attempt) const { return request(attempt, rule_); }

  [[nodiscard]] TaskRequest request(std::uint64_t attempt, const ml::TrainingConfig& rule) const {
    TaskInput input = {.weights = weights_, .shard = shard_.ref};
    if (rule.members > 0) {
      input.operation = Operation::kFit;
      input.learner = std::make_shared<const ml::MlpLearner>(rule);
    } else {
      input.rule = std::make_shared<const ml::TrainingConfig>(rule);
    }
    return {.id = {"job", 1, 0, attempt}, .input = input};
  }
  [[nodiscard]] TaskRequest endless(std::uint64_t attempt) const {
    ml::TrainingConfig rule = rule_;
    rule.epochs = 1'000'000'000;
    rule.min_loss_change = 0;
    return request(attempt, rule);
  }
  /// Returns a prediction task whose model is not inline.
  [[nodiscard]] TaskRequest batch(std::uint64_t attempt, std::uint32_t rows) const {
    const SharedBytes values = share_bytes(std::string(std::size_t{2} * rows, '\3'));
    return {.id = {"job", 1, 0, attempt},
            .input = {.operation = Operation::kPredict,
                      .weights = {model_.ref, nullptr},
                      .batch = RawRows{ElementType::kByte, rows, 2, *values},
                      .batch_owner = values}};
  }

  /// Runs an attempt, uploading the shard if the worker asks for it.
  TaskResponse run(const TaskRequest& task, Duration wait = kPatience) {
    TaskResponse response = worker_->run(kFence, task, wait);
    if (response.state == TaskState::kMissing) {
      worker_->put_blob(kFence, shard_);
      response = worker_->run(kFence, task, wait);
    }
    return response;
  }
  TaskState state_of(std::uint64_t attempt, const Fence& fence = kFence) {
    return worker_->poll(fence, request(attempt).id, false, {}).state;
  }

  Blob shard_;
  Blob weights_;
  Blob model_;
  ml::TrainingConfig rule_;
  std::atomic<TimePoint> now_{TimePoint(std::chrono::hours(1))};
  std::unique_ptr<Worker> worker_;
};

}  // namespace gradmill::node
