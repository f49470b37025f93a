#include "coordinator/service/fault_relay.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <future>
#include <latch>
#include <map>
#include <memory>
#include <mutex>
#include <sstream>
#include <stdexcept>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <spdlog/sinks/ostream_sink.h>
#include <spdlog/spdlog.h>
#include <wire/coordinator_types.h>

#include "base/error.h"
#include "coordinator/service/null_link.h"
#include "wire/fault_convert.h"

namespace gradmill::coordinator {
namespace {

/// The fault injection state of a simulated node.
struct FaultyNode {
  bool enabled = true;
  bool responses = true;
  wire::FaultState state{};
  std::string incarnation{};
  NodeState state_of_name = NodeState::kAlive;
};

/// Counts the waiting threads and releases them together.
class Barrier {
 public:
  void pass() {
    std::unique_lock lock(mutex_);
    ++waiting_;
    most_ = std::max(most_, waiting_);
    changed_.notify_all();
    changed_.wait(lock, [this] { return open_; });
    --waiting_;
  }
  [[nodiscard]] bool await(std::ptrdiff_t count) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, std::chrono::seconds(20), [&] { return waiting_ >= count; });
  }
  void open() {
    const std::lock_guard lock(mutex_);
    open_ = true;
    changed_.notify_all();
  }
  /// Returns the peak number of waiting threads.
  [[nodiscard]] std::ptrdiff_t most() const { return most_; }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  bool open_ = false;
  std::ptrdiff_t waiting_ = 0;
  std::ptrdiff_t most_ = 0;
};

class FaultyLink final : public NullLink {
 public:
  explicit FaultyLink(FaultyNode& node) : node_(node) {}
  std::optional<wire::FaultState> set_faults(const FaultSettings& faults) override {
    if (node_.enabled && node_.responses) {
      node_.state.faults = wire::to_wire(faults);
    }
    return this->faults();
  }
  std::optional<wire::FaultState> faults() override {
    if (!node_.responses) {
      throw ConnectionRefused("refused");
    }
    return node_.enabled ? std::optional(node_.state) : std::nullopt;
  }
  void interrupt() override {}
  [[nodiscard]] LinkBytes bytes() const override { return {}; }

 private:
  FaultyNode& node_;
};

FaultSettings drops(double share) {
  FaultSettings faults;
  faults.drop_requests = share;
  return faults;
}

NodeMember status_of(std::uint16_t port) {
  NodeMember status;
  status.address = {"h", port};
  return status;
}

class FaultRelayTest : public testing::Test {
 protected:
  FaultRelay relay(faults::FaultInjector* own = nullptr) {
    return {[this] {
              std::vector<NodeMember> members;
              for (const auto& [port, node] : nodes_) {
                members.push_back(status_of(port));
                members.back().incarnation = node.incarnation;
                members.back().state = node.state_of_name;
              }
              return members;
            },
            [this](const Address& address) {
              return std::make_unique<FaultyLink>(nodes_.at(address.port));
            },
            own};
  }

  ErrorCode refusal(const FaultTarget& target, const FaultSettings& faults) {
    try {
      static_cast<void>(relay(&own_).set(target, faults));
    } catch (const Error& error) {
      return error.code();
    }
    ADD_FAILURE() << "no error";
    return ErrorCode::kFailed;
  }

  std::map<std::uint16_t, FaultyNode> nodes_;
  faults::FaultInjector own_{1, "h:9000"};
};

TEST_F(FaultRelayTest, SetsOneNodeOrAll) {
  for (std::uint16_t port = 1; port <= 40; ++port) {
    nodes_[port] = {};
  }
  const auto reports = relay().set({FaultScope::kNode, {"h", 2}}, drops(0.5));
  ASSERT_EQ(reports.size(), 1U);
  EXPECT_EQ(reports[0].server, "h:2");
  EXPECT_EQ(reports[0].faults.drop_requests, 0.5);
  EXPECT_EQ(wire::faults_from(nodes_[1].state.faults), FaultSettings());
  const auto all = relay().set({FaultScope::kAllNodes}, drops(0.7));
  ASSERT_EQ(all.size(), 40U);
  for (const auto& [port, node] : nodes_) {
    EXPECT_EQ(wire::faults_from(node.state.faults), drops(0.7));
    EXPECT_EQ(all[port - 1U].server, "h:" + std::to_string(port)) << "in order of arrival";
  }
}

TEST_F(FaultRelayTest, ACallThatComesAgainLeavesWhatOthersHaveSetSince) {
  nodes_[1].responses = false;
  nodes_[2].responses = false;
  const FaultRelay same = relay(&own_);
  static_cast<void>(same.set({FaultScope::kAllNodes}, drops(0.5), "0"));
  nodes_[1].responses = true;
  for (const FaultScope scope : {FaultScope::kAllNodes, FaultScope::kCoordinator}) {
    const auto set = [&](double share, const std::string& call) {
      return same.set({scope}, drops(share), call).at(0).faults.drop_requests;
    };
    const std::string call = scope == FaultScope::kAllNodes ? "0" : "1";
    EXPECT_EQ(set(0.5, call), 0.5) << "an attempt that reached no node does not count";
    EXPECT_EQ(set(0.25, ""), 0.25);
    EXPECT_EQ(set(0.5, call), 0.25);
  }
}

TEST_F(FaultRelayTest, AProcessWithTwoNamesIsOneNodeThatAnswersToBoth) {
  nodes_ = {{1, {.incarnation = "a", .state_of_name = NodeState::kLeft}},
            {2, {.incarnation = "b"}},
            {3, {.incarnation = "a"}},
            {4, {.incarnation = "b", .state_of_name = NodeState::kLeft}}};
  const auto all = relay().set({FaultScope::kAllNodes}, drops(0.5));
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0].server, "h:3") << "by the name that it works under";
  EXPECT_EQ(all[1].server, "h:2");
  EXPECT_EQ(relay().list().size(), 3U) << "the coordinator among them";
  EXPECT_EQ(relay().set({FaultScope::kNode, {"h", 4}}, drops(0.5)).at(0).server, "h:4");
}

TEST_F(FaultRelayTest, ReportsEachNodesFailure) {
  nodes_ = {{1, {}}, {2, {.enabled = false}}, {3, {.responses = false}}};
  const auto reports = relay().set({FaultScope::kAllNodes}, drops(0.5));
  EXPECT_EQ(reports[0].reason, wire::FaultProblem::NONE);
  EXPECT_EQ(reports[1].reason, wire::FaultProblem::NOT_ENABLED);
  EXPECT_FALSE(reports[1].__isset.faults);
  EXPECT_EQ(reports[1].problem, "node h:2 was not started with --enable-fault-injection");
  EXPECT_EQ(reports[2].reason, wire::FaultProblem::UNREACHABLE);
  EXPECT_EQ(reports[2].problem, "refused");
}

TEST_F(FaultRelayTest, WithholdsInternalErrorsFromClients) {
  const FaultRelay broken(
      [] { return std::vector<NodeMember>{status_of(1)}; },
      [](const Address&) -> std::unique_ptr<NodeLink> { throw std::runtime_error("/secret"); },
      nullptr);
  std::ostringstream log;
  const auto logger = spdlog::default_logger();  // Other tests of this process may need theirs.
  spdlog::set_default_logger(
      std::make_shared<spdlog::logger>("", std::make_shared<spdlog::sinks::ostream_sink_mt>(log)));
  const auto reports = broken.list();
  spdlog::set_default_logger(logger);
  EXPECT_THAT(log.str(), testing::HasSubstr("/secret"));
  EXPECT_EQ(reports[0].reason, wire::FaultProblem::UNREACHABLE);
  EXPECT_EQ(reports[0].problem, "the coordinator cannot contact it: internal error");
}

TEST_F(FaultRelayTest, CallsShareABoundedNumberOfThreads) {
  constexpr int kCalls = 8;
  Barrier barrier;
  const FaultRelay slow(
      [] {
        std::vector<NodeMember> members;
        for (std::uint16_t port = 1; port <= 40; ++port) {
          members.push_back(status_of(port));
        }
        return members;
      },
      [&](const Address&) -> std::unique_ptr<NodeLink> {
        barrier.pass();
        throw ConnectionRefused("refused");
      },
      nullptr);
  std::vector<std::future<std::vector<wire::FaultReport>>> calls;
  for (int call = 0; call < kCalls; ++call) {
    calls.push_back(
        std::async(std::launch::async, [&] { return slow.set({FaultScope::kAllNodes}, {}); }));
  }
  EXPECT_TRUE(barrier.await(kCalls + FaultRelay::kHelpersMax))
      << "each asks, and so do all of them";
  barrier.open();
  for (auto& call : calls) {
    EXPECT_EQ(call.get().size(), 40U);
  }
  EXPECT_EQ(barrier.most(), kCalls + FaultRelay::kHelpersMax);
}

TEST_F(FaultRelayTest, ACrowdThatListsThemSharesConnections) {
  constexpr int kCalls = 8;
  std::latch all_have_come(kCalls);
  std::atomic<int> connections = 0;
  const FaultRelay relay(
      [&] {
        all_have_come.arrive_and_wait();
        return std::vector{status_of(1)};
      },
      [&](const Address&) -> std::unique_ptr<NodeLink> {
        ++connections;
        throw ConnectionRefused("refused");
      },
      nullptr);
  std::vector<std::future<std::vector<wire::FaultReport>>> calls(kCalls);
  for (auto& call : calls) {
    call = std::async(std::launch::async, [&] { return relay.list(); });
  }
  for (auto& call : calls) {
    EXPECT_EQ(call.get().size(), 2U);
  }
  EXPECT_EQ(connections, 1);
}

TEST_F(FaultRelayTest, RefusesUnknownNodesAndWrongFaults) {
  EXPECT_EQ(refusal({FaultScope::kAllNodes}, drops(0.5)), ErrorCode::kNotFound);
  nodes_[1] = {};
  EXPECT_EQ(refusal({FaultScope::kNode, {"h", 2}}, drops(0.5)), ErrorCode::kNotFound);
  EXPECT_EQ(refusal({FaultScope::kNode, {"h", 1}}, drops(1.5)), ErrorCode::kInvalidInput);
  FaultSettings slow;
  slow.slow = 2;
  EXPECT_EQ(refusal({FaultScope::kCoordinator}, slow), ErrorCode::kInvalidInput);
  EXPECT_EQ(nodes_[1].state, wire::FaultState());
}

TEST_F(FaultRelayTest, TargetsTheCoordinatorOnlyExplicitly) {
  nodes_[1] = {};
  static_cast<void>(relay(&own_).set({FaultScope::kAllNodes}, drops(0.5)));
  EXPECT_EQ(own_.state(), wire::FaultState());
  const auto reports = relay(&own_).set({FaultScope::kCoordinator}, drops(0.25));
  EXPECT_EQ(reports[0].server, "coordinator");
  EXPECT_EQ(wire::faults_from(own_.state().faults), drops(0.25));
  const auto refused = relay().set({FaultScope::kCoordinator}, drops(0.25));
  EXPECT_EQ(refused[0].reason, wire::FaultProblem::NOT_ENABLED);
  EXPECT_EQ(refused[0].problem, "the coordinator was not started with --enable-fault-injection");
  const auto list = relay(&own_).list();
  ASSERT_EQ(list.size(), 2U);
  EXPECT_EQ(list[0].faults.drop_requests, 0.5);
  EXPECT_EQ(list[1].faults.drop_requests, 0.25);
}

}  // namespace
}  // namespace gradmill::coordinator
