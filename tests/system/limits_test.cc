// Servers report resource exhaustion, keep serving and recover.
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/processors.h"
#include "support/paths.h"
#include "system/cluster.h"
#include "system/raw_peer.h"

namespace gradmill::system_test {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

bool responds_to_hello(const RawPeer& peer) {
  return peer.is_open() && peer.send(hello_frame()) && peer.receive_frame().size() > 4;
}

TEST(Limits, NewClientsEvictIdleConnections) {
  Cluster::Options options;
  options.coordinator_options = {"--max-clients", "4"};
  Cluster cluster(options);
  std::vector<RawPeer> idle;
  for (int i = 0; i < 20; ++i) {
    idle.emplace_back(cluster.port());
    EXPECT_TRUE(responds_to_hello(idle.back())) << i;
  }
  EXPECT_TRUE(idle.front().closed_within(seconds(5)));
  EXPECT_EQ(hash_of(cluster.train(short_job())).size(), 64U);
}

TEST(Limits, FollowersDoNotBlockCancellation) {
  Cluster::Options options;
  options.coordinator_options = {"--max-clients", "8"};
  Cluster cluster(options);
  cluster.submit_endless_job("long");
  // Without updates, all long polls block.
  ASSERT_EQ(cluster.client({"job", "pause", "long"}).code, 0);
  std::vector<std::unique_ptr<Process>> followers;
  for (int n = 0; n < 16; ++n) {
    followers.push_back(
        std::make_unique<Process>(command("client",
                                          {"job",
                                           "follow",
                                           "long",
                                           "--coordinator",
                                           "127.0.0.1:" + std::to_string(cluster.port())})));
    EXPECT_TRUE(followers.back()->wait_for_output("paused", seconds(20)))
        << followers.back()->err();
  }
  const Ended ended = cluster.client({"job", "cancel", "long", "--reconnect-timeout", "5s"});
  EXPECT_EQ(ended.code, 0) << ended.err;
  for (const auto& follower : followers) {
    EXPECT_EQ(follower->wait(seconds(20)), 3) << follower->err();
  }
}

#ifdef __SANITIZE_ADDRESS__
// The sanitizers need free descriptors to inspect memory.
constexpr int kDescriptors = 256;
#else
constexpr int kDescriptors = 64;
#endif

TEST(Limits, DescriptorsAreReleased) {
  Cluster::Options options;
  options.coordinator_limits = "ulimit -n " + std::to_string(kDescriptors);
  options.node_limits = options.coordinator_limits;
  Cluster cluster(options);
  const std::string right = hash_of(cluster.train(short_job()));
  ASSERT_EQ(right.size(), 64U) << right;
  {
    std::vector<RawPeer> peers;
    for (int i = 0; i < 200; ++i) {
      peers.emplace_back(cluster.port());
      peers.emplace_back(cluster.node_port(0));
      EXPECT_TRUE(responds_to_hello(peers[peers.size() - 2])) << i;
    }
    EXPECT_TRUE(cluster.coordinator().wait_for_output("too few file descriptors for", seconds(0)));
    // 64 descriptors, or half of the limit, are reserved for uses other than connections.
    constexpr int kMost = kDescriptors - std::min(64, kDescriptors / 2) + 8;
    EXPECT_LE(usage_of(cluster.coordinator().pid()).descriptors, kMost);
    EXPECT_LE(usage_of(cluster.node(0).pid()).descriptors, kMost);
    EXPECT_EQ(hash_of(cluster.train(short_job())), right) << "while they are there";
  }
  EXPECT_EQ(hash_of(cluster.train(short_job())), right) << "when they are gone";
}

/// Returns shell commands that limit a program to `threads` threads. Root is exempt from the limit,
/// so the program gets a unique real user ID and keeps its other privileges.
std::string with_threads(int threads) {
  static int users = 0;
  const std::string user = std::to_string(1'000'000'000 + 8 * ::getpid() + users++);
  return "ulimit -u " + std::to_string(threads) + " && exec /usr/bin/setpriv --ruid=" + user +
         " --bounding-set=-sys_resource,-sys_admin \"$0\" \"$@\"";
}

class FewThreads : public testing::Test {
 protected:
  void SetUp() override {
    if (::geteuid() != 0) {
      GTEST_SKIP() << "only root can start a program as a user of its own";
    }
  }
};

TEST_F(FewThreads, SufficeForJobsAndAreReleased) {
  Cluster::Options options;
  options.load = {"0"};
  options.node_options = {"--threads", "4"};
  options.node_limits = with_threads(16);
  options.coordinator_limits = with_threads(36);  // Its pools alone have up to 20.
  Cluster cluster(options);
  // By then, the coordinator has started the node's task thread.
  ASSERT_TRUE(cluster.coordinator().wait_for_output("node_alive", seconds(20)));
  std::string right;
  {
    std::vector<RawPeer> peers;  // Each takes a thread.
    for (int i = 0; i < 100; ++i) {
      for (const std::uint16_t port : {cluster.port(), cluster.node_port(0)}) {
        peers.emplace_back(port);
        EXPECT_TRUE(responds_to_hello(peers.back())) << i;
      }
    }
    for (Process* server : {&cluster.coordinator(), &cluster.node(0)}) {
      EXPECT_TRUE(server->wait_for_output(
          "cannot serve a connection: Resource temporarily unavailable", seconds(10)))
          << server->err();
    }
    right = hash_of(cluster.train(short_job()));
    EXPECT_EQ(right.size(), 64U) << right;
  }
  EXPECT_EQ(hash_of(cluster.train(short_job())), right);
  for (Process* server : {&cluster.coordinator(), &cluster.node(0)}) {
    server->signal(SIGTERM);
    EXPECT_EQ(server->wait(seconds(10)), 0) << server->err();
  }
}

TEST_F(FewThreads, FailStartUpWithOneLine) {
  std::vector<std::string> words = {
      "/bin/bash", "-c", with_threads(8), build_path("bin/compute_node")};
  Process node(with(words, {"0", "0", "--threads", "16"}));
  const auto code = node.wait(seconds(20));
  EXPECT_TRUE(code == 1 || code == 128 + SIGABRT) << "GCC's OpenMP runtime exits; LLVM's aborts";
  EXPECT_NE(node.err().find("Resource temporarily unavailable"), std::string::npos) << node.err();
  EXPECT_EQ(node.err().find("listening on"), std::string::npos);
  words[2] = with_threads(4);
  words.back() = build_path("bin/coordinator");
  const ScratchDirectory state;
  Process coordinator(with(words, {"0", "random", "--state-dir", state.path("state")}));
  EXPECT_EQ(coordinator.wait(seconds(20)), 1);
  EXPECT_EQ(
      coordinator.err(),
      "coordinator: cannot start threads: the thread or process limit is reached; see ulimit -u\n");
}

TEST(Limits, SlotsTimesThreadsDefaultToTheCoreCount) {
  const auto slots_with = [](const std::string& variable, const std::vector<std::string>& more) {
    Cluster::Options options;
    options.load = {};
    Cluster cluster(options);
    // Avoid command(), which gives each node one slot.
    const Process node(with({"/usr/bin/env",
                             "OMP_NUM_THREADS=" + variable,
                             build_path("bin/compute_node"),
                             "0",
                             "0",
                             "--join",
                             "127.0.0.1:" + std::to_string(cluster.port())},
                            more));
    EXPECT_TRUE(cluster.coordinator().wait_for_output("node_alive", seconds(20)));
    return cluster.ask({"node", "list"}).at(0).at("slots").get<int>();
  };
  const int cores = usable_processors();
  EXPECT_EQ(slots_with("1", {"--threads", "2"}), std::clamp(cores / 2, 1, 64));
  EXPECT_EQ(slots_with("2", {}), std::clamp(cores / 2, 1, 64));
  EXPECT_EQ(slots_with("2", {"--threads", "1"}), std::min(cores, 64));
}

#ifndef __SANITIZE_ADDRESS__  // The sanitizer needs unlimited address space.

TEST(Limits, AddressSpaceSuffices) {
  Cluster::Options options;
  options.coordinator_limits = "ulimit -v 600000";
  options.node_limits = options.coordinator_limits;
  Cluster cluster(options);
  const std::string right = hash_of(cluster.train(short_job()));
  ASSERT_EQ(right.size(), 64U) << right;
  std::vector<RawPeer> peers;  // Each takes a thread, and its stack.
  for (int i = 0; i < 200; ++i) {
    for (const std::uint16_t port : {cluster.port(), cluster.node_port(0)}) {
      peers.emplace_back(port);
      EXPECT_TRUE(responds_to_hello(peers.back())) << i;
    }
  }
  EXPECT_EQ(hash_of(cluster.train(short_job())), right) << "while they are there";
  for (const RawPeer& peer : peers) {
    EXPECT_FALSE(peer.closed_within(milliseconds(1)));
  }
}

TEST(Limits, LocalTrainingThatRunsOutOfMemoryNamesARemedy) {
  const ScratchDirectory directory;
  Process client(
      with({"/usr/bin/prlimit", "--as=400000000"},
           command(
               "gradmill",
               {"train", letters_directory(), "--threads=1", "--rounds=1", "--hidden=8000,8000"})),
      directory.path());
  EXPECT_EQ(client.wait(std::chrono::seconds(60)), 1);
  EXPECT_THAT(client.err(), testing::HasSubstr("out of memory; give the process more memory"));
}

TEST(Limits, NodeSurvivesATaskThatRunsOutOfMemory) {
  Cluster::Options options;
  options.load = {"0"};
  options.node_options = {"--threads", "2"};
  options.node_limits = "ulimit -v 400000";
  Cluster cluster(options);
  const std::string right = hash_of(cluster.train(short_job()));
  ASSERT_EQ(right.size(), 64U) << right;
  const std::string incarnation = cluster.standing(0).at("incarnation");
  // The weights take 48 MB, and mini-batch Adam needs four times as much again.
  const Ended large = cluster.train({letters_directory(),
                                     "1",
                                     "1",
                                     "3400,3400",
                                     "0.001",
                                     "--optimizer",
                                     "adam",
                                     "--batch-size",
                                     "500"});
  EXPECT_EQ(large.code, 1);
  EXPECT_NE(large.err.find("out of memory"), std::string::npos) << large.err;
  EXPECT_EQ(hash_of(cluster.train(short_job())), right);
  EXPECT_EQ(cluster.standing(0).at("incarnation"), incarnation) << "the same process";
}

TEST(Limits, AddressSpaceIsReleased) {
  Cluster::Options options;
  options.coordinator_limits = "ulimit -v 300000";
  options.coordinator_options = {"--max-clients", "1000"};
  Cluster cluster(options);
  const std::string right = hash_of(cluster.train(short_job()));
  ASSERT_EQ(right.size(), 64U) << right;
  {
    std::vector<RawPeer> peers;
    for (int i = 0; i < 400; ++i) {
      peers.emplace_back(cluster.port());
      peers.back().send(hello_frame());
    }
    EXPECT_TRUE(cluster.coordinator().wait_for_output("cannot serve a connection: ", seconds(20)))
        << cluster.coordinator().err();
  }
  EXPECT_TRUE(eventually([&] { return responds_to_hello(RawPeer(cluster.port())); }));
  EXPECT_EQ(hash_of(cluster.train(short_job())), right);
}

TEST(Limits, PredictionsNeedNotFitInMemory) {
  const ScratchDirectory data;
  std::string train = "x,label\n";
  for (int row = 0; row < 100; ++row) {
    train += std::to_string(row % 10) + ',' + std::string(200, row % 10 < 5 ? 'a' : 'b') + '\n';
  }
  std::string rows = "x\n";
  for (int row = 0; row < 500'000; ++row) {  // Their labels make 100 MB.
    rows += "7\n";
  }
  data.write("wordy.csv", train);
  data.write("rows.csv", rows);
  const Cluster cluster;
  const std::string file = data.path("rows.csv");
  ASSERT_EQ(cluster.client({"train", data.path("wordy.csv"), "--preset", "fast"}).code, 0);
  ASSERT_EQ(
      cluster.client({"job", "submit", "predict", "--model", "wordy", "--data", file, "--id", "j"})
          .code,
      0);
  const std::vector<std::string> to = {"--output",
                                       data.path("out.csv"),
                                       "--coordinator",
                                       "127.0.0.1:" + std::to_string(cluster.port())};
  for (const auto& words :
       {with({"predict", "wordy", file}, to), with({"job", "output", "j"}, to)}) {
    data.write("out.csv", "old");
    Process client(limited("ulimit -v 200000", command("client", words)));
    EXPECT_EQ(client.wait(seconds(60)), 0) << client.err();
    EXPECT_EQ(std::ranges::count(bytes_in(data.path("out.csv")), '\n'), 500'001);
  }
}

#endif

TEST(Limits, JobsBeyondTheLimitAreRefusedUntilOneEnds) {
  Cluster::Options options;
  options.coordinator_options = {"--max-jobs", "1"};
  Cluster cluster(options);
  cluster.submit_endless_job("first");
  const Ended second = cluster.train(with(short_job(), {"--reconnect-timeout", "0s"}));
  EXPECT_NE(second.code, 0);
  EXPECT_NE(second.err.find("--max-jobs"), std::string::npos) << second.err;
  ASSERT_EQ(cluster.client({"job", "cancel", "first"}).code, 0);
  EXPECT_EQ(hash_of(cluster.train(short_job())).size(), 64U);
}

}  // namespace
}  // namespace gradmill::system_test
