// Servers with --kernel eigen train the same jobs, but do not mix with other kernels.

#include <algorithm>
#include <cmath>

#include <gtest/gtest.h>

#include "support/paths.h"
#include "system/cluster.h"

namespace gradmill::system_test {
namespace {

Cluster::Options with_eigen(const std::string& threads = "1") {
  Cluster::Options options;
  options.node_options = {"--load-delay", "5ms", "--kernel", "eigen", "--threads", threads};
  options.coordinator_options = {"--kernel", "eigen", "--capacity-timeout", "2s"};
  return options;
}

double error_of(const Ended& result) {
  return result.code == 0 ? nlohmann::json::parse(result.out)
                                .at("rounds")
                                .back()
                                .at("validation_error")
                                .get<double>()
                          : NAN;
}

std::vector<std::vector<std::string>> jobs_of_both() {
#ifdef __SANITIZE_ADDRESS__  // With a sanitizer, a full training takes minutes and covers no more
                             // code.
  return {short_job()};
#else
  return {{letters_directory(), "--preset", "fast", "--rounds", "62"}, short_job()};
#endif
}

TEST(EigenKernel, MatchesTheErrorOfTheTunedKernel) {
  const Cluster ours;
  const Cluster by_eigen(with_eigen());
  const Cluster on_more_threads(with_eigen("3"));
  for (const std::vector<std::string>& job : jobs_of_both()) {
    const Ended expected = ours.train(job);
    const Ended result = by_eigen.train(job);
    EXPECT_NEAR(error_of(result), error_of(expected), 0.01) << result.err;
    EXPECT_NE(hash_of(result), hash_of(expected));
    EXPECT_EQ(hash_of(on_more_threads.train(job)), hash_of(result));
  }
}

TEST(EigenKernel, GivesNodesOfAnotherKernelNoTask) {
  Cluster::Options options = with_eigen();
  options.node_options = {};
  const Cluster cluster(options);
  const Ended result = cluster.train(short_job());
  EXPECT_EQ(result.code, 1);
  EXPECT_NE(result.err.find("' may not be bit-identical to 'eigen-3."), std::string::npos)
      << result.err;
  EXPECT_EQ(cluster.stats(0).at("tasks"), 0);
}

TEST(EigenKernel, StateDirectoryOfAnotherKernelIsRefused) {
  Cluster cluster(with_eigen());
  EXPECT_EQ(hash_of(cluster.train(short_job())).size(), 64U);
  cluster.kill_coordinator();
  const Ended start = run("coordinator", {"0", "random", "--state-dir", cluster.state_directory()});
  EXPECT_EQ(start.code, 2);
  EXPECT_NE(start.err.find(
                "was created with --kernel eigen, but the coordinator was started with gradmill"),
            std::string::npos)
      << start.err;
  EXPECT_EQ(std::count(start.err.begin(), start.err.end(), '\n'), 1) << start.err;
  cluster.restart_coordinator();
  EXPECT_EQ(cluster.ask({"job", "list"}).size(), 1U);
}

}  // namespace
}  // namespace gradmill::system_test
