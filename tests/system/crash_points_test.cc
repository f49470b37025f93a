// Crashes the coordinator at each write, from the upload of a data set to the registration of its
// model. No acknowledged round may be lost, and the model must not change.

#include <csignal>
#include <filesystem>

#include <gtest/gtest.h>

#include "system/backbone.h"
#include "system/cluster.h"
#include "system/strike_points.h"

namespace gradmill::system_test {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kRounds = 3;

/// The injected crash can happen at start-up, during the job, at exit, or never.
struct Death {
  bool came = false;
  int rounds_seen = 0;
};

class CrashPoints : public testing::TestWithParam<const char*> {
 protected:
  /// Crashes the coordinator at successive calls of the injection point. The client's arguments
  /// `job` read store:data, which is a copy of `data_`.
  void sweep(Cluster& cluster, const std::vector<std::string>& job, const std::string& hash) {
    ASSERT_EQ(hash.size(), 64U) << hash;
    int deaths = 0;
    for (int occurrence = 1; !HasFailure(); occurrence += strike_step(GetParam())) {
      SCOPED_TRACE(GetParam() + (":" + std::to_string(occurrence)));
      if (!die_and_go_on(cluster, job, hash, occurrence).came) {
        break;  // The injection point is reached fewer times.
      }
      ++deaths;
    }
    EXPECT_GE(deaths, 1);
  }

  /// Runs a job on a new state directory, with a crash at the injection point.
  Death die_and_go_on(Cluster& cluster,
                      const std::vector<std::string>& job,
                      const std::string& hash,
                      int occurrence) {
    const std::string directory = scratch_.path(std::to_string(occurrence));
    cluster.use_state_directory(directory);
    cluster.relaunch_coordinator(
        struck_at(cluster, GetParam() + (":" + std::to_string(occurrence))));
    Death death;
    death.came = announced_port(cluster.coordinator()) == 0;
    if (death.came) {
      cluster.restart_coordinator();
    }
    Process upload(command("client",
                           {"file",
                            "put",
                            "--recursive",
                            data_.path(),
                            "data",
                            "--coordinator",
                            "127.0.0.1:" + std::to_string(cluster.port())}));
    restart_if_struck(cluster, upload, death);
    EXPECT_EQ(upload.wait(seconds(60)), 0) << upload.err();
    Process client(command("client", job));
    restart_if_struck(cluster, client, death);
    EXPECT_EQ(finish(client), hash) << client.err();
    EXPECT_EQ(nlohmann::json::parse(client.out()).at("rounds").size(), kRounds);
    expect_kept(cluster, death.rounds_seen);
    if (!death.came) {
      cluster.coordinator().signal(SIGTERM);
      death.came = cluster.coordinator().wait(seconds(20)) != 0;
      cluster.restart_coordinator();
    }
    EXPECT_EQ(cluster.ask({"job", "list"}).size(), 1U);
    EXPECT_EQ(cluster.ask({"model", "list", "data"}).size(), 1U);
    EXPECT_EQ(cluster.client({"job", "output", "job", "--output", directory + ".safetensors"}).code,
              0);
    return death;
  }

  /// Waits until the client ends or the coordinator crashes.
  static void restart_if_struck(Cluster& cluster, Process& client, Death& death) {
    const auto has_died = [&] { return cluster.coordinator().wait(milliseconds(0)) >= 0; };
    EXPECT_TRUE(
        eventually([&] { return has_died() || client.wait(milliseconds(0)) >= 0; }, seconds(60)));
    if (has_died()) {
      death = {true, last_round_shown(client)};
      cluster.restart_coordinator();
    }
  }

  static void expect_kept(Cluster& cluster, int rounds_seen) {
    const std::string err = cluster.coordinator().err();
    if (const std::size_t words = err.find(kTakenUp); words != std::string::npos) {
      EXPECT_GE(std::atoi(err.c_str() + words + std::string(kTakenUp).size()), rounds_seen) << err;
    }
    EXPECT_EQ(err.find("corrupt"), std::string::npos) << err;
  }

  const ScratchDirectory data_;
  const ScratchDirectory scratch_;
};

TEST_P(CrashPoints, LoseNoAcknowledgedRound) {
  std::vector<std::string> job = struck_job(data_, kRounds);
  const std::string hash = hash_of(Cluster().train(job));
  job.front() = "store:data";
  Cluster cluster(with_paced_rounds());
  sweep(cluster, cluster.train_args(job), hash);
}

TEST_P(CrashPoints, DoNotChangeAHeadOnABackbone) {
  if (std::string_view(GetParam()) == "write-log") {
    GTEST_SKIP() << "it takes minutes, and sync-log strikes the same transactions";
  }
  write_tiny_backbone(scratch_);
  std::filesystem::copy(
      scratch_.path("images"), data_.path(), std::filesystem::copy_options::recursive);
  Cluster::Options options = with_paced_rounds();
  options.node_limits = std::string("export '") + kWithPython + "'";
  options.node_options = with(options.node_options, {"--slots", "1"});
  options.coordinator_options = {"--embedding-cache-size", "0"};  // Every job must embed.
  Cluster cluster(options);
  std::vector<std::string> job = {"train", data_.path(), "--id", "job", "--format", "json"};
  job = with(job, {"--coordinator", "127.0.0.1:" + std::to_string(cluster.port())});
  job = with(job, {"--backbone", scratch_.path("image-backbone.safetensors"), "--model", "data"});
  job = with(job, {"--output", scratch_.path("head.safetensors")});
  // As in struck_job(), the checkpoints are large enough to be stored in files.
  job = with(job, {"--rounds", std::to_string(kRounds), "--hidden", "256,256", "--epochs", "1"});
  const std::string hash = hash_of(run("client", job));
  job[1] = "store:data";
  sweep(cluster, job, hash);
}

INSTANTIATE_TEST_SUITE_P(Of, CrashPoints, strike_points(), strike_point_name);

}  // namespace
}  // namespace gradmill::system_test
