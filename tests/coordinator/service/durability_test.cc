// Job state across restarts of the coordinator, and commands to jobs.
#include <algorithm>
#include <chrono>
#include <future>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <wire/coordinator_types.h>

#include "coordinator/service/service_fixture.h"
#include "protocol/specification_codec.h"

namespace gradmill::coordinator {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::SizeIs;

class DurabilityTest : public ServiceTest {
 protected:
  /// Waits until the job has finished `rounds` rounds.
  void await_rounds(const std::string& id, std::size_t rounds) {
    const wire::JobStatus status = await_status(
        id, [&](const wire::JobStatus& current) { return current.finished.size() >= rounds; });
    ASSERT_FALSE(has_ended(status.state)) << status.message;
  }

  /// Returns a job of many short rounds, which spans many commits.
  JobSpecification many_rounds() const {
    JobSpecification many = specification_;
    many.rounds()->rounds = 300;
    many.rounds()->rule.epochs = kEpochsOfShortTask;
    many.rounds()->rule.min_loss_change = 0;
    many.rounds()->server = {ml::ServerOptimizer::kMomentum, 0.5, 0.5};
    return many;
  }

  /// The weights of an undisturbed run.
  BlobRef undisturbed(const JobSpecification& job) {
    start("load-balancing", {{0, Fault::kNone}, {0, Fault::kNone}});
    submit("undisturbed", job);
    const wire::JobStatus status = finish("undisturbed");
    EXPECT_EQ(status.state, wire::JobState::SUCCEEDED) << status.message;
    reset();
    return result_of(status);
  }

  const std::vector<Address> both_{{"node", 1}, {"node", 2}};
};

TEST_F(DurabilityTest, SchedulingModeSurvivesARestart) {
  start("load-balancing", {{0, Fault::kNone}, {0, Fault::kNone}});
  EXPECT_EQ(coordinator_->scheduling(), SchedulingMode::kGlobal);
  coordinator_->set_scheduling(SchedulingMode::kLocal);
  start_coordinator("load-balancing", both_);
  EXPECT_EQ(coordinator_->scheduling(), SchedulingMode::kLocal);
  submit("job", specification_);
  EXPECT_EQ(finish("job").state, wire::JobState::SUCCEEDED);
  EXPECT_THAT(coordinator_->jobs().explain("job").nodes, SizeIs(2));
  EXPECT_EQ(coordinator_->jobs().explain("job").scheduling, wire::SchedulingMode::LOCAL);
  EXPECT_THROW(static_cast<void>(coordinator_->jobs().explain("none")), Error);
}

TEST_F(DurabilityTest, AJobResumesBitIdenticallyAfterARestart) {
  const BlobRef expected = undisturbed(many_rounds());
  start("load-balancing", {{0, Fault::kNone}, {0, Fault::kNone}});
  submit("job", many_rounds());
  await_rounds("job", 20);
  start_coordinator("load-balancing", both_);
  wire::JobStatus status = coordinator_->jobs().follow({.job = "job"}, milliseconds(0));
  EXPECT_GE(status.finished.size(), 20U);
  status = finish("job");
  EXPECT_EQ(status.state, wire::JobState::SUCCEEDED) << status.message;
  EXPECT_EQ(result_of(status), expected);
  EXPECT_THAT(status.finished, SizeIs(300));
  std::int64_t tasks = 0;
  for (const wire::NodeReport& node : status.nodes) {
    tasks += node.tasks;
  }
  EXPECT_EQ(tasks, 300 * 7) << "tallies resume from the last durable round";
  EXPECT_EQ(coordinator_->results().get_blob(result_of(status)).ref, expected);
  start_coordinator("load-balancing", both_);
  EXPECT_EQ(coordinator_->results().get_blob(expected).ref, expected) << "from the store";
  EXPECT_EQ(coordinator_->results().get_blob(expected).bytes,
            coordinator_->results().get_blob(expected).bytes)
      << "one copy for all";
  EXPECT_EQ(result_of(finish("job")), expected);
}

TEST_F(DurabilityTest, ReportsOnlyDurableRounds) {
  start("load-balancing", {{0, Fault::kNone}});
  specification_.rounds()->rounds = kRoundsMax;
  submit("job", specification_);
  await_rounds("job", 5);
  store_->full = true;
  await_status("job", [](const wire::JobStatus& status) {
    return status.notice.find("No space left") != std::string::npos;
  });
  const std::size_t rounds = coordinator_->jobs().follow({.job = "job"}, {}).finished.size();
  EXPECT_EQ(store_->rounds("job", 0, kRoundsMax, false).size(), rounds);

  store_->full = false;
  await_rounds("job", rounds + 100);
}

TEST_F(DurabilityTest, APausedJobStaysPausedUntilItIsResumed) {
  const BlobRef expected = undisturbed(many_rounds());
  start("load-balancing", {{0, Fault::kNone}, {0, Fault::kNone}});
  submit("job", many_rounds());
  submit("next", specification_);
  await_rounds("job", 3);
  const wire::ControlJobResponse paused =
      coordinator_->jobs().control("job", JobCommand::kPause, seconds(5));
  EXPECT_EQ(paused.state, wire::JobState::PAUSED);
  EXPECT_EQ(paused.pending_command, "");
  EXPECT_EQ(finish("next").state, wire::JobState::SUCCEEDED) << "others run meanwhile";
  start_coordinator("load-balancing", both_);
  EXPECT_EQ(coordinator_->jobs().details("job").status.state, wire::JobState::PAUSED);
  EXPECT_EQ(coordinator_->jobs().control("job", JobCommand::kResume, seconds(5)).pending_command,
            "");
  const wire::JobStatus status = finish("job");
  EXPECT_EQ(status.state, wire::JobState::SUCCEEDED) << status.message;
  EXPECT_EQ(result_of(status), expected);
}

TEST_F(DurabilityTest, QueueOrderSurvivesARestart) {
  options_.scheduler.running_jobs_max = 1;
  start("load-balancing", {{0, Fault::kNone}});
  JobSpecification endless = specification_;
  endless.rounds()->rule.epochs = ml::kEpochsMax;
  endless.rounds()->rule.min_loss_change = 0;
  for (const char* const job : {"runs", "resumed", "next"}) {
    submit(job, endless);
  }
  static_cast<void>(coordinator_->jobs().control("resumed", JobCommand::kPause, seconds(5)));
  static_cast<void>(coordinator_->jobs().control("resumed", JobCommand::kResume, seconds(5)));
  EXPECT_TRUE(
      coordinator_->submissions().submit("urgent", endless, {.priority = {.level = 5}}).empty());
  for (int time = 0; time < 3; ++time) {
    for (const auto& [job, ahead] :
         {std::pair("runs", 0U), {"urgent", 0U}, {"resumed", 1U}, {"next", 2U}}) {
      EXPECT_EQ(coordinator_->jobs().follow({.job = job}, milliseconds(0)).ahead, ahead)
          << job << time;
    }
    start_coordinator("load-balancing", {{"node", 1}});
  }
}

TEST_F(DurabilityTest, RestoredJobsCountTowardsALoweredLimit) {
  start("load-balancing", {{0, Fault::kNone}});
  JobSpecification endless = specification_;
  endless.rounds()->rule.epochs = ml::kEpochsMax;
  endless.rounds()->rule.min_loss_change = 0;
  for (const char* const job : {"one", "two", "three"}) {
    submit(job, endless);
  }
  options_.jobs_max = 1;
  start_coordinator("load-balancing", {{"node", 1}});
  try {
    static_cast<void>(coordinator_->submissions().submit("four", endless));
    FAIL();
  } catch (const Error& error) {
    EXPECT_STREQ(
        error.what(),
        "the coordinator has reached its job limit: 3 are unfinished, and its --max-jobs is 1");
  }
}

TEST_F(DurabilityTest, FailsAJobWhoseDataIsLost) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("job", many_rounds());
  await_rounds("job", 1);
  coordinator_.reset();
  store_->lose_blobs();
  start_coordinator("load-balancing", {{"node", 1}});
  EXPECT_EQ(finish("job").reason, "data_lost");
}

TEST_F(DurabilityTest, ALostShardFailsOnlyItsJob) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("paused", many_rounds());
  static_cast<void>(coordinator_->jobs().control("paused", JobCommand::kPause, seconds(5)));
  JobSpecification other = many_rounds();
  other.shards.erase(other.shards.begin());
  other.training().validation = {other.shards.front()};
  submit("other", other);
  await_rounds("other", 1);
  coordinator_.reset();
  store_->lose_blob(specification_.shards.front().digest);
  start_coordinator("load-balancing", {{"node", 1}});
  EXPECT_EQ(finish("other").state, wire::JobState::SUCCEEDED);
  EXPECT_EQ(coordinator_->jobs().details("paused").status.state, wire::JobState::PAUSED)
      << "a paused job reads no data";
  static_cast<void>(coordinator_->jobs().control("paused", JobCommand::kResume, seconds(5)));
  EXPECT_EQ(finish("paused").reason, "data_lost");
}

TEST_F(DurabilityTest, OnlyFetchedJobsExpireByTheirNumber) {
  options_.scheduler.retention.jobs = 1;
  options_.scheduler.keep_unfetched = std::chrono::years(1000);
  start("load-balancing", {{0, Fault::kNone}});
  for (const char* const job : {"first", "second"}) {  // They have the same result.
    submit(job, specification_);
    EXPECT_EQ(finish(job).state, wire::JobState::SUCCEEDED);
  }
  coordinator_->results().note_taken("second");
  restart_long_after({"first", "second"});
  submit("third", specification_);
  static_cast<void>(finish("third"));
  coordinator_->results().note_taken("third");
  await_expiry(2, "third");
  EXPECT_EQ(coordinator_->jobs().details("first").status.state, wire::JobState::SUCCEEDED);
  EXPECT_THROW(static_cast<void>(coordinator_->jobs().details("second")), Error);
}

TEST_F(DurabilityTest, AReusedIdSharesNoState) {
  start("load-balancing", {{0, Fault::kNone}});
  JobSpecification first = specification_;
  first.training().validation = {first.shards[1]};
  JobSpecification second = specification_;
  second.training().validation = {second.shards[2], second.shards[3]};
  submit("fresh", second);
  const wire::JobStatus expected = finish("fresh");
  submit("id", first);
  static_cast<void>(finish("id"));
  coordinator_->removal().remove("id");
  submit("id", second);
  const wire::JobStatus status = finish("id");
  EXPECT_EQ(result_of(status), result_of(expected));
  for (std::size_t round = 0; round < status.finished.size(); ++round) {
    EXPECT_EQ(status.finished[round].validation_error, expected.finished[round].validation_error);
  }
}

TEST_F(DurabilityTest, ListsShowsLogsAndDeletesJobs) {
  start("round-robin", {{0, Fault::kNone}, {0, Fault::kReturnsNonsense}});
  coordinator_->membership().add_node(
      {"node", 2});  // Alive once this returns, so that it gets a task.
  submit("first", specification_);
  static_cast<void>(finish("first"));
  submit("second", many_rounds());
  const std::vector<wire::JobSummary> all = coordinator_->jobs().list(0);
  ASSERT_THAT(all, SizeIs(2));
  EXPECT_EQ(all[0].job_id, "second");
  EXPECT_EQ(all[1].round, 3);
  EXPECT_TRUE(all[1].__isset.validation_error);
  EXPECT_GE(all[1].ended, all[1].submitted);
  EXPECT_THAT(coordinator_->jobs().list(1), SizeIs(1));
  EXPECT_EQ(coordinator_->jobs().details("first").specification,
            encode_specification(specification_));
  const wire::JobLogsResponse log = coordinator_->jobs().logs("first", 0, seconds(1));
  EXPECT_TRUE(log.ended);
  std::vector<std::string> events;
  for (const wire::JobEvent& event : log.events) {
    events.push_back(event.event);
    EXPECT_GT(event.time, 0);
    if (event.event == "task_failed") {
      EXPECT_EQ(event.reason, "invalid_result");
      EXPECT_EQ(event.node, "node:2");
      EXPECT_GT(event.shard, 0);
      EXPECT_TRUE(event.__isset.round && event.__isset.attempt);
    }
  }
  EXPECT_EQ(events.front(), "submitted");
  EXPECT_EQ(events.back(), "succeeded");
  EXPECT_THAT(events, Contains("task_failed"));
  EXPECT_EQ(std::count(events.begin(), events.end(), "round_finished"), 3);
  EXPECT_THROW(coordinator_->removal().remove("second"), Error) << "it runs";
  coordinator_->removal().remove("first");
  EXPECT_THROW(static_cast<void>(coordinator_->jobs().details("first")), Error);
  EXPECT_THROW(coordinator_->removal().remove("first"), Error);
}

TEST_F(DurabilityTest, DeletesJobsOnAFullDisk) {
  start("load-balancing", {{0, Fault::kNone}});
  for (const char* const id : {"a", "b"}) {
    submit(id, specification_);
    static_cast<void>(finish(id));
  }
  submit("job", many_rounds());
  await_rounds("job", 1);
  store_->full = true;
  while (coordinator_->jobs().details("job").status.notice.empty()) {
    static_cast<void>(coordinator_->jobs().follow({.job = "job"}, milliseconds(10)));
  }
  EXPECT_THAT(coordinator_->jobs().list(1)[0].message, HasSubstr("No space left on device"));
  EXPECT_EQ(coordinator_->jobs().details("a").status.notice, "") << "it has ended";
  const auto failure = [](const auto& call) {
    try {
      call();
    } catch (const Error& error) {
      return error.code() == ErrorCode::kFailed ? std::string(error.what()) : "";
    }
    return std::string();
  };
  EXPECT_THAT(failure([&] {
                static_cast<void>(coordinator_->submissions().submit("new", specification_));
              }),
              HasSubstr("No space left"));
  EXPECT_THAT(coordinator_->jobs().list(0), SizeIs(3));
  coordinator_->removal().remove("a");
  EXPECT_THAT(coordinator_->removal().collect_garbage(false, Retention{.jobs = 0}).jobs,
              ElementsAre("b"));
  EXPECT_THAT(coordinator_->jobs().list(0), SizeIs(1));
  store_->full = false;
  static_cast<void>(coordinator_->jobs().control("job", JobCommand::kCancel, seconds(5)));
  EXPECT_EQ(finish("job").state, wire::JobState::CANCELLED);
}

TEST_F(DurabilityTest, DeletesAModelWhileItsNextVersionWaitsForDiskSpace) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("data", specification_);
  for (const std::string id : {"1", "2", "3"}) {
    store_->at_reserve = id == "3";
    ASSERT_TRUE(coordinator_->submissions().submit(id, specification_, {.model = "m"}).empty());
    await_status(id, [](const wire::JobStatus& status) {
      return status.state == wire::JobState::SUCCEEDED || status.notice == "out of disk space";
    });
  }
  coordinator_->models().delete_version("m", 2, "");
  EXPECT_THAT(coordinator_->models().versions("m"), SizeIs(1));
  store_->at_reserve = false;
  EXPECT_EQ(finish("3").registered, "m@3");
  EXPECT_THAT(coordinator_->models().versions("m"), SizeIs(2));
  EXPECT_THAT(store_->load().models, SizeIs(2));
}

TEST_F(DurabilityTest, RoundsOfAnEndedJobComeFromTheStoreAfterARestart) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("job", specification_);
  const wire::JobStatus before = finish("job");
  start_coordinator("load-balancing", {{"node", 1}});
  EXPECT_EQ(coordinator_->jobs().list(1)[0].validation_error,
            before.finished.back().validation_error);
  const wire::JobStatus after = finish("job");
  ASSERT_EQ(after.finished.size(), before.finished.size());
  EXPECT_THAT(after.finished[0].tasks, SizeIs(0));
  EXPECT_EQ(after.finished[1].validation_error, before.finished[1].validation_error);
  EXPECT_THAT(coordinator_->jobs()
                  .follow({.job = "job", .rounds_known = 1, .with_tasks = true}, milliseconds(0))
                  .finished,
              SizeIs(before.finished.size() - 1));
}

TEST_F(DurabilityTest, CommitsDuringGarbageCollection) {
  store_->held_collection = true;
  start("load-balancing", {{0, Fault::kNone}});
  store_->has_begun_collection.wait(false);
  submit("job", specification_);
  EXPECT_EQ(finish("job").state, wire::JobState::SUCCEEDED);
  store_->held_collection = false;
  store_->held_collection.notify_all();
}

TEST_F(DurabilityTest, ListsGarbageWhileACommitIsBlocked) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("job", specification_);
  static_cast<void>(finish("job"));
  store_->held = true;
  std::thread submitter([&] { submit("other", specification_); });
  store_->has_held.wait(false);
  auto listed = std::async(std::launch::async, [&] {
    return coordinator_->removal().collect_garbage(true, Retention{.jobs = 0}).jobs;
  });
  EXPECT_EQ(listed.wait_for(seconds(10)), std::future_status::ready);
  store_->release();
  submitter.join();
  EXPECT_THAT(listed.get(), ElementsAre("job"));
}

TEST_F(DurabilityTest, GarbageCollectionSparesAJobThatReusesAnId) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("job", specification_);
  static_cast<void>(finish("job"));
  store_->held_size = true;
  std::thread collector([&] {
    EXPECT_THAT(coordinator_->removal().collect_garbage(false, Retention{.jobs = 0}).jobs,
                testing::IsEmpty());
  });
  store_->has_begun_size.wait(false);
  coordinator_->removal().remove("job");
  submit("job", specification_);
  static_cast<void>(finish("job"));
  store_->held_size = false;
  store_->held_size.notify_all();
  collector.join();
  EXPECT_THAT(coordinator_->jobs().list(0), SizeIs(1));
}

TEST_F(DurabilityTest, GarbageCollectionFollowsTheRetentionRule) {
  start("load-balancing", {{0, Fault::kNone}});
  for (const char* const id : {"a", "b", "c"}) {
    submit(id, specification_);
    static_cast<void>(finish(id));
  }
  const wire::CollectGarbageResponse dry =
      coordinator_->removal().collect_garbage(true, Retention{.jobs = 1});
  EXPECT_TRUE(dry.dry_run);
  EXPECT_THAT(dry.jobs, ElementsAre("a", "b"));
  EXPECT_THAT(coordinator_->jobs().list(0), SizeIs(3));
  EXPECT_TRUE(coordinator_->removal()
                  .collect_garbage(false, Retention{.jobs = 0, .age = seconds(3600)})
                  .jobs.empty());
  EXPECT_THAT(coordinator_->removal().collect_garbage(false, Retention{.jobs = 1}).jobs,
              ElementsAre("a", "b"));
  EXPECT_THAT(coordinator_->jobs().list(0), SizeIs(1));
}

}  // namespace
}  // namespace gradmill::coordinator
