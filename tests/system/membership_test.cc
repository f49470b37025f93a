// Nodes join, leave, hang and return during a job, without changing its result.

#include <signal.h>

#include <optional>
#include <thread>

#include <gtest/gtest.h>

#include "support/paths.h"
#include "system/cluster.h"

namespace gradmill::system_test {
namespace {

using nlohmann::json;
using std::chrono::milliseconds;
using std::chrono::seconds;

bool becomes(const Cluster& cluster, std::size_t node, const std::string& state) {
  return eventually([&] {
    const json standing = cluster.standing(node);
    return !standing.is_null() && standing.at("state") == state;
  });
}

bool gets_tasks(const Cluster& cluster, std::size_t node) {
  const std::uint64_t before = cluster.stats(node).at("tasks");
  return eventually([&] { return cluster.stats(node).at("tasks") > before; });
}

class Membership : public testing::Test {
 protected:
  /// A second or two on two nodes.
  static std::vector<std::string> job() {
    std::vector<std::string> words = many_rounds();
    words[1] = "60";
    return words;
  }

  static Cluster::Options quick_to_judge() {
    Cluster::Options options;
    options.coordinator_options = {"--heartbeat-interval",
                                   "100ms",
                                   "--suspect-after",
                                   "400ms",
                                   "--failed-after",
                                   "900ms",
                                   "--forget-after",
                                   "1min"};
    return options;
  }

  /// Starts the job and waits until it makes progress.
  static std::unique_ptr<Process> start_job(const Cluster& cluster) {
    auto client = std::make_unique<Process>(command("client", cluster.train_args(job())));
    EXPECT_TRUE(client->wait_for_output("round 3/", seconds(60))) << client->err();
    return client;
  }

  /// Also submits an endless job, so that there are always tasks.
  static std::unique_ptr<Process> start_work(const Cluster& cluster) {
    auto client = start_job(cluster);
    cluster.submit_endless_job("endless");
    return client;
  }

  /// Ends both, and returns the hash of the job.
  static std::string finish_work(const Cluster& cluster, Process& client) {
    EXPECT_EQ(cluster.client({"job", "cancel", "endless"}).code, 0);
    return finish(client);
  }

  /// The hash of job() without faults.
#ifdef __SANITIZE_ADDRESS__
  const std::string undisturbed_ =
      "044b911b98b97caa206a505402a7f6ee8cba70b59ae95adce1a121f35d5f8e01";
#else
  const std::string undisturbed_ = kHashOfManyRounds;
#endif
};

TEST_F(Membership, ANodeThatJoinsDuringAJobGetsTasks) {
  Cluster cluster;
  const auto client = start_work(cluster);
  const std::size_t node = cluster.start_joining_node();
  EXPECT_TRUE(becomes(cluster, node, "alive"));
  EXPECT_EQ(cluster.standing(node).at("source"), "joined");
  EXPECT_TRUE(gets_tasks(cluster, node));
  EXPECT_EQ(finish_work(cluster, *client), undisturbed_) << client->err();
}

TEST_F(Membership, ANodeAnnouncesItselfAgainToACoordinatorThatForgotIt) {
  Cluster::Options options;
  options.load = {};
  Cluster cluster(options);
  const std::size_t node = cluster.start_joining_node();
  ASSERT_TRUE(becomes(cluster, node, "alive"));
  cluster.use_state_directory(cluster.state_directory() + "-new");
  cluster.restart_coordinator();
  EXPECT_TRUE(becomes(cluster, node, "alive"));
  EXPECT_EQ(hash_of(cluster.train(job())), undisturbed_);
}

TEST_F(Membership, ANodeLeavesAndComesBackByHandDuringAJob) {
  Cluster cluster;
  const auto client = start_work(cluster);
  const json left = cluster.ask({"node", "leave", cluster.node_address(0)});
  EXPECT_EQ(left.at("state"), "left");
  EXPECT_EQ(left.at("running"), 0);
  const std::uint64_t tasks = cluster.stats(0).at("tasks");
  EXPECT_TRUE(gets_tasks(cluster, 1));
  EXPECT_EQ(cluster.stats(0).at("tasks"), tasks);
  static_cast<void>(cluster.ask({"node", "join", cluster.node_address(0)}));
  EXPECT_TRUE(becomes(cluster, 0, "alive"));
  EXPECT_TRUE(gets_tasks(cluster, 0));
  EXPECT_EQ(finish_work(cluster, *client), undisturbed_) << client->err();
}

TEST_F(Membership, SigtermIsNotANodeFailure) {
  Cluster cluster;
  const auto client = start_job(cluster);
  cluster.node(0).signal(SIGTERM);
  EXPECT_EQ(cluster.node(0).wait(seconds(5)), 0);
  EXPECT_TRUE(becomes(cluster, 0, "left"));
  EXPECT_EQ(finish(*client), undisturbed_) << client->err();
  EXPECT_EQ(cluster.stats(0).at("failed"), 0);
  EXPECT_EQ(cluster.standing(0).at("state"), "left");
}

TEST_F(Membership, AKilledNodeFailsAndItsSuccessorIsAnotherIncarnation) {
  Cluster cluster;
  const auto client = start_work(cluster);
  const std::string before = cluster.standing(0).at("incarnation");
  cluster.node(0).signal(SIGKILL);
  ASSERT_EQ(cluster.node(0).wait(seconds(5)), 128 + SIGKILL);
  EXPECT_TRUE(becomes(cluster, 0, "failed"));
  cluster.restart_node(0);
  EXPECT_TRUE(becomes(cluster, 0, "alive"));
  EXPECT_NE(cluster.standing(0).at("incarnation"), before);
  EXPECT_TRUE(gets_tasks(cluster, 0));
  EXPECT_EQ(finish_work(cluster, *client), undisturbed_) << client->err();
}

TEST_F(Membership, AHangingNodeIsSuspectedThenFailedThenBack) {
  Cluster cluster(quick_to_judge());
  const auto client = start_work(cluster);
  ASSERT_TRUE(becomes(cluster, 0, "alive"));
  const std::uint64_t suspicions = cluster.stats(0).at("false_suspicions");
  cluster.node(0).signal(SIGSTOP);
  // The node is suspect for only half a second, which polling could miss.
  EXPECT_TRUE(cluster.coordinator().wait_for_output("node_suspect node=" + cluster.node_address(0),
                                                    seconds(20)))
      << cluster.coordinator().err();
  EXPECT_TRUE(becomes(cluster, 0, "failed"));
  cluster.node(0).signal(SIGCONT);
  EXPECT_TRUE(becomes(cluster, 0, "alive"));
  EXPECT_EQ(cluster.stats(0).at("false_suspicions"), suspicions + 1);
  EXPECT_TRUE(gets_tasks(cluster, 0));
  EXPECT_EQ(finish_work(cluster, *client), undisturbed_) << client->err();
}

TEST_F(Membership, AJobWaitsForTheFirstNodeToJoin) {
  Cluster::Options options;
  options.load = {};
  Cluster cluster(options);
  Process client(command("client", cluster.train_args(job())));
  ASSERT_TRUE(client.wait_for_output("no node", seconds(10))) << client.err();
  static_cast<void>(cluster.start_joining_node());
  EXPECT_EQ(finish(client), undisturbed_) << client.err();
}

TEST_F(Membership, CoordinatorHangDoesNotFailItsNodes) {
  Cluster cluster(quick_to_judge());
  const auto client = start_job(cluster);
  ASSERT_TRUE(becomes(cluster, 0, "alive"));
  ASSERT_TRUE(becomes(cluster, 1, "alive"));
  cluster.coordinator().signal(SIGSTOP);
  std::this_thread::sleep_for(seconds(5));  // More than any call to a node may take.
  cluster.coordinator().signal(SIGCONT);
  EXPECT_EQ(finish(*client), undisturbed_) << client->err();
  for (const std::size_t node : {0U, 1U}) {
    EXPECT_EQ(cluster.stats(node).at("failed"), 0);
    EXPECT_EQ(cluster.stats(node).at("heartbeats_missed"), 0);
    EXPECT_EQ(cluster.stats(node).at("false_suspicions"), 0);
  }
  EXPECT_EQ(cluster.coordinator().err().find("warning"), std::string::npos)
      << cluster.coordinator().err();
}

TEST(NodeJoin, RejectsAnAddressWithoutANode) {
  const Cluster cluster;
  const ReservedPort silent;
  const std::string nobody = "127.0.0.1:" + std::to_string(silent.number());
  const std::string itself = "127.0.0.1:" + std::to_string(cluster.port());
  for (const auto& [address, why] : {std::pair(nobody, "connection refused; start the node first"),
                                     std::pair(itself,
                                               "is a coordinator, not a compute node; specify the "
                                               "HOST:PORT of a running compute node")}) {
    const Ended join = cluster.client({"node", "join", address});
    EXPECT_EQ(join.code, 2);
    EXPECT_EQ(join.err, "gradmill: " + address + ": " + why + '\n');
  }
  EXPECT_EQ(cluster.ask({"node", "list"}).size(), 2U);
}

TEST(ListedNodes, DefaultToThreeLocalNodes) {
  Cluster::Options options;
  options.load = {};
  options.coordinator_options = {"--nodes", source_path("compute_nodes.txt")};
  std::vector<std::string> addresses;
  for (const json& node : Cluster(options).ask({"node", "list"})) {
    addresses.push_back(node.at("node"));
  }
  EXPECT_EQ(addresses,
            (std::vector<std::string>{"127.0.0.1:9001", "127.0.0.1:9002", "127.0.0.1:9003"}));
}

TEST(ListedNodes, IgnoreACoordinatorAddress) {
  const Cluster other;
  Cluster::Options options;
  options.other_ports = {other.port()};
  Cluster cluster(options);
  const std::string address = "127.0.0.1:" + std::to_string(other.port());
  EXPECT_TRUE(cluster.coordinator().wait_for_output(
      "warning no_node node=" + address + ": is a coordinator, not a compute node", seconds(20)))
      << cluster.coordinator().err();
  EXPECT_EQ(cluster.ask({"node", "list"}).size(), 2U);
  const Ended result = cluster.train(short_job());
  EXPECT_EQ(json::parse(result.out).at("nodes").size(), 2U) << result.out;
}

TEST(NodeJoin, DetectsADuplicateAddress) {
  Cluster::Options options;
  options.load = {"0"};
  Cluster cluster(options);
  ASSERT_TRUE(becomes(cluster, 0, "alive"));
  const std::string name = "localhost:" + std::to_string(cluster.node_port(0));
  const json joined = cluster.ask({"node", "join", name});
  EXPECT_EQ(joined.at("state"), "left");
  EXPECT_EQ(
      joined.at("status_message"),
      "is the same node as " + cluster.node_address(0) + " and receives its tasks at that address");
  const Ended result = cluster.train(short_job());
  EXPECT_EQ(json::parse(result.out).at("nodes").size(), 1U) << result.out;
  EXPECT_NE(cluster.coordinator().err().find("warning node_named_twice node=" + name),
            std::string::npos)
      << cluster.coordinator().err();
}

TEST_F(Membership, CoordinatorExitsCleanlyWithFollowers) {
  Cluster cluster;
  const auto client = start_job(cluster);
  cluster.coordinator().signal(SIGTERM);
  EXPECT_EQ(cluster.coordinator().wait(seconds(5)), 0);
  EXPECT_EQ(cluster.coordinator().err().find("failed"), std::string::npos)
      << cluster.coordinator().err();
  cluster.restart_coordinator();
  EXPECT_EQ(finish(*client), undisturbed_) << client->err();
}

TEST(JoinedNode, IsRememberedByARestartedCoordinator) {
  Cluster::Options options;
  options.load = {};
  Cluster cluster(options);
  const std::size_t node = cluster.start_joining_node();
  // The join is acknowledged only when it is durable.
  ASSERT_TRUE(cluster.node(node).wait_for_output(" joined ", seconds(20)))
      << cluster.node(node).err();
  ASSERT_TRUE(becomes(cluster, node, "alive"));
  cluster.node(node).signal(SIGSTOP);  // It cannot announce itself again.
  cluster.restart_coordinator();
  EXPECT_EQ(cluster.standing(node).at("source"), "joined");
  cluster.node(node).signal(SIGCONT);
  EXPECT_TRUE(becomes(cluster, node, "alive"));
}

}  // namespace
}  // namespace gradmill::system_test
