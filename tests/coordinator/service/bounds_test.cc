// The limits on responses, models and cluster membership.
#include <chrono>
#include <memory>
#include <new>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <wire/coordinator_types.h>

#include "coordinator/service/service_fixture.h"

namespace gradmill::coordinator {
namespace {

using std::chrono::milliseconds;
using testing::HasSubstr;
using testing::SizeIs;

/// A coordinator that cannot connect to its nodes, so they need no threads.
class Bounds : public testing::Test {
 protected:
  Bounds() { spdlog::set_level(spdlog::level::off); }

  void start(const std::vector<Address>& nodes, StoredState state) {
    coordinator_ = std::make_unique<Coordinator>(
        options_,
        make_policy("random", 1),
        nodes,
        [](const Address&) -> std::unique_ptr<NodeLink> { throw std::bad_alloc(); },
        store_,
        std::move(state));
    coordinator_->start();
  }
  static StoredJob ended_job(const std::string& id) {
    StoredJob job;
    auto specification = std::make_shared<JobSpecification>();
    specification->rounds()->rounds = 1;
    specification->shards.push_back(make_blob("shard").ref);
    job.id = id;
    job.definition = {specification, {10}};
    job.state = JobState::kSucceeded;
    return job;
  }

  CoordinatorOptions options_;
  MemoryStore store_;
  std::unique_ptr<Coordinator> coordinator_;
};

TEST_F(Bounds, LimitsTheNumberOfNodes) {
  constexpr std::uint16_t kAll = 4096;
  std::vector<Address> nodes;
  for (std::uint16_t port = 1; port <= kAll; ++port) {
    nodes.push_back({"node", port});
  }
  start(nodes, store_.load());
  ASSERT_THAT(coordinator_->membership().nodes(), SizeIs(kAll));
  try {
    static_cast<void>(coordinator_->membership().join({"late", 1}, "x"));
    ADD_FAILURE() << "one more has joined";
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kUnavailable);
    EXPECT_THAT(error.what(), HasSubstr("has reached its limit of 4096 nodes"));
  }
  const JoinResult answer = coordinator_->membership().join(nodes.back(), "x");
  EXPECT_TRUE(answer.accepted) << "it is one of them";
  EXPECT_EQ(answer.heartbeat_interval, options_.heartbeat_interval);
}

TEST_F(Bounds, RejectsAJobAtTheModelLimit) {
  StoredState state = store_.load();
  for (std::size_t n = 0; n < kModelsMax; ++n) {
    ModelVersion& version = state.models.emplace_back();
    version.model = "m" + std::to_string(n);
    version.version = 1;
  }
  start({}, std::move(state));
  JobSpecification job = *ended_job("job").definition.specification;
  job.rounds()->rule = {.topology = {{2, 2, 2}}, .learning_rate = 1, .epochs = 1};
  job.training().validation = job.shards;
  EXPECT_THAT(coordinator_->submissions().submit("job", job, {.model = "m0"}), SizeIs(1))
      << "its shard";
  EXPECT_THAT([&] { return coordinator_->submissions().submit("job", job, {.model = "new"}); },
              testing::ThrowsMessage<Error>(HasSubstr("has reached its limit of 10000 models")));
}

TEST_F(Bounds, RejectsAJobWhoseModelFileWouldBeTooLarge) {
  start({}, store_.load());
  const auto job_with = [&](std::uint32_t classes, char letter) {
    JobSpecification job = *ended_job("job").definition.specification;
    RoundsPlan& plan = *job.rounds();
    plan.rule = {.topology = {{2, 2, classes}}, .learning_rate = 1, .epochs = 1};
    plan.validation = job.shards;
    plan.table.encoder = std::string(kEncoderBytesMax, '"');
    for (std::uint32_t n = 0; n < classes; ++n) {
      plan.table.labels.push_back(std::to_string(n) + std::string(990, letter));
    }
    return job;
  };
  // With up to 1000 classes, the metrics repeat each label.
  for (const auto& sample : {std::pair(1000U, '\x01'), std::pair(3000U, '"')}) {
    EXPECT_THAT(coordinator_->submissions().submit("job", job_with(sample.first, 'x'), {}),
                SizeIs(1));
    EXPECT_THAT(
        [&] {
          return coordinator_->submissions().submit(
              "job", job_with(sample.first, sample.second), {});
        },
        testing::ThrowsMessage<Error>(HasSubstr("too long for a model file")));
  }
}

TEST_F(Bounds, ListsAllJobsOrTheNewest) {
  options_.scheduler.retention.jobs = 20'000;  // Keeps jobs from expiring during the test.
  StoredState state = store_.load();
  for (int n = 0; n <= 10'000; ++n) {
    state.jobs.push_back(ended_job(std::to_string(n)));
  }
  start({}, std::move(state));
  const std::vector<wire::JobSummary> all = coordinator_->jobs().list(0);
  ASSERT_EQ(all.size(), 10'001U);
  EXPECT_EQ(all.front().job_id, "10000");
  EXPECT_EQ(all.back().job_id, "0");
  EXPECT_EQ(coordinator_->jobs().list(20'000).size(), 10'001U);
  EXPECT_EQ(coordinator_->jobs().list(2).back().job_id, "9999");
}

TEST_F(Bounds, PaginatesTheEventLog) {
  std::vector<Record> records;
  for (std::uint64_t n = 1; n <= 2'000; ++n) {
    JobEvent event;
    event.sequence = n;
    records.emplace_back(JobLogged{"job", event});
  }
  StoredState state = store_.load();
  store_.commit(records);
  state.jobs.push_back(ended_job("job"));
  start({}, std::move(state));
  const wire::JobLogsResponse first = coordinator_->jobs().logs("job", 0, milliseconds(0));
  EXPECT_THAT(first.events, SizeIs(1'000));
  EXPECT_FALSE(first.ended);
  const wire::JobLogsResponse second = coordinator_->jobs().logs("job", 1'000, milliseconds(0));
  EXPECT_THAT(second.events, SizeIs(1'000));
  EXPECT_FALSE(second.ended) << "there might be more";
  const wire::JobLogsResponse last = coordinator_->jobs().logs("job", 2'000, milliseconds(0));
  EXPECT_THAT(last.events, SizeIs(0));
  EXPECT_TRUE(last.ended);
}

}  // namespace
}  // namespace gradmill::coordinator
