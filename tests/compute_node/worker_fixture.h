// A worker's surroundings: a shard, weights and a model, and requests for them.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "compute_node/worker/worker.h"
#include "formats/model_file.h"
#include "formats/shard_blob.h"
#include "ml/train_shard.h"

namespace gradmill::node {

inline const Fence kFence{"coordinator", 3};
inline const Fence kLater{"coordinator", 4};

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
    formats::ModelFile model;
    model.topology = rule_.topology;
    model.metadata["activation"] = "relu";
    model_ = make_blob(formats::encode_model_header(model) + std::string(*weights_.bytes));
  }

  TaskRequest request(std::uint64_t offer, std::uint32_t round = 1) const {
    TaskRequest request;
    request.task = {.job = "j", .round = round, .shard = 0, .offer = offer};
    request.rule = rule_;
    request.weights = weights_.ref;
    request.shard = shard_.ref;
    request.weights_blob = weights_;
    return request;
  }
  /// Rows of a prediction task; its model does not come along.
  TaskRequest batch(std::uint64_t offer, std::uint64_t first_row, std::uint32_t rows) const {
    TaskRequest request;
    request.task = {.job = "p", .round = 1, .shard = 0, .offer = offer};
    request.weights = model_.ref;
    request.shard = shard_.ref;
    RowBatch& batch = request.batch.emplace();
    batch.first_row = first_row;
    batch.values = std::make_shared<const std::string>(std::size_t{2} * rows, '\3');
    batch.rows = {ElementType::kByte, rows, 2, *batch.values};
    return request;
  }
  TaskRequest endless(std::uint64_t offer) const {
    TaskRequest long_one = request(offer);
    long_one.rule.epochs = 1'000'000'000;
    long_one.rule.min_loss_change = 0;
    return long_one;
  }
  TaskAnswer run(Worker& worker, const TaskRequest& request) const {
    TaskAnswer answer = worker.run(kFence, request, std::chrono::seconds(10));
    if (answer.state == TaskState::kMissing) {
      worker.put_blob(kFence, shard_);
      answer = worker.run(kFence, request, std::chrono::seconds(10));
    }
    return answer;
  }
  // The same, offered again while a task that was told to end still holds the slot.
  static TaskAnswer run_until_free(Worker& worker, const Fence& fence, TaskRequest request) {
    for (;;) {
      TaskAnswer answer = worker.run(fence, request, std::chrono::seconds(10));
      if (answer.state != TaskState::kBusy) {
        return answer;
      }
      static_cast<void>(worker.drain(std::chrono::milliseconds(1)));
    }
  }
  static LoadSimulation load(double p) { return {p, 1, "h:1"}; }

  Blob shard_;
  Blob weights_;
  Blob model_;
  ml::TrainingRule rule_;
};

}  // namespace gradmill::node
