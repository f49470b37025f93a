// Jobs whose data exceeds the coordinator's cache.
#include <chrono>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/cache_corruption.h"
#include "coordinator/service/service_fixture.h"

namespace gradmill::coordinator {
namespace {

/// Runs a job with the default cache, then starts an empty cluster whose cache has no capacity.
class SmallCache : public ServiceTest {
 protected:
  SmallCache() {
    start("load-balancing", {{0, Fault::kNone}});
    submit("reference", specification_);
    expected_ = result_of(finish("reference"));
    reset();
    options_.cache = {.disk_bytes = 0, .memory_bytes = 0};
    start("load-balancing", {{0, Fault::kNone}});
  }

  void restart() { start_coordinator("load-balancing", {{"node", 1}}); }

  /// Submits a job that makes no progress, and stops the coordinator.
  void submit_and_stop() {
    nodes_[0]->fault = Fault::kHangs;
    submit("job", specification_);
    coordinator_.reset();
    nodes_[0]->fault = Fault::kNone;
  }

  /// Restarts during an outage, and waits until reads have failed for longer than the capacity
  /// timeout.
  void restart_during_outage() {
    options_.scheduler.capacity_timeout = std::chrono::seconds(1);
    store_->unavailable = true;
    store_->blob_reads = 0;
    restart();
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (store_->blob_reads < 8) {
      ASSERT_LT(std::chrono::steady_clock::now(), deadline);
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
  }

  BlobRef expected_;
};

TEST_F(SmallCache, ConcurrentJobsGiveBitIdenticalWeights) {
  submit("one", specification_);
  submit("two", specification_);
  EXPECT_EQ(result_of(finish("one")), expected_);
  EXPECT_EQ(result_of(finish("two")), expected_);
  EXPECT_GT(store_->blob_reads, 0);
}

TEST_F(SmallCache, AnUnwritableDirectoryFallsBackToMemory) {
  options_.cache.directory = "/dev/null";
  restart();
  submit("job", specification_);
  EXPECT_EQ(result_of(finish("job")), expected_);
}

TEST_F(SmallCache, StoredBlobsAreNotRequestedAgain) {
  submit_and_stop();
  restart();
  EXPECT_THAT(coordinator_->submissions().submit("again", specification_), testing::IsEmpty());
}

TEST_F(SmallCache, ACorruptWeightUpdateFailsItsJob) {
  struct Corrupter final : WorkListener {
    void attempt_ended(const TaskId& /*task*/,
                       const Address& /*node*/,
                       const AttemptOutcome& outcome) override {
      if (outcome.status == AttemptStatus::kDone) {
        corrupt_cache_file(outcome.result.output.bytes);
      }
    }
    void recorded(const Record& /*record*/, std::string_view /*kind*/) override {}
  };
  listener_ = std::make_shared<Corrupter>();
  restart();
  submit("job", specification_);
  const wire::JobStatus status = finish("job");
  EXPECT_EQ(status.state, wire::JobState::FAILED);
  EXPECT_THAT(status.message, testing::HasSubstr("--cache-dir"));
}

TEST_F(SmallCache, ALostTrainingShardFailsItsJob) {
  submit_and_stop();
  store_->lose_blob(specification_.shards.back().digest);
  restart();
  EXPECT_EQ(finish("job").reason, "data_lost");
}

TEST_F(SmallCache, TasksWaitOutAnOutageWithoutBlamingTheNode) {
  submit_and_stop();
  restart_during_outage();
  store_->unavailable = false;
  const wire::JobStatus status = finish("job");
  EXPECT_EQ(result_of(status), expected_);
  EXPECT_EQ(status.nodes.at(0).failed, 0);
}

TEST_F(SmallCache, ValidationWaitsOutAnOutage) {
  submit("fills-the-node", specification_);
  EXPECT_EQ(result_of(finish("fills-the-node")), expected_);
  submit_and_stop();
  restart_during_outage();
  store_->unavailable = false;
  EXPECT_EQ(result_of(finish("job")), expected_);
}

TEST_F(SmallCache, ConcurrentPausesAndResumesLeaveOtherJobsUnaffected) {
  JobSpecification endless = specification_;
  endless.rounds()->rounds = 1'000'000;
  submit("job", endless);
  std::vector<std::jthread> clients;
  for (const JobCommand command : {JobCommand::kPause, JobCommand::kResume}) {
    clients.emplace_back([this, command] {
      for (int n = 0; n < 20; ++n) {
        coordinator_->jobs().control("job", command, std::chrono::milliseconds(1));
      }
    });
  }
  clients.clear();
  coordinator_->jobs().control("job", JobCommand::kCancel, std::chrono::seconds(5));
  EXPECT_EQ(finish("job").state, wire::JobState::CANCELLED);
  submit("other", specification_);
  EXPECT_EQ(result_of(finish("other")), expected_);
}

}  // namespace
}  // namespace gradmill::coordinator
