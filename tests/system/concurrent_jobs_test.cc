// Several jobs at once on the same nodes.
#include <chrono>
#include <csignal>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "support/paths.h"
#include "system/cluster.h"

namespace gradmill::system_test {
namespace {

using std::chrono::seconds;

/// Submits a job of short rounds that runs until it is cancelled.
void submit_endless_job(const Cluster& cluster,
                        const std::string& id,
                        const std::string& weight = "1") {
  const Ended submitted = cluster.client({"job",
                                          "submit",
                                          "train",
                                          "--data",
                                          letters_directory(),
                                          "--rounds=100000",
                                          "--epochs=5",
                                          "--hidden=24",
                                          "--learning-rate=0.0001",
                                          "--min-loss-change=0",
                                          "--share=" + weight,
                                          "--id=" + id,
                                          "--no-wait"});
  ASSERT_EQ(submitted.code, 0) << submitted.err;
}

/// Returns the number of the job's tasks that node `n` completed.
std::uint64_t tasks_of(const Cluster& cluster, const std::string& job, std::size_t n) {
  const nlohmann::json shown = cluster.ask({"job", "show", job});
  for (const nlohmann::json& node : shown.at("nodes")) {
    if (node.at("node") == cluster.node_address(n)) {
      return node.at("tasks").get<std::uint64_t>();
    }
  }
  return 0;
}

/// Whether both jobs make progress and node `n` completes tasks. Fair sharing does not require each
/// job to use each node: a job may keep its slot from lease to lease.
bool both_progress_using(const Cluster& cluster, std::size_t n) {
  const auto of_job = [&](const char* job) {
    return tasks_of(cluster, job, 0) + tasks_of(cluster, job, 1);
  };
  const auto of_node = [&] { return tasks_of(cluster, "one", n) + tasks_of(cluster, "two", n); };
  constexpr std::uint64_t kTasks = 22;  // Two rounds, which is more than can be in flight.
  const std::uint64_t first_tasks = of_job("one") + kTasks;
  const std::uint64_t second_tasks = of_job("two") + kTasks;
  const std::uint64_t node = of_node() + kTasks;
  return eventually([&] {
    return of_job("one") > first_tasks && of_job("two") > second_tasks && of_node() > node;
  });
}

TEST(ConcurrentJobs, ShortJobFinishesBesideALongJobWithTheSameHash) {
  const Cluster cluster;
  const std::string alone = hash_of(cluster.train(short_job()));
  ASSERT_NO_FATAL_FAILURE(submit_endless_job(cluster, "long"));
  ASSERT_TRUE(eventually([&] { return tasks_of(cluster, "long", 0) > 0; }));
  EXPECT_EQ(hash_of(cluster.train(short_job())), alone);
  EXPECT_EQ(cluster.ask({"job", "show", "long"}).at("state"), "running");
  EXPECT_EQ(cluster.client({"job", "cancel", "long"}).code, 0);
}

TEST(ConcurrentJobs, AllHaveTheHashesThatTheyHaveAlone) {
  const Cluster cluster;
  std::vector<std::vector<std::string>> jobs(3, short_job());
  for (std::size_t n = 0; n < jobs.size(); ++n) {
    jobs[n][1] = "6";
    jobs[n] = with(jobs[n], {"--seed", std::to_string(n)});
  }
  std::vector<std::string> alone;
  for (const auto& job : jobs) {
    alone.push_back(hash_of(cluster.train(job)));
  }
  std::vector<std::unique_ptr<Process>> clients;
  for (const auto& job : jobs) {
    clients.push_back(std::make_unique<Process>(command("client", cluster.train_args(job))));
  }
  for (std::size_t n = 0; n < jobs.size(); ++n) {
    EXPECT_EQ(finish(*clients[n]), alone[n]) << clients[n]->err();
  }
}

/// Twenty rows: their tasks take microseconds.
void write_few_rows(const ScratchDirectory& directory) {
  std::string rows;
  for (int n = 1; n <= 20; ++n) {
    rows += std::to_string(n * 7 % 16) + ',' + std::to_string(n * 5 % 16) + ',' +
            std::to_string(n % 2) + '\n';
  }
  directory.write("train_1.txt", rows);
  directory.write("validate_1.txt", rows);
}

TEST(ConcurrentJobs, LargeModelProgressesBesideShortTasks) {
  Cluster::Options options;
  options.load = {"0"};
  options.node_options = {"--slots", "2"};
  const Cluster cluster(options);
  const std::vector<std::string> large = {letters_directory(),
                                          "--rounds",
                                          "2",
                                          "--steps-per-round",
                                          "1",
                                          "--hidden",
                                          "512,512",
                                          "--learning-rate",
                                          "0.001",
                                          "--optimizer",
                                          "sgd"};
  const std::string alone = hash_of(cluster.train(large));
  const ScratchDirectory few;
  write_few_rows(few);
  const Ended submitted = cluster.client({"job",
                                          "submit",
                                          "train",
                                          "--data",
                                          few.path(),
                                          "--rounds=1000000",
                                          "--epochs=1",
                                          "--hidden=4",
                                          "--learning-rate=0.0001",
                                          "--id=short",
                                          "--no-wait"});
  ASSERT_EQ(submitted.code, 0) << submitted.err;
  ASSERT_TRUE(eventually([&] { return tasks_of(cluster, "short", 0) > 10; }));
  EXPECT_EQ(hash_of(cluster.train(large)), alone);
  EXPECT_EQ(cluster.stats(0).at("failed"), 0) << "no result was lost";
  EXPECT_EQ(cluster.ask({"job", "show", "short"}).at("state"), "running");
  EXPECT_EQ(cluster.client({"job", "cancel", "short"}).code, 0);
}

TEST(ConcurrentJobs, ShareTheSlotsByWeight) {
  const Cluster cluster;
  ASSERT_NO_FATAL_FAILURE(submit_endless_job(cluster, "one"));
  ASSERT_NO_FATAL_FAILURE(submit_endless_job(cluster, "two", "4"));
  ASSERT_TRUE(both_progress_using(cluster, 0));
  const auto all_of = [&](const char* job) {
    return tasks_of(cluster, job, 0) + tasks_of(cluster, job, 1);
  };
  const std::uint64_t first_tasks = all_of("one");
  const std::uint64_t second_tasks = all_of("two");
  ASSERT_TRUE(eventually([&] { return all_of("two") > second_tasks + 1000; }, seconds(60)));
  // Less than four to one: a round's last tasks leave slots to the other job.
  EXPECT_GT(static_cast<double>(all_of("two") - second_tasks),
            1.5 * static_cast<double>(all_of("one") - first_tasks));
  EXPECT_EQ(cluster.ask({"job", "show", "two"}).at("weight"), 4);
  for (const char* id : {"one", "two"}) {
    EXPECT_EQ(cluster.client({"job", "cancel", id}).code, 0);
  }
}

TEST(ConcurrentJobs, BothSurviveANodeCrashAndShareTheRestartedNode) {
  Cluster cluster;
  for (const char* id : {"one", "two"}) {
    ASSERT_NO_FATAL_FAILURE(submit_endless_job(cluster, id));
  }
  ASSERT_TRUE(both_progress_using(cluster, 0));
  ASSERT_TRUE(both_progress_using(cluster, 1));
  cluster.node(1).signal(SIGKILL);
  EXPECT_TRUE(both_progress_using(cluster, 0));
  cluster.restart_node(1);
  EXPECT_TRUE(both_progress_using(cluster, 1));
  EXPECT_TRUE(eventually([&] {
    const std::uint64_t first_tasks = tasks_of(cluster, "one", 0) + tasks_of(cluster, "one", 1);
    const std::uint64_t second_tasks = tasks_of(cluster, "two", 0) + tasks_of(cluster, "two", 1);
    return first_tasks > second_tasks / 3 && second_tasks > first_tasks / 3;
  })) << "the shares are equal";
  for (const char* id : {"one", "two"}) {
    EXPECT_EQ(cluster.client({"job", "cancel", id}).code, 0);
  }
}

}  // namespace
}  // namespace gradmill::system_test
