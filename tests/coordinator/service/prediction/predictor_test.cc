#include <algorithm>
#include <array>
#include <atomic>
#include <cstring>
#include <future>
#include <latch>
#include <mutex>
#include <set>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>
#include <wire/coordinator_types.h>

#include "base/error.h"
#include "coordinator/service/prediction/remote_predictor.h"

namespace gradmill::coordinator {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// A node that says of each row its first byte.
struct FakeNode {
  std::atomic<bool> refuses = false;
  std::atomic<bool> breaks = false;
  std::atomic<bool> lies = false;
  std::atomic<bool> mumbles = false;       // its answers cannot be read
  std::atomic<bool> held = false;          // answers nothing
  std::atomic<bool> is_small = false;      // has no room for the model "large"
  std::atomic<bool> takes_no_end = false;  // of models that it is sent
  std::atomic<bool> keeps_none = false;    // of them, after the call that one was sent for
  milliseconds needs{0};                   // for a call
  std::atomic<int> outages = 0;            // each breaks the connections that there are
  std::atomic<int> sendings = 0;
  std::atomic<int> calls = 0;
  std::atomic<int> begun = 0;
  std::mutex mutex;
  std::set<Digest> models;
  std::vector<std::uint32_t> batches;  // rows of each

  void release() {
    held = takes_no_end = false;
    held.notify_all();
    takes_no_end.notify_all();
  }
};

class FakeLink final : public NodeLink {
 public:
  explicit FakeLink(FakeNode& node) : node_(node) {}
  Heartbeat heartbeat(std::span<const std::string> /*live*/) override { return {}; }
  TaskAnswer run_task(const TaskOffer& /*offer*/,
                      const Enclosure& /*enclosed*/,
                      milliseconds /*wait*/) override {
    return {};
  }
  TaskAnswer poll_task(const TaskId& /*task*/, milliseconds /*wait*/) override { return {}; }
  void cancel_task(const TaskId& /*task*/) override {}
  void put_blob(const Blob& /*blob*/) override {}
  Blob get_blob(const BlobRef& /*blob*/) override { return {}; }
  std::optional<wire::FaultState> set_faults(const FaultSettings& /*faults*/) override {
    return {};
  }
  std::optional<wire::FaultState> faults() override { return {}; }
  void interrupt() override {
    interrupted_ = true;
    node_.release();
  }
  [[nodiscard]] LinkBytes bytes() const override { return {}; }

  void put_model(const Blob& file) override {
    ++node_.sendings;
    node_.sendings.notify_all();
    node_.takes_no_end.wait(true);
    if (node_.is_small && *file.bytes == "large") {
      throw invalid_input("the model is too large");
    }
    const std::lock_guard lock(node_.mutex);
    node_.models.insert(file.ref.digest);
  }
  std::optional<Predictions> predict(const Digest& model,
                                     std::span<const RawRows> parts,
                                     milliseconds deadline) override {
    if (deadline < node_.needs) {
      throw Error(ErrorCode::kUnreachable, "no answer in time");
    }
    ++node_.begun;
    node_.begun.notify_all();
    node_.held.wait(true);
    if (node_.refuses) {
      throw ConnectionRefused("connection refused");
    }
    if (node_.breaks || interrupted_ || node_.outages != outages_) {
      throw Error(ErrorCode::kUnreachable, "closed the connection");
    }
    if (node_.mumbles) {
      throw invalid_input("the compute time is negative");
    }
    const std::lock_guard lock(node_.mutex);
    if (!node_.models.contains(model)) {
      return std::nullopt;
    }
    Predictions result;
    std::uint32_t rows = 0;
    for (const RawRows& part : parts) {
      for (std::size_t row = 0; row < part.rows; ++row) {
        const auto index = static_cast<std::uint16_t>(part.values[row * part.features]);
        const auto probability = static_cast<float>(index) / 100;
        result.classes.append(reinterpret_cast<const char*>(&index), sizeof index);
        result.values.append(reinterpret_cast<const char*>(&probability), sizeof probability);
      }
      rows += part.rows;
    }
    if (node_.lies) {
      result.classes.pop_back();
    }
    if (node_.keeps_none) {
      node_.models.clear();
      result.model_kept = false;
    }
    node_.batches.push_back(rows);
    ++node_.calls;
    return result;
  }

 private:
  FakeNode& node_;
  const int outages_ = node_.outages;
  std::atomic<bool> interrupted_ = false;
};

class FakeModels final : public ModelSource {
 public:
  std::shared_ptr<const ServedModel> resolve(const std::string& reference) override {
    if (reference != "m" && reference != "m@7" && reference != "large") {
      throw Error(ErrorCode::kNotFound, "no such model '" + reference + "'");
    }
    return reference == "large" ? large_ : model_;
  }
  Blob file(const BlobRef& ref) override { return make_blob(ref == model_->file ? "m" : "large"); }

 private:
  static std::shared_ptr<const ServedModel> model(const std::string& name) {
    const BlobRef file = {sha256(name), name == "large" ? 100'000'000U : 1U};
    return std::make_shared<const ServedModel>(
        ServedModel{name, 7, file, 2, std::vector<std::string>(100, "label")});
  }
  const std::shared_ptr<const ServedModel> model_ = model("m");
  const std::shared_ptr<const ServedModel> large_ = model("large");
};

class PredictorTest : public testing::Test {
 protected:
  PredictorTest() { make({}); }
  ~PredictorTest() override {
    for (FakeNode& node : nodes_) {
      node.release();
    }
  }

  void make(const PredictorOptions& options) {
    predictor_ = std::make_unique<RemotePredictor>(
        options,
        [this](const Address& address) {
          if (without_descriptors_) {
            throw std::runtime_error("too many open files");
          }
          return std::make_unique<FakeLink>(nodes_.at(address.port));
        },
        models_);
  }
  void serve(NodeId node) {
    predictor_->node_serves(node, {"node", static_cast<std::uint16_t>(node)}, "incarnation");
  }
  /// The classes of rows that start with these numbers.
  std::vector<int> ask(const std::vector<int>& firsts, const std::string& model = "m") {
    std::string values;
    for (const int first : firsts) {
      values += {static_cast<char>(first), '\0'};
    }
    const RawRows rows{ElementType::kByte, static_cast<std::uint32_t>(firsts.size()), 2, values};
    const ModelPredictions answer = predictor_->predict(model, rows);
    EXPECT_EQ(answer.version, 7U);
    EXPECT_EQ(answer.rows.values.size(), firsts.size() * sizeof(float));
    std::vector<int> classes;
    for (std::size_t row = 0; row < firsts.size(); ++row) {
      std::uint16_t index = 0;
      std::memcpy(&index, answer.rows.classes.data() + 2 * row, 2);
      classes.push_back(index);
    }
    return classes;
  }
  std::pair<ErrorCode, std::string> failure(const std::vector<int>& firsts,
                                            const std::string& model = "m") {
    try {
      static_cast<void>(ask(firsts, model));
    } catch (const Error& error) {
      return {error.code(), error.what()};
    }
    return {ErrorCode::kCancelled, "no error"};
  }
  /// Node 0 serves, has the model, and holds back its answer to the thread that is returned.
  [[nodiscard]] std::jthread hold_a_call() {
    serve(0);
    EXPECT_EQ(ask({1}).size(), 1U);
    nodes_[0].held = true;
    std::jthread caller([this] { EXPECT_EQ(ask({99}), (std::vector{99})); });
    await(nodes_[0].begun, 3);
    return caller;
  }
  static void await(std::atomic<int>& count, int wanted) {
    for (int now = count; now < wanted; now = count) {
      count.wait(now);
    }
  }

  std::array<FakeNode, 8> nodes_;
  std::atomic<bool> without_descriptors_ = false;
  FakeModels models_;
  std::unique_ptr<RemotePredictor> predictor_;
};

TEST_F(PredictorTest, ARequestGoesToANodeThatIsGivenTheModelFirst) {
  EXPECT_EQ(failure({1}).first, ErrorCode::kUnavailable) << "there is no node";
  serve(0);
  EXPECT_EQ(ask({5, 9, 0}), (std::vector{5, 9, 0}));
  EXPECT_EQ(ask({1}), (std::vector{1}));
  EXPECT_EQ(nodes_[0].batches, (std::vector{3U, 1U}));
}

TEST_F(PredictorTest, KeepsNoStatisticsOfAVersionThatIsGoneWhenItsAnswerComes) {
  ModelRecorders recorders;
  predictor_->record_in(recorders);
  serve(0);
  static_cast<void>(ask({1}, "large"));  // The fake has no large@7.
  EXPECT_EQ(recorders.statistics("large", 7, std::chrono::steady_clock::now()).requests.queries, 0);
}

TEST_F(PredictorTest, CountsAnsweredRequestsAndTellsWhenNodesAnswered) {
  ModelRecorders recorders;
  predictor_->record_in(recorders);
  std::vector<wire::NodeStatus> status(2);
  status[0].node = "node:0";
  status[1].node = "node:1";
  EXPECT_EQ(failure({1}).first, ErrorCode::kUnavailable) << "which is no answer";
  serve(0);
  predictor_->tell_of_answers(status);
  EXPECT_FALSE(status[0].__isset.last_query_seconds_ago);
  EXPECT_EQ(ask({5, 9, 0}), (std::vector{5, 9, 0}));
  EXPECT_EQ(ask({1}), (std::vector{1}));
  const wire::QueryStatistics found =
      recorders.statistics("m", 7, std::chrono::steady_clock::now()).requests;
  EXPECT_EQ(found.queries, 2U);
  EXPECT_EQ(found.rows, 4U);
  EXPECT_GT(found.queries_per_second, 0);
  EXPECT_GT(found.total_seconds.mean, 0);
  EXPECT_GE(found.total_seconds.mean, found.queue_seconds.mean + found.compute_seconds.mean);
  predictor_->tell_of_answers(status);
  EXPECT_TRUE(status[0].__isset.last_query_seconds_ago);
  EXPECT_FALSE(status[1].__isset.last_query_seconds_ago);
  status[0].last_query_seconds_ago = -1;
  predictor_->tell_of_answers(status);
  EXPECT_EQ(status[0].last_query_seconds_ago, -1) << "a later one stands";
}

TEST_F(PredictorTest, SaysWhatIsWrongWithARequest) {
  serve(0);
  EXPECT_EQ(failure({1}, "x").first, ErrorCode::kNotFound);
  const std::string values(3, '\0');
  try {
    static_cast<void>(predictor_->predict("m", {ElementType::kByte, 1, 3, values}));
    FAIL();
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
    EXPECT_STREQ(error.what(), "the rows have 3 features; model m@7 expects 2");
  }
  EXPECT_EQ(nodes_[0].begun, 0);
}

// While the only call is held, others gather; then they go together, and each gets its own.
TEST_F(PredictorTest, WhatComesTogetherGoesTogether) {
  make({.calls_per_node = 1});
  std::vector<std::jthread> threads;
  threads.push_back(hold_a_call());
  constexpr int kWaiting = 20;
  std::latch started(kWaiting);
  for (int n = 0; n < kWaiting; ++n) {
    threads.emplace_back([&, n] {
      started.count_down();
      EXPECT_EQ(ask({n, n + 1}), (std::vector{n, n + 1}));
    });
  }
  started.wait();
  nodes_[0].release();
  threads.clear();
  std::uint32_t rows = 0;
  for (const std::uint32_t batch : nodes_[0].batches) {
    rows += batch;
  }
  EXPECT_EQ(rows, 2U + 2 * kWaiting);
}

TEST_F(PredictorTest, ABatchThatFindsNoConnectionFailsAsAWhole) {
  make({.queued_requests_max = 2, .calls_per_node = 1});
  const std::jthread held = hold_a_call();
  std::atomic<int> failed = 0;
  const auto fail = [&] {
    EXPECT_EQ(failure({1}).first, ErrorCode::kUnavailable);
    ++failed;
    failed.notify_all();
  };
  const std::array threads = {std::jthread(fail), std::jthread(fail), std::jthread(fail)};
  await(failed, 1);  // There was no room for it, so the others wait.
  without_descriptors_ = true;
  serve(1);
  await(failed, 3);
  nodes_[0].release();
}

TEST_F(PredictorTest, RowsOfACallerWhoHasLeftGoToNoNodeAndThoseBesideThemDo) {
  make({.queued_requests_max = 3, .calls_per_node = 1, .long_wait = milliseconds(0)});
  std::vector<std::jthread> threads;
  threads.push_back(hold_a_call());
  std::atomic<int> turned_away = 0;
  std::atomic<std::uint32_t> awaited_rows = 0;
  for (const std::uint32_t count : {1U, 2U, 4U, 8U}) {
    threads.emplace_back([&, count] {
      const bool has_left = count < 4;
      const std::string values(std::size_t{2} * count, '\1');
      try {
        static_cast<void>(predictor_->predict(
            "m", {ElementType::kByte, count, 2, values}, {"", [&] { return has_left; }}));
        EXPECT_FALSE(has_left);
        awaited_rows += count;
      } catch (const Error& error) {
        if (std::string_view(error.what()).starts_with("the prediction queue is full")) {
          ++turned_away;
          turned_away.notify_all();
        } else {
          EXPECT_TRUE(has_left) << error.what();
        }
      }
    });
  }
  await(turned_away, 1);  // So the other three wait, of both kinds.
  nodes_[0].release();
  threads.clear();
  EXPECT_EQ(nodes_[0].batches, (std::vector<std::uint32_t>{1, 1, awaited_rows}));
}

TEST_F(PredictorTest, ACallerWhoHasEndedHisSideIsAnsweredWhileHeIsAlone) {
  make({.long_wait = milliseconds(0)});
  serve(0);
  EXPECT_NO_THROW(static_cast<void>(
      predictor_->predict("m", {ElementType::kByte, 1, 2, "\1\1"}, {"", [] { return true; }})));
}

TEST_F(PredictorTest, TurnsAwayWhatIsTooMuchAtOnce) {
  make({.queued_requests_max = 1, .calls_per_node = 1});
  const std::jthread first = hold_a_call();
  std::atomic<int> turned_away = 0;
  std::vector<std::jthread> others;
  for (int n = 0; n < 2; ++n) {
    others.emplace_back([&] {
      const auto [code, why] = failure({3});
      if (code == ErrorCode::kUnavailable) {
        EXPECT_NE(why.find("the prediction queue is full"), std::string::npos) << why;
        ++turned_away;
        turned_away.notify_all();
      }
    });
  }
  await(turned_away, 1);
  nodes_[0].release();
  others.clear();
  EXPECT_EQ(turned_away, 1);
}

TEST_F(PredictorTest, WhatANodeFailsToAnswerIsAskedOfAnother) {
  serve(0);
  serve(1);
  nodes_[0].refuses = true;
  for (int n = 0; n < 10; ++n) {
    EXPECT_EQ(ask({n}), (std::vector{n}));
  }
  EXPECT_EQ(nodes_[0].begun, 1) << "until its next heartbeat it is left alone";
  nodes_[0].refuses = false;
  nodes_[1].breaks = true;
  serve(0);
  EXPECT_EQ(ask({4}), (std::vector{4}));
}

TEST_F(PredictorTest, AFirstTryThatTookAllTheTimeIsNotTheLast) {
  make({.request_deadline = milliseconds(0)});
  serve(0);
  ASSERT_EQ(ask({1}), (std::vector{1}));
  serve(1);
  nodes_[0].breaks = true;
  EXPECT_EQ(ask({2}), (std::vector{2}));
}

TEST_F(PredictorTest, TheOnlyNodeIsAskedAgainWhenAnOldConnectionHangs) {
  make({.call_deadline = milliseconds(0)});  // Each call counts as hanging.
  serve(0);
  ASSERT_EQ(ask({1}), (std::vector{1}));
  ++nodes_[0].outages;
  EXPECT_EQ(ask({2}), (std::vector{2}));
  nodes_[0].breaks = true;
  const int before = nodes_[0].begun;
  EXPECT_EQ(failure({3}).first, ErrorCode::kUnavailable);
  EXPECT_EQ(nodes_[0].begun, before + 2) << "a new connection that hangs tells of the node";
}

TEST_F(PredictorTest, ConnectionsFromBeforeAnOutageAreNotTriedOneByOne) {
  make({.calls_per_node = 3});
  serve(0);
  FakeNode& node = nodes_[0];
  ASSERT_EQ(ask({1}), (std::vector{1}));
  const auto open_three = [&] {
    node.held = true;
    const int before = node.begun;
    std::vector<std::jthread> threads;
    for (int n = 1; n <= 3; ++n) {
      threads.emplace_back([&] { EXPECT_EQ(ask({1}), (std::vector{1})); });
      await(node.begun, before + n);
    }
    node.release();
  };
  const auto calls_for_an_answer = [&] {
    const int before = node.begun;
    EXPECT_EQ(ask({2}), (std::vector{2}));
    return node.begun - before;
  };
  open_three();
  ++node.outages;
  predictor_->node_silent(0);
  serve(0);
  EXPECT_EQ(calls_for_an_answer(), 1) << "the heartbeat has told of it";
  open_three();
  ++node.outages;
  EXPECT_EQ(calls_for_an_answer(), 2) << "the first call has";
}

// It answers heartbeats, and holds the model, which makes it the first choice.
TEST_F(PredictorTest, ANodeThatFailsKeepsNobodyFromTheOthers) {
  for (std::atomic<bool> FakeNode::*const fault :
       {&FakeNode::breaks, &FakeNode::lies, &FakeNode::mumbles}) {
    make({});
    serve(0);
    ASSERT_EQ(ask({1}), (std::vector{1}));
    serve(1);
    nodes_[0].*fault = true;
    const int before = nodes_[0].begun;
    for (int n = 0; n < 10; ++n) {
      EXPECT_EQ(ask({n}), (std::vector{n}));
    }
    EXPECT_EQ(nodes_[0].begun, before + 1) << "the other one has the model by now";
    nodes_[0].*fault = false;
  }
}

TEST_F(PredictorTest, ANodeTooSmallForOneModelGoesOnWithTheOthers) {
  make({.calls_per_node = 1});
  nodes_[0].is_small = true;
  serve(0);  // It is asked first.
  serve(1);
  for (int n = 0; n < 3; ++n) {
    EXPECT_EQ(ask({n}, "large"), (std::vector{n}));
    EXPECT_EQ(ask({n}), (std::vector{n}));
  }
  ASSERT_EQ(nodes_[1].calls, 3) << "the small one answers for the other model";
  nodes_[1].held = true;
  nodes_[1].begun = 0;
  std::vector<std::jthread> threads;
  for (int n = 0; n < 2; ++n) {
    threads.emplace_back([&] { EXPECT_EQ(ask({2}, "large"), (std::vector{2})); });
  }
  await(nodes_[1].begun, 1);
  for (int n = 0; n < 10; ++n) {
    EXPECT_EQ(ask({n}), (std::vector{n})) << "whoever waits for the large one is in nobody's way";
  }
  nodes_[1].release();
}

TEST_F(PredictorTest, TheOneNodeThatIsLargeEnoughIsFoundAmongMany) {
  for (NodeId node = 0; node < nodes_.size(); ++node) {
    nodes_[node].is_small = node + 1 < nodes_.size();
    serve(node);
  }
  EXPECT_EQ(ask({1}, "large"), std::vector{1});
  predictor_->node_gone(static_cast<NodeId>(nodes_.size() - 1));
  predictor_->nodes_hoped_for(nodes_.size());
  EXPECT_EQ(failure({1}, "large").first, ErrorCode::kUnavailable) << "it may be back";
  predictor_->nodes_hoped_for(nodes_.size() - 1);
  EXPECT_EQ(failure({1}, "large").first, ErrorCode::kFailed) << "to wait is no use";
}

TEST_F(PredictorTest, AModelOnItsWayToANodeHoldsUpNobodyElse) {
  serve(0);
  EXPECT_EQ(ask({1}), std::vector<int>{1});
  nodes_[0].takes_no_end = true;
  std::vector<std::future<std::vector<int>>> large;
  for (int client = 0; client < 4; ++client) {
    large.push_back(std::async(std::launch::async, [&] { return ask({2}, "large"); }));
    await(nodes_[0].sendings, 2);
  }
  for (int call = 0; call < 100; ++call) {
    auto small = std::async(std::launch::async, [&] { return ask({3}); });
    if (small.wait_for(seconds(10)) != std::future_status::ready) {
      ADD_FAILURE() << "nobody is answered while the node is sent a model";
      nodes_[0].release();
      break;
    }
  }
  nodes_[0].release();
  for (auto& answer : large) {
    EXPECT_EQ(answer.get(), std::vector<int>{2});
  }
  EXPECT_EQ(nodes_[0].sendings, 2) << "each model once";
}

TEST_F(PredictorTest, ANodeThatDoesNotKeepAModelLeavesItToOneThatDoes) {
  nodes_[0].keeps_none = true;
  serve(0);
  EXPECT_EQ(ask({1}), std::vector<int>{1});
  EXPECT_EQ(ask({2}), std::vector<int>{2}) << "there is no other node";
  serve(1);
  for (int n = 0; n < 10; ++n) {
    EXPECT_EQ(ask({n}), std::vector<int>{n});
  }
  EXPECT_EQ(nodes_[0].sendings, 2);
  EXPECT_EQ(nodes_[1].sendings, 1);
}

TEST_F(PredictorTest, TellsWhichNodesFail) {
  std::vector<wire::NodeStatus> status(2);
  status[0].node = "node:0";
  status[1].node = "node:1";
  serve(0);
  ASSERT_EQ(ask({1}), (std::vector{1}));
  serve(1);
  nodes_[0].breaks = true;
  ASSERT_EQ(ask({1}), (std::vector{1}));
  predictor_->tell_of_answers(status);
  EXPECT_EQ(status[0].trouble, "failed to predict: closed the connection");
  EXPECT_EQ(status[1].trouble, "");
  nodes_[0].breaks = false;
  predictor_->node_gone(1);
  ASSERT_EQ(ask({1}), (std::vector{1}));
  status[0].trouble = "";
  predictor_->tell_of_answers(status);
  EXPECT_EQ(status[0].trouble, "") << "it works again";
}

TEST_F(PredictorTest, NothingIsLostWhenNodesDieUnderLoad) {
  serve(0);
  serve(1);
  std::atomic<int> answered = 0;
  std::array<std::atomic<int>, 8> of_thread{};
  {
    std::vector<std::jthread> threads;
    for (int t = 0; t < 8; ++t) {
      threads.emplace_back([&, t] {
        for (int n = 0; n < 200; ++n) {
          EXPECT_EQ(ask({t, n % 100}), (std::vector{t, n % 100}));
          ++of_thread.at(t);
          of_thread.at(t).notify_all();
          ++answered;
          answered.notify_all();
        }
      });
    }
    await(answered, 300);
    nodes_[0].refuses = true;
    await(answered, 700);
    nodes_[0].refuses = false;
    for (std::atomic<int>& one : of_thread) {
      await(one, std::min(200, one + 1));  // Whoever was refused has noticed.
    }
    serve(0);
    predictor_->node_gone(1);
    await(answered, 1200);
    serve(1);
  }
  EXPECT_EQ(answered, 1600);
}

TEST_F(PredictorTest, SaysSoWhenNoNodeAnswers) {
  serve(0);
  nodes_[0].breaks = true;
  const auto [code, why] = failure({1});
  EXPECT_EQ(code, ErrorCode::kUnavailable);
  EXPECT_NE(why.find("closed the connection"), std::string::npos) << why;
  nodes_[0].breaks = false;
  nodes_[0].lies = true;
  const auto [lied, words] = failure({1});
  EXPECT_EQ(lied, ErrorCode::kUnavailable) << words;
}

// The last node goes while requests wait for it.
TEST_F(PredictorTest, WaitsForNoNodeThatIsGone) {
  make({.calls_per_node = 1});
  serve(0);
  ASSERT_EQ(ask({1}).size(), 1U);
  nodes_[0].held = true;
  std::vector<std::jthread> threads;
  threads.emplace_back([&] { EXPECT_EQ(failure({2}).first, ErrorCode::kUnavailable); });
  await(nodes_[0].begun, 3);
  threads.emplace_back([&] { EXPECT_EQ(failure({3}).first, ErrorCode::kUnavailable); });
  predictor_->node_gone(0);
}

TEST_F(PredictorTest, ANewProcessOfANodeEndsTheCallsToTheOldOne) {
  make({.calls_per_node = 1, .call_deadline = milliseconds(0)});  // Each call counts as hanging.
  const std::jthread caller = hold_a_call();
  serve(0);
  EXPECT_TRUE(nodes_[0].held) << "the same process";
  predictor_->node_serves(0, {"node", 0}, "another");
  EXPECT_FALSE(nodes_[0].held) << "an interruption releases it";
  nodes_[0].release();
}

TEST_F(PredictorTest, StopEndsWhatIsInProgress) {
  make({.calls_per_node = 1});
  serve(0);
  ASSERT_EQ(ask({1}).size(), 1U);
  nodes_[0].held = true;
  std::vector<std::jthread> threads;
  threads.emplace_back([&] { EXPECT_EQ(failure({2}).first, ErrorCode::kUnavailable); });
  await(nodes_[0].begun, 3);
  threads.emplace_back([&] { EXPECT_EQ(failure({3}).first, ErrorCode::kUnavailable); });
  predictor_->stop();
  threads.clear();
  EXPECT_EQ(failure({4}).first, ErrorCode::kUnavailable);
}

// A batch may wait only while every node has a call, and no longer than it should.
TEST_F(PredictorTest, ABatchMayWaitToFill) {
  make({.batch_rows = 4, .batch_delay = std::chrono::milliseconds(20), .calls_per_node = 2});
  serve(0);
  ASSERT_EQ(ask({1}), (std::vector{1})) << "the node is idle";
  nodes_[0].held = true;
  std::vector<std::jthread> threads;
  threads.emplace_back([&] { EXPECT_EQ(ask({2}), (std::vector{2})); });
  await(nodes_[0].begun, 3);
  threads.emplace_back([&] { EXPECT_EQ(ask({3}), (std::vector{3})); });
  await(nodes_[0].begun, 4);  // Its delay is over, though the first call still runs.
  nodes_[0].release();
}

TEST_F(PredictorTest, ASlowNodeHasTheTimeThatManyRowsOfALargeModelTake) {
  nodes_[0].needs = seconds(10);
  serve(0);
  const std::vector<int> rows(100, 1);
  EXPECT_EQ(ask(rows, "large"), rows);
  EXPECT_EQ(failure({1}).first, ErrorCode::kUnavailable) << "one row of a small one has not";
}

TEST_F(PredictorTest, ALongRequestGoesInPartsBetweenWhichOthersHaveTheirTurn) {
  serve(0);
  std::vector<int> rows(250);
  std::generate(rows.begin(), rows.end(), [next = 0]() mutable { return next++ % 97; });
  EXPECT_EQ(ask(rows, "large"), rows);
  EXPECT_EQ(nodes_[0].batches, (std::vector{100U, 100U, 50U}));
}

TEST_F(PredictorTest, ALongRequestOfACallerWhoHasLeftEndsOnceAnotherWaits) {
  constexpr milliseconds kLongWait{50};
  make({.queued_requests_max = 1, .calls_per_node = 1, .long_wait = kLongWait});
  serve(0);
  nodes_[0].held = true;
  const std::jthread slow_node([&] {
    await(nodes_[0].begun, 1);
    std::this_thread::sleep_for(kLongWait);  // The first part alone takes that long.
    nodes_[0].release();
  });
  const std::string values(500, '\1');
  std::atomic<int> turned_away = 0;
  std::vector<std::jthread> others;
  const auto has_left = [&] {
    while (nodes_[0].calls > 0 && others.size() < 2) {
      others.emplace_back([&] {
        try {
          static_cast<void>(ask({1}));
        } catch (const Error&) {
          ++turned_away;
          turned_away.notify_all();
        }
      });
    }
    await(turned_away, others.empty() ? 0 : 1);  // So the other one waits.
    return !others.empty();
  };
  const RawRows rows = {ElementType::kByte, 250, 2, values};
  EXPECT_THROW(static_cast<void>(predictor_->predict("large", rows, {"", has_left})), Error);
  others.clear();
  EXPECT_EQ(nodes_[0].batches, (std::vector{100U, 1U}));
}

TEST(CallerRows, KeepOnlyHimWaitingWhoHasManyUnderWayToAnyModels) {
  CallerRows rows;
  const auto admit = [&](const std::string& caller, std::uint64_t count = 60) {
    return rows.admit(caller, {count, 100}, 1);
  };
  std::array under_way = {admit("eve"), admit("eve")};
  std::atomic<bool> is_answered = false;
  const std::jthread third([&] {
    const std::shared_ptr<void> more = admit("eve");
    EXPECT_TRUE(is_answered);
  });
  for (int n = 0; n < 1000; ++n) {
    EXPECT_NE(admit("ada"), nullptr);
    EXPECT_NE(admit("eve", 1), nullptr);
  }
  is_answered = true;
  under_way.front().reset();
}

}  // namespace
}  // namespace gradmill::coordinator
