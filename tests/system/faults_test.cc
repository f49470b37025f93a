// Node failures neither fail a job nor change its weights.

#include <signal.h>
#include <unistd.h>

#include <atomic>

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "support/paths.h"
#include "system/cluster.h"

namespace gradmill::system_test {
namespace {

using std::chrono::seconds;

TEST(Faults, NodeDownAtTheStartComesLater) {
  Cluster cluster;
  cluster.node(1).signal(SIGKILL);
  ASSERT_EQ(cluster.node(1).wait(seconds(5)), 128 + SIGKILL);
  Process client(command("client", cluster.train_args(long_job())));
  ASSERT_TRUE(client.wait_for_output("round 1/", seconds(60))) << client.err();
  cluster.restart_node(1);
  EXPECT_EQ(finish(client), kHashOfLongJob);
  EXPECT_TRUE(cluster.coordinator().wait_for_output("node_alive node=" + cluster.node_address(1),
                                                    seconds(10)))
      << cluster.coordinator().err();
}

TEST(Faults, NodeKilledWhileItTrains) {
  Cluster cluster;
  Process client(command("client", cluster.train_args(long_job())));
  ASSERT_TRUE(client.wait_for_output("round 1/", seconds(60))) << client.err();
  cluster.node(0).signal(SIGKILL);
  EXPECT_EQ(finish(client), kHashOfLongJob);
}

TEST(ServerOptimizer, IsReproducibleAfterANodeCrashAndResubmission) {
  std::vector<std::string> job = long_job();
  job[1] = "12";
  job[2] = "60";
  job.insert(job.end(),
             {"--server-optimizer",
              "momentum",
              "--server-learning-rate",
              "0.5",
              "--server-momentum",
              "0.7"});
  Cluster cluster;
  const std::string undisturbed = hash_of(cluster.train(job));
  ASSERT_EQ(undisturbed.size(), 64U) << undisturbed;
  Process client(command("client", cluster.train_args(job)));
  ASSERT_TRUE(client.wait_for_output("round 2/", seconds(60))) << client.err();
  cluster.node(0).signal(SIGKILL);
  EXPECT_EQ(finish(client), undisturbed);
}

TEST(Faults, NodeKilledAndBackAgain) {
  Cluster::Options options;
  options.load = {"0"};
  Cluster cluster(options);
  Process client(command("client", cluster.train_args(long_job())));
  ASSERT_TRUE(client.wait_for_output("round 1/", seconds(60))) << client.err();
  cluster.node(0).signal(SIGKILL);
  ASSERT_EQ(cluster.node(0).wait(seconds(5)), 128 + SIGKILL);
  cluster.restart_node(0);
  EXPECT_EQ(finish(client), kHashOfLongJob);
}

TEST(Faults, NodeHangs) {
  Cluster cluster;
  Process client(command("client", cluster.train_args(long_job())));
  ASSERT_TRUE(client.wait_for_output("round 1/", seconds(60))) << client.err();
  cluster.node(0).signal(SIGSTOP);
  EXPECT_EQ(finish(client), kHashOfLongJob);
  cluster.node(0).signal(SIGCONT);
}

TEST(Faults, NodeLeavesOnSigterm) {
  Cluster cluster;
  Process client(command("client", cluster.train_args(long_job())));
  ASSERT_TRUE(client.wait_for_output("round 1/", seconds(60))) << client.err();
  cluster.node(0).signal(SIGTERM);
  EXPECT_EQ(cluster.node(0).wait(seconds(5)), 0);
  EXPECT_EQ(finish(client), kHashOfLongJob);
}

/// Submits a job of one task, which outlasts any test.
void submit_one_task(const Cluster& cluster, const std::string& id) {
  const ScratchDirectory data;
  data.write("train_1.txt", bytes_in(source_path("data/letters/train_letters1.txt")));
  data.write("validate_1.txt", bytes_in(source_path("data/letters/validate_letters.txt")));
  const Ended submitted = cluster.client({"job",
                                          "submit",
                                          "train",
                                          "--data",
                                          data.path(),
                                          "--rounds=1",
                                          "--epochs=1000000",
                                          "--hidden=24",
                                          "--learning-rate=0.0001",
                                          "--min-loss-change=0",
                                          "--id=" + id,
                                          "--no-wait"});
  ASSERT_EQ(submitted.code, 0) << submitted.err;
}

TEST(SilentNode, LosesItsTaskToAnotherInTimeAndGetsWorkAgainOnceItIsBack) {
  Cluster::Options options;
  options.coordinator_options = {
      "--heartbeat-interval", "100ms", "--suspect-after", "300ms", "--failed-after", "500ms"};
  Cluster cluster(options);
  ASSERT_NO_FATAL_FAILURE(submit_one_task(cluster, "one"));
  const auto works = [&](std::size_t n) { return cluster.standing(n).value("running", 0) > 0; };
  ASSERT_TRUE(eventually([&] { return works(0) || works(1); }));
  const std::size_t silent = works(0) ? 0 : 1;
  // A poll is in flight, which would take three more seconds to time out.
  cluster.node(silent).signal(SIGSTOP);
  EXPECT_TRUE(eventually([&] { return works(1 - silent) && !works(silent); },
                         std::chrono::milliseconds(2500)));
  cluster.node(silent).signal(SIGCONT);
  ASSERT_NO_FATAL_FAILURE(submit_one_task(cluster, "two"));
  EXPECT_TRUE(eventually([&] { return works(silent); }, seconds(5))) << cluster.coordinator().err();
  EXPECT_TRUE(eventually([&] { return cluster.standing(silent).value("state", "") == "alive"; }));
  for (const char* const id : {"one", "two"}) {
    EXPECT_EQ(cluster.client({"job", "cancel", id}).code, 0);
  }
}

/// A server that responds to everything with garbage.
class GarbageServer {
 public:
  GarbageServer() : fd_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(::bind(fd_, generic, size), 0);
    EXPECT_EQ(::listen(fd_, 16), 0);
    EXPECT_EQ(::getsockname(fd_, generic, &size), 0);
    port_ = ntohs(address.sin_port);
    thread_ = std::thread([this] { serve(); });
  }
  ~GarbageServer() {
    ::shutdown(fd_, SHUT_RDWR);
    thread_.join();
    ::close(fd_);
  }
  [[nodiscard]] std::uint16_t port() const { return port_; }

 private:
  void serve() const {
    for (int client = ::accept(fd_, nullptr, nullptr); client >= 0;
         client = ::accept(fd_, nullptr, nullptr)) {
      const std::string garbage(4096, '\x5a');
      static_cast<void>(::send(client, garbage.data(), garbage.size(), MSG_NOSIGNAL));
      ::close(client);
    }
  }
  int fd_;
  std::uint16_t port_ = 0;
  std::thread thread_;
};

TEST(Faults, NodeRespondsWithGarbage) {
  const GarbageServer garbage;
  Cluster::Options options;
  options.load = {"0"};
  options.other_ports = {garbage.port()};
  const Cluster cluster(options);
  EXPECT_EQ(hash_of(cluster.train(long_job())), kHashOfLongJob);
}

TEST(NoCapacity, NoNodeLeftFailsTheJobNamingTheNodes) {
  Cluster::Options options;
  options.load = {};
  const ReservedPort first_port;
  const ReservedPort other;
  options.other_ports = {first_port.number(), other.number()};
  options.coordinator_options = {"--capacity-timeout", "2s"};
  const Cluster cluster(options);
  const Ended result = cluster.train(short_job());
  EXPECT_EQ(result.code, 1);
  for (const std::uint16_t port : options.other_ports) {
    EXPECT_NE(result.err.find("127.0.0.1:" + std::to_string(port)), std::string::npos)
        << result.err;
  }
  EXPECT_NE(result.err.find("refused"), std::string::npos) << result.err;
}

TEST(NoCapacity, AFailedJobResumesAfterARestartUntilGarbageIsCollected) {
  Cluster::Options options;
  options.load = {"0"};
  options.coordinator_options = {"--capacity-timeout", "2s"};
  Cluster cluster(options);
  Process client(command("client", cluster.train_args(with(many_rounds(), {"--id", "job"}))));
  ASSERT_TRUE(client.wait_for_output("round 1/", seconds(60))) << client.err();
  cluster.node(0).signal(SIGKILL);
  cluster.submit_endless_job("other");
  ASSERT_EQ(client.wait(seconds(30)), 1);
  EXPECT_NE(client.err().find("waiting, because no node"), std::string::npos) << client.err();
  EXPECT_NE(client.err().find("job resume job"), std::string::npos) << client.err();
  ASSERT_EQ(cluster.client({"job", "follow", "other"}).code, 1);

  cluster.restart_node(0);
  cluster.restart_coordinator();
  ASSERT_EQ(cluster.client({"job", "resume", "job"}).code, 0);
  EXPECT_EQ(cluster.ask({"gc"}).at("released_jobs"), 0);
  EXPECT_EQ(cluster.ask({"gc", "--discard-unfetched", "0s"}).at("released_jobs"), 1);
  EXPECT_EQ(cluster.ask({"job", "follow", "job"}).at("parameters_sha256"), kHashOfManyRounds);
  const Ended refused = cluster.client({"job", "resume", "other"});
  EXPECT_EQ(refused.code, 2);
  EXPECT_NE(refused.err.find("gradmill gc"), std::string::npos) << refused.err;
}

TEST(NoCapacity, NodeThatAlwaysRefusesIsBypassed) {
  Cluster::Options options;
  options.load = {"1", "0"};
  const Cluster cluster(options);
  EXPECT_EQ(hash_of(cluster.train(short_job())), hash_of(Cluster().train(short_job())));
  EXPECT_EQ(cluster.stats(0).at("tasks"), 0);
  EXPECT_GT(cluster.stats(0).at("refused"), 0);
}

TEST(NoCapacity, NodesThatRefuseForEverFailTheJob) {
  Cluster::Options options;
  options.load = {"1", "1"};
  options.coordinator_options = {"--capacity-timeout", "2s"};
  const Cluster cluster(options);
  const Ended result = cluster.train(short_job());
  EXPECT_EQ(result.code, 1);
  EXPECT_NE(result.err.find("simulated load"), std::string::npos) << result.err;
}

TEST(Faults, ServersExitOnSigtermAndTheJobResumesAfterARestart) {
  Cluster cluster;
  Process client(command("client", cluster.train_args(long_job())));
  ASSERT_TRUE(client.wait_for_output("round 1/", seconds(60))) << client.err();
  cluster.coordinator().signal(SIGTERM);
  EXPECT_EQ(cluster.coordinator().wait(seconds(5)), 0);
  cluster.restart_coordinator();
  EXPECT_EQ(finish(client), kHashOfLongJob) << client.err();
  cluster.node(0).signal(SIGTERM);
  EXPECT_EQ(cluster.node(0).wait(seconds(5)), 0);
}

TEST(SecondSigterm, EndsANodeAtOnce) {
  Cluster cluster;
  const Process client(command(
      "client",
      cluster.train_args(
          {letters_directory(), "1", "1000000", "24", "0.0001", "--min-loss-change", "0"})));
  ASSERT_TRUE(eventually([&] { return cluster.standing(0).value("running", 0) > 0; }));
  Process& node = cluster.node(0);
  node.signal(SIGTERM);
  ASSERT_TRUE(node.wait_for_output("send the signal again to exit immediately", seconds(10)))
      << node.err();
  node.signal(SIGTERM);
  EXPECT_EQ(node.wait(seconds(5)), 128 + SIGTERM) << node.err();
}

}  // namespace
}  // namespace gradmill::system_test
