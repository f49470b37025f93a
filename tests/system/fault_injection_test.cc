// Injected faults take effect, and each job has a bit-identical result or fails with a reason.

#include <signal.h>

#include <algorithm>
#include <future>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "support/paths.h"
#include "system/cluster.h"

namespace gradmill::system_test {
namespace {

using nlohmann::json;
using std::chrono::seconds;

constexpr const char* kEnable = "--enable-fault-injection";

class FaultInjection : public testing::Test {
 protected:
  static void SetUpTestSuite() { undisturbed_ = hash_of(Cluster().train(short_job())); }
  void SetUp() override { ASSERT_EQ(undisturbed_.size(), 64U) << undisturbed_; }

  static Cluster::Options enabled() {
    Cluster::Options options;
    options.node_options.emplace_back(kEnable);
    options.coordinator_options = {kEnable, "--capacity-timeout", "5s"};
    return options;
  }

  /// Faults of the process in `gradmill fault list`.
  static json faults_of(const Cluster& cluster, const std::string& server) {
    for (const json& report : cluster.ask({"fault", "list"})) {
      if (report.at("server") == server) {
        return report;
      }
    }
    return {};
  }

  static void set(const Cluster& cluster, std::vector<std::string> words) {
    words.insert(words.begin(), {"fault", "set"});
    static_cast<void>(cluster.ask(words));
  }

  static std::string undisturbed_;
};
std::string FaultInjection::undisturbed_;

TEST_F(FaultInjection, NodeFaultsTriggerWithoutChangingTheResult) {
  const Cluster cluster(enabled());
  const std::string node = cluster.node_address(0);
  const std::vector<std::pair<std::vector<std::string>, std::string>> faults = {
      {{"--drop-requests", "1"}, "drop_requests"},
      {{"--drop-replies", "1"}, "drop_replies"},
      {{"--delay-ms", "20"}, "delay"},
      {{"--corrupt", "1"}, "corrupt"},
      {{"--slow", "3"}, "slow"},
  };
  for (const auto& [words, name] : faults) {
    set(cluster, with({node}, words));
    EXPECT_EQ(hash_of(cluster.train(short_job())), undisturbed_) << name;
    EXPECT_GT(faults_of(cluster, node).at("injected").at(name), 0) << name;
    // With its circuit breaker open, the node might get no task of the next job.
    static_cast<void>(cluster.ask({"fault", "clear"}));
    EXPECT_TRUE(eventually([&] {
      const std::uint64_t tasks = cluster.stats(0).at("tasks");
      static_cast<void>(cluster.train(short_job()));
      return cluster.stats(0).at("tasks") > tasks;
    }));
  }
  const json left = faults_of(cluster, node);
  EXPECT_EQ(left.at("faults").at("slow"), 1.0);
  EXPECT_EQ(left.at("faults").at("delay_ms"), 0);
}

TEST_F(FaultInjection, DroppedHeartbeatsCauseFalseAlarms) {
  const Cluster cluster(enabled());
  const auto is_alive = [&] { return cluster.standing(0).at("state") == "alive"; };
  for (const char* const option : {"--drop-requests", "--drop-replies"}) {
    ASSERT_TRUE(eventually(is_alive));
    set(cluster, {cluster.node_address(0), option, "1"});
    EXPECT_TRUE(eventually([&] { return !is_alive(); })) << option;
    static_cast<void>(cluster.ask({"fault", "clear"}));
  }
  ASSERT_TRUE(eventually(is_alive));
  EXPECT_GE(cluster.stats(0).at("false_suspicions"), 2);
}

TEST_F(FaultInjection, CorruptsLargeDeltasDuringDownload) {
  const Cluster cluster(enabled());
  const std::vector<std::string> wide = {letters_directory(), "1", "1", "6500", "0.0001"};
  const std::string hash = hash_of(cluster.train(wide));
  ASSERT_EQ(hash.size(), 64U) << hash;
  set(cluster, {cluster.node_address(0), "--corrupt", "1"});
  EXPECT_EQ(hash_of(cluster.train(wide)), hash);
  EXPECT_GT(faults_of(cluster, cluster.node_address(0)).at("injected").at("corrupt"), 0);
}

class FaultPreset : public FaultInjection, public testing::WithParamInterface<const char*> {};

TEST_P(FaultPreset, EveryJobSucceedsOrFailsWithAReason) {
  const Cluster cluster(enabled());
  set(cluster, {"all", GetParam()});
  const Ended ended = cluster.train(short_job());
  if (ended.code == 0) {
    EXPECT_EQ(hash_of(ended), undisturbed_);
  } else {
    ASSERT_EQ(ended.code, 1) << ended.err;
    const json job = cluster.ask({"job", "show", "latest"});
    EXPECT_EQ(job.at("state"), "failed");
    EXPECT_NE(job.at("message"), "") << job;
  }
  static_cast<void>(cluster.ask({"fault", "clear"}));
  EXPECT_EQ(hash_of(cluster.train(short_job())), undisturbed_) << "nothing is left behind";
}

INSTANTIATE_TEST_SUITE_P(All, FaultPreset, testing::Values("low", "mid", "high"));

TEST_F(FaultInjection, ANodeCrashesAsTheTaskBegins) {
  // With a second node, the scheduler might never give this one a third task.
  Cluster::Options options = enabled();
  options.load = {"0"};
  options.coordinator_options = {kEnable, "--capacity-timeout", "1min"};
  Cluster cluster(options);
  set(cluster, {cluster.node_address(0), "--crash-after", "3"});
  auto training = std::async(std::launch::async, [&] { return cluster.train(short_job()); });
  EXPECT_EQ(cluster.node(0).wait(seconds(30)), 128 + SIGKILL);
  EXPECT_EQ(cluster.stats(0).at("tasks"), 2);
  EXPECT_NE(faults_of(cluster, cluster.node_address(0)).at("problem"), "");
  const Ended refused = cluster.client({"fault", "set", cluster.node_address(0), "mid"});
  EXPECT_EQ(refused.code, 4) << refused.err;
  cluster.restart_node(0);
  EXPECT_EQ(faults_of(cluster, cluster.node_address(0)).at("faults").at("crash_after"), 0);
  EXPECT_EQ(hash_of(training.get()), undisturbed_);
}

TEST_F(FaultInjection, CoordinatorFaultsAffectClientCalls) {
  Cluster cluster(enabled());
  set(cluster, {"coordinator", "--delay-ms", "10"});
  EXPECT_EQ(hash_of(cluster.train(short_job())), undisturbed_);
  EXPECT_GT(faults_of(cluster, "coordinator").at("injected").at("delay"), 0);
  const auto list = [&] {
    return cluster.client({"job", "list", "--reconnect-timeout", "0s"}).code;
  };
  set(cluster, {"coordinator", "--drop-requests", "1"});
  EXPECT_EQ(list(), 4);
  set(cluster, {"coordinator", "--drop-replies", "1"});
  EXPECT_EQ(list(), 4);
  set(cluster, {"coordinator", "--crash-after", "2"});
  EXPECT_EQ(list(), 0);
  EXPECT_EQ(list(), 4);
  EXPECT_EQ(cluster.coordinator().wait(seconds(10)), 128 + SIGKILL);
  cluster.restart_coordinator();
  EXPECT_EQ(list(), 0);
}

void expect_refused(const Ended& ended, int code, const std::string& culprit) {
  EXPECT_EQ(ended.code, code) << ended.err;
  EXPECT_EQ(ended.out, "");
  EXPECT_EQ(ended.err.rfind("gradmill: ", 0), 0U) << ended.err;
  EXPECT_NE(ended.err.find(culprit), std::string::npos) << ended.err;
  EXPECT_EQ(std::count(ended.err.begin(), ended.err.end(), '\n'), 1) << ended.err;
}

TEST(FaultRefusal, RequiresTheOptionAndAKnownTarget) {
  Cluster::Options options;
  options.load = {"0"};
  const Cluster cluster(options);
  const std::string node = cluster.node_address(0);
  const std::string without = " was not started with --enable-fault-injection";
  expect_refused(cluster.client({"fault", "set", node, "mid"}), 5, "node " + node + without);
  expect_refused(cluster.client({"fault", "clear"}), 5, "node " + node + without);
  expect_refused(
      cluster.client({"fault", "set", "coordinator", "mid"}), 5, "the coordinator" + without);
  expect_refused(cluster.client({"fault", "set", "127.0.0.1:1", "mid"}),
                 6,
                 "no such node 127.0.0.1:1; see gradmill node list");
  expect_refused(cluster.client({"fault", "set", node, "worst"}), 2, "'worst'");
  expect_refused(cluster.client({"fault", "set", node, "--explode", "1"}), 2, "--explode");
  expect_refused(cluster.client({"fault", "set", node, "--corrupt", "1.1"}), 2, "--corrupt: '1.1'");
  expect_refused(cluster.client({"fault", "set", "coordinator", "--slow", "2"}), 2, "--slow");
  expect_refused(cluster.client({"fault", "set", node}), 2, "no fault specified");
  EXPECT_EQ(cluster.ask({"fault", "list"}).size(), 2U);
}

TEST(FaultRefusal, IsReportedPerNode) {
  Cluster::Options options;
  options.load = {"0"};
  options.node_options = {kEnable};
  const ReservedPort silent;
  options.other_ports = {silent.number()};
  const Cluster cluster(options);
  const Ended ended = cluster.client({"fault", "set", "all", "mid", "--format", "json"});
  EXPECT_EQ(ended.code, 4) << ended.err;
  const json reports = json::parse(ended.out);
  ASSERT_EQ(reports.size(), 2U);
  EXPECT_EQ(reports[0].at("faults").at("drop_requests"), 0.3);
  EXPECT_NE(std::string(reports[1].at("problem")).find("connection refused"), std::string::npos);
}

}  // namespace
}  // namespace gradmill::system_test
