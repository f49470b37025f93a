// Per-connection state between a coordinator and a real node.
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "compute_node/adapter/node_handler.h"
#include "compute_node/worker/worker.h"
#include "coordinator/adapter/thrift_node_link.h"
#include "coordinator/service/task_run.h"
#include "coordinator/serving/remote_predictor.h"
#include "ml/train_shard.h"
#include "model/formats/model_file.h"
#include "model/formats/small_model.h"
#include "net/rpc/server.h"

namespace gradmill::coordinator {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class NodeConnection : public testing::Test {
 protected:
  NodeConnection() { server_.start(); }

  static rpc::ServerOptions options() {
    rpc::ServerOptions options;
    options.name = "compute_node";
    options.address = {"127.0.0.1", 0};
    return options;
  }
  [[nodiscard]] std::unique_ptr<NodeLink> link() const {
    return make_thrift_node_links({"coordinator", 1}).for_tasks({"127.0.0.1", server_.port()});
  }
  /// A model of two features and two classes.
  static Blob model(std::uint64_t seed, std::uint32_t hidden_units = 300) {
    ml::TrainingConfig rule;
    rule.topology.units = {2, hidden_units, hidden_units, 2};
    rule.seed = seed;
    return make_blob(
        formats::file_bytes(formats::mlp_model(rule, ml::initial_parameter_bytes(rule))));
  }
  /// Runs a task that predicts `rows`.
  static AttemptOutcome run(NodeLink& link,
                            const Blob& model,
                            const TaskId& id,
                            const RawRows& rows) {
    const auto task = std::make_shared<job::Task>();
    task->input = {.operation = Operation::kPredict, .weights = model, .batch = rows};
    task->output_bytes_max = rows.rows * PredictionLayout().row_bytes();
    UploadTracker uploads;
    return run_attempt(link,
                       {.request = {.id = id, .input = task->input}, .task = task},
                       uploads,
                       {[] { return AttemptIntent::kRun; }, [](const ml::FitProgress&) {}, {}});
  }

  const RawRows row_{ElementType::kByte, 1, 2, "\1\2"};
  // The model cache holds one model.
  node::Worker worker_{{.model_cache_bytes = model(1).ref.bytes * 3 / 2},
                       node::LoadSimulation(0, 1, "node")};
  rpc::Server server_{
      options(), node::make_node_handlers([this] { return node::NodeParts{worker_, nullptr}; })};
};

TEST_F(NodeConnection, AModelThatWasSentIsThereForTheCallThatNeedsIt) {
  const Blob first = model(1);
  const Blob other = model(2);
  const std::unique_ptr<NodeLink> to_one = link();
  const std::unique_ptr<NodeLink> to_other = link();
  to_one->put_model(first);
  to_other->put_model(other);
  EXPECT_TRUE(to_one->predict(first.ref.digest, {&row_, 1}, seconds(5)));
  EXPECT_TRUE(to_other->predict(other.ref.digest, {&row_, 1}, seconds(5)));
  EXPECT_FALSE(to_one->predict(first.ref.digest, {&row_, 1}, seconds(5))) << "it was for one call";
}

/// Resolves every reference to the same model.
class OneModel final : public ModelSource {
 public:
  explicit OneModel(Blob file) : file_(std::move(file)) {}
  std::shared_ptr<const ServedModel> resolve(const std::string& /*reference*/) override {
    return std::make_shared<const ServedModel>(ServedModel{"m", 1, file_.ref, 2, {"0", "1"}});
  }
  Blob file(const BlobRef& /*ref*/) override { return file_; }

 private:
  const Blob file_;
};

TEST_F(NodeConnection, ANodeTooSmallForAModelLeavesItToItsNeighbour) {
  node::Worker small_worker{{.model_cache_bytes = 1}, node::LoadSimulation(0, 1, "small")};
  rpc::Server small(
      options(), node::make_node_handlers([&] { return node::NodeParts{small_worker, nullptr}; }));
  small.start();
  OneModel models(model(1));
  RemotePredictor predictor({}, make_thrift_node_links({"coordinator", 1}).for_predictions, models);
  Node node;
  node.state = NodeState::kAlive;
  for (const std::uint16_t port : {small.port(), server_.port()}) {
    node.address = {"127.0.0.1", port};
    node.hello.incarnation = node.address.text();
    predictor.node_changed(node);
    ++node.id;
  }
  for (int n = 0; n < 3; ++n) {
    EXPECT_EQ(predictor.predict("m", row_).rows.values.size(), sizeof(float));
  }
}

TEST_F(NodeConnection, TheNextAttemptReleasesThePreviousResult) {
  const TaskId first{.job = "job", .step = 1, .index = 0, .attempt = 1};
  const TaskId second{.job = "job", .step = 1, .index = 1, .attempt = 1};
  const TaskId third{.job = "job", .step = 1, .index = 2, .attempt = 1};
  const std::unique_ptr<NodeLink> original = link();
  const std::unique_ptr<NodeLink> other = link();
  ASSERT_EQ(run(*original, model(1), first, row_).status, AttemptStatus::kDone);
  ASSERT_EQ(run(*other, model(1), second, row_).status, AttemptStatus::kDone);
  EXPECT_EQ(other->poll_task(first, false, milliseconds(0)).state, TaskState::kDone)
      << "the response may have been lost";
  ASSERT_EQ(run(*original, model(1), third, row_).status, AttemptStatus::kDone);
  EXPECT_EQ(other->poll_task(first, false, milliseconds(0)).state, TaskState::kNotFound);
  EXPECT_EQ(other->poll_task(second, false, milliseconds(0)).state, TaskState::kDone);
}

TEST_F(NodeConnection, ATaskThatIsTooLargeForTheNodeIsKnownAsSuch) {
  const std::unique_ptr<NodeLink> node = link();
  const AttemptOutcome outcome = run(*node, model(1, 1100), {"job", 1, 0, 1}, row_);
  EXPECT_EQ(outcome.status, AttemptStatus::kTooLarge);
  EXPECT_NE(outcome.message.find("--model-cache-bytes"), std::string::npos) << outcome.message;
  EXPECT_LT(node->bytes().sent, 10'000U) << "the model is not uploaded";
}

TEST_F(NodeConnection, ReleasesALargeResultAfterItsDownload) {
  const std::string values(400'000, '\1');
  const TaskId id = {"job", 1, 0, 1};
  const AttemptOutcome outcome =
      run(*link(), model(1, 1), id, {ElementType::kByte, 200'000, 2, values});
  ASSERT_GT(outcome.result.output.ref.bytes, kInlineBytesMax) << outcome.message;
  EXPECT_EQ(link()->poll_task(id, false, {}).state, TaskState::kNotFound);
}

}  // namespace
}  // namespace gradmill::coordinator
