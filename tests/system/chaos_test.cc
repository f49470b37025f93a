// Nodes and the coordinator die, hang and come back at random moments of one job.

#include <signal.h>

#include <chrono>
#include <random>

#include <gtest/gtest.h>

#include "sweep.h"
#include "system/cluster.h"

namespace gradmill::system_test {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kBlows = 7;

std::vector<std::string> job_under_fire() {
  std::vector<std::string> words = many_rounds();
  words[1] = "120";
  return with(words, {"--server-optimizer", "momentum", "--server-learning-rate", "0.5"});
}

/// The hash of a run without faults.
#ifdef __SANITIZE_ADDRESS__
constexpr const char* kHashUnderFire =
    "7c36cfca873fe5a61de459df3620e0d6de5ac235d4e17cc87d6186bab6c41c97";
#else
constexpr const char* kHashUnderFire =
    "190347b8456b4ff5ac1abbd6c6e921e782c3dc0ddecebeef11330edb67b47c66";
#endif

Cluster::Options quick_to_judge() {
  Cluster::Options options;
  options.load = {"0", "0", "0.2"};
  options.coordinator_options = {
      "--heartbeat-interval", "100ms", "--suspect-after", "300ms", "--failed-after", "600ms"};
  return options;
}

/// The job may have ended by the time of a command.
void expect_taken(const Ended& command) {
  EXPECT_TRUE(command.code == 0 || command.err.find(" ended") != std::string::npos) << command.err;
}

/// Disturbs the cluster once, in a way that `random` chooses.
void strike(Cluster& cluster, std::mt19937_64& random) {
  const std::size_t node = random() % 3;
  switch (random() % 5) {
    case 0:
      cluster.restart_coordinator();
      break;
    case 1:
      cluster.node(node).signal(SIGKILL);
      EXPECT_EQ(cluster.node(node).wait(seconds(10)), 128 + SIGKILL);
      cluster.restart_node(node);
      break;
    case 2:
      cluster.node(node).signal(SIGSTOP);
      cluster.restart_coordinator();
      cluster.node(node).signal(SIGCONT);
      break;
    case 3:
      expect_taken(cluster.client({"job", "pause", "job"}));
      cluster.kill_coordinator();
      cluster.restart_coordinator();
      expect_taken(cluster.client({"job", "resume", "job"}));
      break;
    default:
      cluster.kill_coordinator();
      cluster.node(node).signal(SIGKILL);
      EXPECT_EQ(cluster.node(node).wait(seconds(10)), 128 + SIGKILL);
      cluster.restart_node(node);
      cluster.restart_coordinator();
  }
}

TEST(Chaos, ResultIsBitIdentical) {
  for (std::uint64_t seed = 1; seed <= 2; seed += sweep_stride()) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937_64 random(seed);
    Cluster cluster(quick_to_judge());
    Process client(command("client", with(cluster.train_args(job_under_fire()), {"--id", "job"})));
    ASSERT_TRUE(client.wait_for_output("round 1/", seconds(60))) << client.err();
    for (int blow = 0; blow < kBlows; ++blow) {
      if (client.wait(milliseconds(random() % 400)) >= 0) {
        break;
      }
      if (cluster.ask({"job", "show", "job"}).at("ended").is_null()) {
        strike(cluster, random);
      }
    }
    EXPECT_EQ(finish(client), kHashUnderFire) << client.err();
  }
}

TEST(Chaos, CoordinatorRecoversFromAHang) {
  Cluster::Options options = quick_to_judge();
  options.load = {"0", "0"};
  Cluster cluster(options);
  Process client(command("client", cluster.train_args(job_under_fire())));
  ASSERT_TRUE(client.wait_for_output("round 1/", seconds(60))) << client.err();
  cluster.coordinator().signal(SIGSTOP);
  EXPECT_EQ(client.wait(seconds(1)), -1);
  cluster.coordinator().signal(SIGCONT);
  EXPECT_EQ(finish(client), kHashUnderFire) << client.err();
}

}  // namespace
}  // namespace gradmill::system_test
