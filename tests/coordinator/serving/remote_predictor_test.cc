#include "coordinator/serving/remote_predictor.h"

#include <array>
#include <thread>

#include <gmock/gmock.h>
#include <wire/coordinator_types.h>

#include "coordinator/serving/echo_node.h"

namespace gradmill::coordinator {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

/// Has the models "m" and "large". Only "m" can also be resolved by its version.
class EchoModels final : public ModelSource {
 public:
  std::shared_ptr<const ServedModel> resolve(const std::string& name) override {
    if (name != "m" && name != "m@7" && name != "large") {
      throw Error(ErrorCode::kNotFound, "no such model");
    }
    const BlobRef file = {sha256(name.substr(0, name.find('@'))),
                          name == "large" ? 100'000'000U : 1U};
    return std::make_shared<const ServedModel>(
        ServedModel{name, 7, file, 1, std::vector<std::string>(128)});
  }
  Blob file(const BlobRef& ref) override { return {ref, make_blob("not a model").bytes}; }
};

class RemotePredictorTest : public testing::Test {
 protected:
  void start(NodeId nodes, const PredictorOptions& options = {}) {
    predictor_.emplace(
        options,
        [this](const Address& address) {
          if (out_of_memory_) {
            throw std::bad_alloc();
          }
          return std::make_unique<EchoLink>(nodes_.at(address.port));
        },
        models_,
        [this](NodeId /*node*/, const std::optional<std::string>& fault) {
          ++(fault ? faults_ : recoveries_);
        });
    for (NodeId id = 0; id < nodes; ++id) {
      predictor_->node_changed(member_node(id));
    }
  }

  /// Predicts one row per character. Returns the same text, or the error's category and message.
  std::string echo(const std::string& text,
                   const std::string& model = "m",
                   const PredictionCaller& caller = {}) try {
    const RawRows rows{ElementType::kByte, static_cast<std::uint32_t>(text.size()), 1, text};
    std::string classes = predictor_->predict(model, rows, caller).rows.classes;
    std::erase(classes, '\0');
    return classes;
  } catch (const Error& error) {
    ++errors_;
    errors_.notify_all();
    return (error.code() == ErrorCode::kUnavailable ? "transient: " : "permanent: ") +
           std::string(error.what());
  }

  /// Starts a request and returns once its call is blocked in node 0.
  void block_a_call(const std::string& expected = "x") {
    EXPECT_EQ(echo("x"), "x");
    nodes_[0].blocked = true;
    const int before = nodes_[0].calls;
    threads_.emplace_back([this, expected] { EXPECT_THAT(echo("x"), StartsWith(expected)); });
    nodes_[0].calls.wait(before);
  }

  /// Sends one request more than a queue of three takes. Its rejection proves that the rest wait.
  void fill_queue(const std::function<std::string(char)>& request) {
    for (std::size_t n = 0; n < results_.size(); ++n) {
      threads_.emplace_back(
          [this, n, request] { results_.at(n) = request(static_cast<char>('a' + n)); });
    }
    errors_.wait(0);
  }

  static constexpr PredictorOptions kShortQueue = {
      .queued_requests_max = 3, .calls_per_node = 1, .long_wait = std::chrono::milliseconds(0)};
  std::array<EchoNode, 8> nodes_;
  EchoModels models_;
  std::atomic<bool> out_of_memory_ = false;
  std::atomic<int> errors_ = 0;
  std::atomic<int> faults_ = 0;
  std::atomic<int> recoveries_ = 0;
  std::array<std::string, 4> results_;
  std::optional<RemotePredictor> predictor_;
  std::vector<std::jthread> threads_;
};

TEST_F(RemotePredictorTest, RejectsBadRequestsWithoutCallingANode) {
  start(1);
  EXPECT_EQ(echo("a", "other"), "permanent: no such model");
  EXPECT_THAT(echo("a", "m", {{"box0", "box9"}}), StartsWith("permanent: no node named 'box9'"));
  const RawRows wide = {ElementType::kByte, 1, 3, "abc"};
  EXPECT_THAT([&] { return predictor_->predict("m", wide); },
              testing::ThrowsMessage<Error>(HasSubstr("3 features; model m@7 expects 1")));
  EXPECT_EQ(nodes_[0].calls, 0);
}

TEST_F(RemotePredictorTest, NeverLeavesTheNodeFilter) {
  start(3);
  EXPECT_EQ(echo("a", "m", {{"box1"}}), "a");
  EXPECT_EQ(echo("bc", "m", {{"node:2"}}), "bc");
  predictor_->node_changed(member_node(1, NodeState::kFailed));
  EXPECT_THAT(echo("a", "m", {{"box1"}}),
              StartsWith("transient: no compute node selected by --node"));
  EXPECT_THAT(nodes_[1].batches, ElementsAre(1));
  EXPECT_THAT(nodes_[2].batches, ElementsAre(2));
}

TEST_F(RemotePredictorTest, BatchesQueuedRequestsAndRejectsTheExcess) {
  start(1, kShortQueue);
  block_a_call();
  fill_queue([this](char row) { return echo({row, row}); });
  nodes_[0].unblock();
  threads_.clear();
  EXPECT_THAT(nodes_[0].batches, ElementsAre(1, 1, 6));
  const auto own = [](const char* rows) {
    return testing::AnyOf(rows, HasSubstr("queue is full"));
  };
  EXPECT_THAT(results_, ElementsAre(own("aa"), own("bb"), own("cc"), own("dd")));
}

TEST_F(RemotePredictorTest, DropsDisconnectedClientsOnlyUnderContention) {
  start(1, kShortQueue);
  block_a_call();
  fill_queue(
      [this](char row) { return echo("x", "m", {.has_left = [row] { return row < 'c'; }}); });
  nodes_[0].unblock();
  threads_.clear();
  EXPECT_THAT(results_[0] + results_[1], HasSubstr("connection was closed"));
  EXPECT_THAT(results_[2] + results_[3], testing::Not(HasSubstr("connection was closed")));
  EXPECT_THAT(nodes_[0].batches, ElementsAre(1, 1, 4 - errors_));
  EXPECT_EQ(echo("a", "m", {.has_left = [] { return true; }}), "a");
}

TEST_F(RemotePredictorTest, SendsADelayedBatchWhileTheNodeIsStillBusy) {
  start(1, {.batch_delay = std::chrono::milliseconds(5)});
  block_a_call();
  const int before = nodes_[0].calls;
  threads_.emplace_back([this] { EXPECT_EQ(echo("a"), "a"); });
  nodes_[0].calls.wait(before);
  nodes_[0].unblock();
}

TEST_F(RemotePredictorTest, SplitsLongRequestsAndExtendsTheirDeadline) {
  start(1);
  const std::string text = std::string(120, 'a') + std::string(130, 'b');
  EXPECT_EQ(echo(text, "large"), text);
  EXPECT_THAT(nodes_[0].batches, ElementsAre(100, 100, 50));
  EXPECT_GT(nodes_[0].deadline, std::chrono::seconds(10));
}

TEST_F(RemotePredictorTest, RetriesOnOtherNodesAndReportsTheirHealth) {
  start(3);
  nodes_[0].disconnects = nodes_[1].truncates = true;
  EXPECT_EQ(echo("ab"), "ab");
  EXPECT_EQ(faults_, 2);
  EXPECT_EQ(recoveries_, 0);
  Node half_open = member_node(2);
  half_open.consecutive_faults = 1;
  predictor_->node_changed(half_open);
  EXPECT_EQ(echo("c"), "c");
  EXPECT_EQ(recoveries_, 1);
  nodes_[2].disconnects = true;
  EXPECT_THAT(echo("d"), StartsWith("transient: a compute node failed to predict"));
}

TEST_F(RemotePredictorTest, RetriesOnceAfterTheDeadline) {
  start(1, {.request_deadline = std::chrono::milliseconds(0)});
  nodes_[0].disconnects = true;
  EXPECT_THAT(echo("a"), HasSubstr("closed the connection"));
  EXPECT_EQ(nodes_[0].calls, 2);
}

TEST_F(RemotePredictorTest, FindsTheOnlyNodeThatIsLargeEnough) {
  start(8);
  for (EchoNode& node : std::span(nodes_).first(7)) {
    node.rejects_models = true;
  }
  EXPECT_EQ(echo("a"), "a");
  EXPECT_EQ(faults_, 0);
  predictor_->node_changed(member_node(7, NodeState::kFailed));
  EXPECT_THAT(echo("a"), StartsWith("transient"));
  predictor_->node_changed(member_node(7, NodeState::kLeft));
  EXPECT_THAT(echo("a"), testing::MatchesRegex("permanent.*too large"));
}

TEST_F(RemotePredictorTest, RepeatsACallToARestartedNodeWithoutBlame) {
  start(1);
  block_a_call();
  Node restarted = member_node(0);
  restarted.hello.incarnation = "new";
  predictor_->node_changed(restarted);
  threads_.clear();
  EXPECT_EQ(faults_, 0);
}

TEST_F(RemotePredictorTest, FailsAllRequestsWhenTheLastNodeDies) {
  start(1, kShortQueue);
  block_a_call("transient: no compute node");
  fill_queue([this](char row) { return echo({row}); });
  predictor_->node_changed(member_node(0, NodeState::kFailed));
  threads_.clear();
  EXPECT_EQ(errors_, 5);
}

TEST_F(RemotePredictorTest, FailsAllRequestsWhenItStops) {
  start(1, kShortQueue);
  block_a_call("transient: the coordinator is stopping");
  fill_queue([this](char row) { return echo({row}); });
  predictor_->stop();
  threads_.clear();
  EXPECT_EQ(errors_, 5);
  EXPECT_THAT(echo("a"), HasSubstr("stopping"));
}

TEST_F(RemotePredictorTest, RecoversFromAFailureToCreateAConnection) {
  start(1);
  out_of_memory_ = true;
  EXPECT_THAT(echo("a"), StartsWith("transient: out of memory; give the process more"));
  out_of_memory_ = false;
  EXPECT_EQ(echo("a"), "a");
}

TEST_F(RemotePredictorTest, LosesNoRequestWhileANodeFailsUnderLoad) {
  start(2);
  for (char client = 'a'; client < 'i'; ++client) {
    threads_.emplace_back([this, client] {
      for (char row = 1; row < 127; ++row) {
        EXPECT_EQ(echo({client, row}), (std::string{client, row}));
        if (client == 'a' && row % 20 == 0) {
          predictor_->node_changed(
              member_node(0, row % 40 == 0 ? NodeState::kAlive : NodeState::kFailed));
        }
      }
    });
  }
}

TEST_F(RemotePredictorTest, RecordsStatisticsOfExistingVersions) {
  start(2);
  ModelRecorders recorders;
  predictor_->record_in(recorders);
  const PredictionCaller first = {{"box0"}};
  EXPECT_EQ(echo("abc", "m", first) + echo("d", "m", first) + echo("e", "large", first), "abcde");
  const wire::QueryStatistics found =
      recorders.statistics("m", 7, TimePoint::clock::now()).requests;
  EXPECT_EQ(found.queries, 2);
  EXPECT_EQ(found.rows, 4);
  EXPECT_EQ(recorders.statistics("large", 7, TimePoint::clock::now()).requests.queries, 0);
  std::vector<wire::NodeStatus> status(2);
  status[0].node = "node:0";
  status[1].node = "node:1";
  predictor_->add_last_predictions(status);
  EXPECT_TRUE(status[0].__isset.last_query_seconds_ago);
  EXPECT_FALSE(status[1].__isset.last_query_seconds_ago);
}

}  // namespace
}  // namespace gradmill::coordinator
