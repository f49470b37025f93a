// Slow nodes cause speculative copies.

#include <gtest/gtest.h>

#include "support/paths.h"
#include "system/cluster.h"

namespace gradmill::system_test {
namespace {

using std::chrono::seconds;
using Clock = std::chrono::steady_clock;

std::vector<std::string> two_rounds() {
  return {letters_directory(), "2", "10", "24", "0.0001", "--min-loss-change", "0"};
}

/// Nodes that work, and one that delays each task by five seconds.
Cluster::Options with_a_slow_node(std::size_t fast) {
  Cluster::Options options;
  options.policy = "round-robin";
  options.load.assign(fast, "0");
  options.load.emplace_back("1");
  options.node_options = {"--load-delay", "5s"};
  return options;
}

TEST(Stragglers, GetSpeculativeCopiesWithoutChangingTheResult) {
  const std::string undisturbed = hash_of(Cluster().train(two_rounds()));
  const Cluster cluster(with_a_slow_node(5));  // It has two of the eleven tasks of a round.
  const auto start = Clock::now();
  EXPECT_EQ(hash_of(cluster.train(two_rounds())), undisturbed);
  EXPECT_LT(Clock::now() - start, seconds(9)) << "without copies a round takes 10 s";
  std::uint64_t copies = 0;
  for (const nlohmann::json& node : cluster.ask({"node", "stats"})) {
    copies += node.at("speculative_attempts").get<std::uint64_t>();
  }
  EXPECT_GT(copies, 0U);
}

}  // namespace
}  // namespace gradmill::system_test
