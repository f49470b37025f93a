// A restarted coordinator resumes its jobs, with bit-identical results.

#include <signal.h>

#include <optional>
#include <random>

#include <gtest/gtest.h>

#include "support/paths.h"
#include "sweep.h"
#include "system/cluster.h"
#include "system/state_database.h"

namespace gradmill::system_test {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Clock = std::chrono::steady_clock;

constexpr const char* kTakenUp = "resuming after round ";

/// Returns the round after which the coordinator resumed, if any.
std::optional<int> taken_up_from(Process& coordinator) {
  const std::string err = coordinator.err();
  const std::size_t words = err.find(kTakenUp);
  return words == std::string::npos
             ? std::nullopt
             : std::optional(std::atoi(err.c_str() + words + std::string(kTakenUp).size()));
}

/// Each run kills the coordinator at different times until the job ends.
void kill_at_moments(std::uint64_t seed, milliseconds longest, const std::string& expected) {
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937_64 random(seed);
  Cluster cluster;
  Process client(command("client", cluster.train_args(many_rounds())));
  ASSERT_TRUE(eventually([&] { return !cluster.ask({"job", "list"}).empty(); }));
  std::uniform_int_distribution<int> moment(10, static_cast<int>(longest.count()));
  for (int kill = 0; kill < 4; ++kill) {
    if (client.wait(milliseconds(moment(random))) >= 0) {
      break;
    }
    cluster.kill_coordinator();
    const int shown = last_round_shown(client);
    cluster.restart_coordinator();
    EXPECT_GE(taken_up_from(cluster.coordinator()).value_or(shown), shown);
  }
  EXPECT_EQ(finish(client), expected) << client.err();
}

TEST(Durability, ResultIsBitIdenticalAfterACrashAtAnyTime) {
  const auto start = Clock::now();
  ASSERT_EQ(hash_of(Cluster().train(many_rounds())), kHashOfManyRounds);
  const auto length = std::chrono::duration_cast<milliseconds>(Clock::now() - start);
  for (std::uint64_t seed = 1; seed <= 5; seed += sweep_stride()) {
    kill_at_moments(seed, length / 2, kHashOfManyRounds);
  }
}

TEST(Ensemble, KeepsMembersThatFinishedBehindAnUnfinishedOneOverACrash) {
  const std::vector<std::string> job = {"job",
                                        "submit",
                                        "train",
                                        "--id",
                                        "e",
                                        "--data",
                                        kValidation,
                                        "--members",
                                        "8",
                                        "--hidden",
                                        "16"};
  Cluster::Options options;
  options.policy = "round-robin";
  options.load = {"1", "0"};
  options.node_options = {"--load-delay", "50s", "--slots", "1"};
  Cluster cluster(options);
  ASSERT_EQ(cluster.client(with(job, {"--no-wait"})).code, 0);
  ASSERT_TRUE(eventually(
      [&] {
        return run_sql(cluster.state_directory(), "SELECT 1 FROM entries WHERE number > 5") > 0;
      },
      seconds(45)));
  cluster.kill_coordinator();
  cluster.node(0).signal(SIGKILL);
  cluster.node(1).signal(SIGKILL);
  cluster.restart_coordinator();
  const std::size_t fresh = cluster.start_joining_node();
  EXPECT_EQ(cluster.ask(job).at("parameters_sha256"), Cluster().ask(job).at("parameters_sha256"));
  EXPECT_LE(cluster.stats(fresh).at("tasks"), 4);
}

TEST(Durability, TheFirstTaskIsHandedOutWithinTwoSecondsOfARestart) {
  Cluster cluster;
  Process client(command("client", cluster.train_args(many_rounds())));
  ASSERT_TRUE(client.wait_for_output("round 1/", seconds(60))) << client.err();
  cluster.submit_endless_job("next");
  cluster.kill_coordinator();
  const auto start = Clock::now();
  cluster.restart_coordinator();
  EXPECT_TRUE(eventually(
      [&] {
        const nlohmann::json nodes = cluster.ask({"node", "list"});
        if (nodes[0].at("running") > 0 || nodes[1].at("running") > 0) {
          return true;  // Another client would take half a second to start under a sanitizer.
        }
        const nlohmann::json stats = cluster.ask({"node", "stats"});
        return stats[0].at("tasks") > 0 || stats[1].at("tasks") > 0;
      },
      seconds(2)));
  EXPECT_LT(Clock::now() - start, seconds(2));
  EXPECT_EQ(finish(client), kHashOfManyRounds) << client.err();
}

TEST(Durability, EndedJobsKeepTheirResultsOverARestart) {
  Cluster cluster;
  const Ended trained = cluster.train(with(many_rounds(), {"--id", "kept"}));
  EXPECT_EQ(hash_of(trained), kHashOfManyRounds);
  const nlohmann::json before = cluster.ask({"job", "show", "kept"});
  cluster.restart_coordinator();
  nlohmann::json after = cluster.ask({"job", "show", "kept"});
  EXPECT_EQ(after, before);
  const Ended followed = cluster.client({"job", "follow", "kept", "--format", "json"});
  EXPECT_EQ(hash_of(followed), kHashOfManyRounds);
  EXPECT_EQ(nlohmann::json::parse(followed.out).at("rounds"),
            nlohmann::json::parse(trained.out).at("rounds"));
  EXPECT_EQ(hash_of(cluster.train(with(many_rounds(), {"--id", "kept"}))), kHashOfManyRounds)
      << "submitted again";
  EXPECT_EQ(cluster.ask({"job", "list"}).size(), 1U);
}

TEST(Durability, QueuedJobsKeepTheirOrderAcrossARestart) {
  Cluster::Options options;
  options.coordinator_options = {"--max-running-jobs", "1"};
  Cluster cluster(options);
  cluster.submit_endless_job("first");
  Process second(command("client", with(cluster.train_args(many_rounds()), {"--id", "second"})));
  ASSERT_TRUE(second.wait_for_output("pending, 1 ahead", seconds(30))) << second.err();
  Process third(command("client", with(cluster.train_args(many_rounds()), {"--id", "third"})));
  ASSERT_TRUE(third.wait_for_output("pending, 2 ahead", seconds(30))) << third.err();
  cluster.restart_coordinator();
  EXPECT_EQ(cluster.ask({"job", "show", "second"}).at("ahead"), 1);
  EXPECT_EQ(cluster.ask({"job", "show", "third"}).at("ahead"), 2);
  EXPECT_EQ(cluster.client({"job", "cancel", "first"}).code, 0);
  EXPECT_EQ(finish(second), kHashOfManyRounds) << second.err();
  EXPECT_EQ(finish(third), kHashOfManyRounds) << third.err();
}

// The client reads, says hello, uploads and submits meanwhile.
TEST(Submission, IsIdempotentAcrossACrash) {
  std::vector<std::string> job = many_rounds();
  job[1] = "10";
  const std::string undisturbed = hash_of(Cluster().train(job));
  std::mt19937_64 random(7);
  std::uniform_int_distribution<int> moment(0, 60);
  for (int n = 0; n < 8; n += static_cast<int>(sweep_stride())) {
    SCOPED_TRACE("try " + std::to_string(n));
    Cluster cluster;
    const std::vector<std::string> words = with(cluster.train_args(job), {"--id", "only"});
    std::optional<Process> client(std::in_place, command("client", words));
    static_cast<void>(client->wait(milliseconds(moment(random))));
    cluster.restart_coordinator();
    if (client->wait(milliseconds(100)) == 4) {
      client.emplace(command("client", words));  // It had not reached the coordinator yet.
    }
    EXPECT_EQ(finish(*client), undisturbed) << client->err();
    EXPECT_EQ(cluster.ask({"job", "list"}).size(), 1U);
  }
}

TEST(Submission, AcknowledgedJobIsDurable) {
  Cluster cluster;
  for (int n = 0; n < 5; ++n) {
    const std::string id = "job-" + std::to_string(n);
    const Ended submitted = cluster.client({"job",
                                            "submit",
                                            "train",
                                            "--data",
                                            letters_directory(),
                                            "--rounds=500",
                                            "--epochs=20",
                                            "--hidden=24",
                                            "--learning-rate=0.0001",
                                            "--id=" + id,
                                            "--no-wait"});
    cluster.kill_coordinator();
    ASSERT_EQ(submitted.out, id + "\n") << submitted.err;
    cluster.restart_coordinator();
    EXPECT_EQ(cluster.ask({"job", "show", id}).at("job_id"), id);
  }
}

}  // namespace
}  // namespace gradmill::system_test
