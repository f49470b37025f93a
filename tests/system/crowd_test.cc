// Many clients and jobs are served without leaking resources.
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "support/paths.h"
#include "system/cluster.h"
#include "system/resource_base.h"

namespace gradmill::system_test {
namespace {

using std::chrono::seconds;

// Sanitized client processes need much memory.
constexpr int kClients = kSanitized ? 20 : 100;

TEST(Crowd, ConcurrentClientsGetTheirResults) {
  const std::vector<std::string> job = {letters_directory(), "2", "1", "24", "0.0001"};
  // glibc retains a varying amount of free memory in secondary arenas. With one arena, the resident
  // size reflects the coordinator's live data.
  Cluster::Options options;
  options.coordinator_limits = "export MALLOC_ARENA_MAX=1";
  Cluster cluster(options);
  const std::string right = hash_of(cluster.train(job));
  ASSERT_EQ(right.size(), 64U) << right;
  const Base coordinator(cluster.coordinator().pid());
  const Base node(cluster.node(0).pid());
  std::vector<std::unique_ptr<Process>> clients;
  for (int n = 0; n < kClients; ++n) {
    clients.push_back(std::make_unique<Process>(command("client", cluster.train_args(job))));
  }
  for (const auto& client : clients) {
    EXPECT_EQ(client->wait(seconds(150)), 0) << client->err();
    EXPECT_EQ(nlohmann::json::parse(client->out(), nullptr, false).value("parameters_sha256", ""),
              right);
  }
  const nlohmann::json jobs = cluster.ask({"job", "list", "--limit", "0"});
  ASSERT_EQ(jobs.size(), kClients + 1U);
  for (std::size_t n = 1; n < jobs.size(); ++n) {
    EXPECT_GE(jobs[n - 1].at("submitted"), jobs[n].at("submitted")) << "the newest come first";
  }
  coordinator.expect();
  node.expect();
}

}  // namespace
}  // namespace gradmill::system_test
