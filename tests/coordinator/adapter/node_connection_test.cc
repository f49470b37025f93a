// The coordinator's links to a real node: what one connection says to it by the order of its calls.
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <wire/coordinator_types.h>

#include "compute_node/adapter/node_handler.h"
#include "compute_node/worker/worker.h"
#include "coordinator/adapter/thrift_node_link.h"
#include "coordinator/service/prediction/remote_predictor.h"
#include "coordinator/service/task_run.h"
#include "formats/model_file.h"
#include "formats/shard_blob.h"
#include "ml/train_shard.h"
#include "rpc/server.h"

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
    ml::TrainingRule rule;
    rule.topology.units = {2, hidden_units, hidden_units, 2};
    rule.seed = seed;
    formats::ModelFile model;
    model.topology = rule.topology;
    model.metadata["activation"] = "relu";
    return make_blob(formats::encode_model_header(model) + ml::initial_parameter_bytes(rule));
  }
  /// Predicts a row as the task of a job.
  [[nodiscard]] TaskAnswer run(NodeLink& link, const Blob& model, const TaskId& id) const {
    TaskOffer offer;
    offer.id = id;
    offer.shard = make_blob("rows").ref;
    offer.weights = model;
    offer.rows = RowRange{0, 1};
    return link.run_task(offer, {.weights = true, .rows = row_}, seconds(1));
  }

  const RawRows row_{ElementType::kByte, 1, 2, "\1\2"};
  // Room for one model: each that comes pushes out the one before.
  node::Worker worker_{{.model_cache_bytes = model(1).ref.bytes * 3 / 2},
                       node::LoadSimulation(0, 1, "node")};
  rpc::Server server_{options(), node::make_node_handlers([this] {
                        return node::NodeParts{worker_, nullptr};
                      })};
};

TEST_F(NodeConnection, AModelThatWasSentIsThereForTheCallThatNeedsIt) {
  const Blob one = model(1);
  const Blob other = model(2);
  const std::unique_ptr<NodeLink> to_one = link();
  const std::unique_ptr<NodeLink> to_other = link();
  to_one->put_model(one);
  to_other->put_model(other);
  EXPECT_TRUE(to_one->predict(one.ref.digest, {&row_, 1}, seconds(5)));
  EXPECT_TRUE(to_other->predict(other.ref.digest, {&row_, 1}, seconds(5)));
  EXPECT_FALSE(to_one->predict(one.ref.digest, {&row_, 1}, seconds(5))) << "it was for one call";
}

TEST_F(NodeConnection, SaysThatAModelWasTakenForOneCallAlone) {
  const Blob large = model(1);
  const Blob small = model(2, 250);
  const std::unique_ptr<NodeLink> node = link();
  node->put_model(large);
  EXPECT_TRUE(node->predict(large.ref.digest, {&row_, 1}, seconds(5)).value().model_kept);
  node->put_model(small);
  EXPECT_FALSE(node->predict(small.ref.digest, {&row_, 1}, seconds(5)).value().model_kept);
  EXPECT_FALSE(node->predict(small.ref.digest, {&row_, 1}, seconds(5)));
  EXPECT_TRUE(node->predict(large.ref.digest, {&row_, 1}, seconds(5)));
}

/// One model, whatever it is called.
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
  rpc::Server small(options(), node::make_node_handlers([&] {
                      return node::NodeParts{small_worker, nullptr};
                    }));
  small.start();
  OneModel models(model(1));
  RemotePredictor predictor({}, make_thrift_node_links({"coordinator", 1}).for_predictions, models);
  predictor.node_serves(0, {"127.0.0.1", small.port()}, "small");
  predictor.node_serves(1, {"127.0.0.1", server_.port()}, "large");
  for (int n = 0; n < 3; ++n) {
    EXPECT_EQ(predictor.predict("m", row_).rows.values.size(), sizeof(float));
  }
  std::vector<wire::NodeStatus> nodes(1);
  nodes[0].node = "127.0.0.1:" + std::to_string(small.port());
  predictor.tell_of_answers(nodes);
  EXPECT_NE(nodes[0].trouble.find("--model-cache-bytes"), std::string::npos) << nodes[0].trouble;
}

TEST_F(NodeConnection, ItsNextOfferSaysThatTheLastResultHasArrived) {
  const TaskId first{.job = "job", .round = 1, .shard = 0, .offer = 1};
  const TaskId second{.job = "job", .round = 1, .shard = 1, .offer = 1};
  const TaskId third{.job = "job", .round = 1, .shard = 2, .offer = 1};
  const std::unique_ptr<NodeLink> one = link();
  const std::unique_ptr<NodeLink> other = link();
  ASSERT_EQ(run(*one, model(1), first).state, TaskState::kDone);
  ASSERT_EQ(run(*other, model(1), second).state, TaskState::kDone);
  EXPECT_EQ(other->poll_task(first, milliseconds(0)).state, TaskState::kDone)
      << "the answer may have been lost on its way";
  ASSERT_EQ(run(*one, model(1), third).state, TaskState::kDone);
  EXPECT_EQ(other->poll_task(first, milliseconds(0)).state, TaskState::kNotFound);
  EXPECT_EQ(other->poll_task(second, milliseconds(0)).state, TaskState::kDone);
}

TEST_F(NodeConnection, ATaskThatIsTooLargeForTheNodeIsKnownAsSuch) {
  ml::Shard rows = {.rows = 1, .features = 2, .classes = 1, .values = std::vector<float>(2)};
  rows.labels = {0};
  const Blob shard = make_blob(formats::encode_shard(rows));
  TaskOffer offer;
  offer.id = {.job = "job", .round = 1, .shard = 0, .offer = 1};
  offer.shard = shard.ref;
  offer.weights = model(1, 1100);
  offer.rows = RowRange{0, 1};
  SentBlobs sent;
  const TaskOutcome outcome = run_task(*link(),
                                       offer,
                                       sent,
                                       {.taken = [] {},
                                        .accepted = [] {},
                                        .wanted = [] { return true; },
                                        .load_shard = [&] { return Blob(shard); }});
  EXPECT_EQ(std::get<TaskFailed>(outcome).reason, LossReason::kTooLarge);
}

}  // namespace
}  // namespace gradmill::coordinator
