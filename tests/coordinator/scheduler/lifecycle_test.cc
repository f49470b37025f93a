// Admission (rule 1), commands, durability and retention.
#include <cstdint>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/scheduler/scheduler_fixture.h"

namespace gradmill::coordinator {
namespace {

using testing::ElementsAre;
using Lifecycle = SchedulerFixture;

TEST_F(Lifecycle, AdmitsPerPriorityInOrderOfSubmission) {
  options_.running_jobs_max = 1;
  start(2);
  for (const char* const id : {"first", "second", "third"}) {
    submit(id, {});
  }
  submit("low", {.priority = {.level = -1}});
  EXPECT_EQ(job("low").state, JobState::kRunning);
  EXPECT_EQ(scheduler_->activity(job("third"), now_).ahead, 2U);
  const std::uint64_t revision = job("third").revision;
  finish("first");
  EXPECT_EQ(job("second").state, JobState::kRunning);
  EXPECT_EQ(scheduler_->activity(job("third"), now_).ahead, 1U);
  EXPECT_GT(job("third").revision, revision);
}

TEST_F(Lifecycle, RoundsAndSuccessAreVisibleOnlyOnceDurable) {
  saves_ = false;
  start(1);
  submit("job", {.rounds = 2});
  run_for(2s);
  EXPECT_EQ(job("job").durable.summary.round, 0U);
  EXPECT_TRUE(all<Finalize>().empty());
  save_all();
  save_all();
  EXPECT_EQ(job("job").rounds.size(), 2U);
  EXPECT_EQ(all<Finalize>().size(), 1U);
  control("job", JobCommand::kPause);  // It remains in progress until the job has ended.
  EXPECT_EQ(job("job").command, JobCommand::kPause);
  perform(scheduler_->finalized("job", now_));
  control("job", JobCommand::kCancel);  // Too late.
  EXPECT_EQ(all<Note>().back().event.event, kLateCancellation);
  EXPECT_EQ(job("job").state, JobState::kRunning);
  save_all();
  EXPECT_EQ(job("job").state, JobState::kSucceeded);
  EXPECT_EQ(all<JobEnded>().size(), 1U);
}

TEST_F(Lifecycle, AJobCanBeCancelledUntilItsSuccessIsBeingSaved) {
  saves_ = false;
  start(0);
  submit("job", {.rounds = 0});
  control("job", JobCommand::kCancel);
  perform(scheduler_->finalized("job", now_));
  save_all();
  EXPECT_EQ(job("job").state, JobState::kCancelled);
}

TEST_F(Lifecycle, FinalizationMayFailTheJob) {
  saves_ = false;
  start(0);
  submit("job", {.rounds = 0});
  ASSERT_EQ(all<Finalize>().size(), 1U);
  perform(scheduler_->fail("job", {"data_lost", ""}, now_));
  perform(scheduler_->fail("job", {"internal", ""}, now_));
  save_all();
  EXPECT_EQ(job("job").end.reason, "data_lost");
}

TEST_F(Lifecycle, ACancellationWaitsForTheAttemptsWhichKeepTheirSlots) {
  start(1);
  submit("job", {});
  submit("next", {});
  control("job", JobCommand::kCancel);
  control("job", JobCommand::kResume);
  run_for(5ms);
  EXPECT_EQ(job("job").command, JobCommand::kCancel);
  EXPECT_EQ(scheduler_->activity(job("job"), now_).notice, "waiting for node:1");
  EXPECT_EQ(all<StartAttempt>().size(), 1U);
  run_for(5ms);
  EXPECT_EQ(job("job").state, JobState::kCancelled);
}

TEST_F(Lifecycle, AResumedJobRepeatsItsRoundAndIgnoresItsEarlierRun) {
  start(1);
  submit("job", {.rounds = 3});
  run_for(150ms);
  control("job", JobCommand::kPause);
  run_for(1s);
  EXPECT_EQ(job("job").state, JobState::kPaused);
  control("job", JobCommand::kResume);
  run_for(5ms);
  EXPECT_EQ(all<StartAttempt>().back().request.id, (TaskId{"job", 2, 0, 2}));
  perform(scheduler_->computation_failed(all<StopComputations>().at(0).run, "stale", now_));
  finish("job");
  EXPECT_EQ(job("job").rounds.size(), 3U);
}

TEST_F(Lifecycle, AResumptionSupersedesAnUnsavedPause) {
  start(1);
  submit("job", {});
  control("job", JobCommand::kPause);
  control("job", JobCommand::kResume);
  finish("job");
  EXPECT_EQ(job("job").state, JobState::kSucceeded);
}

TEST_F(Lifecycle, APausedJobStoresItsBatchSize) {
  start(1);
  submit("job", {.operation = Operation::kPredict});
  control("job", JobCommand::kPause);
  perform(scheduler_->set_batch_rows("job", 7, now_));
  save_all();
  EXPECT_EQ(job("job").durable.summary.batch_rows, 7U);
}

TEST_F(Lifecycle, ARestoredJobRecoversWithAttemptIdsOfItsEpoch) {
  options_.epoch = 2;
  start(0);
  std::vector<StoredJob> stored = {define("job", {.rounds = 9}), define("paused", {})};
  stored[0].durable.summary.round = 4;
  stored[1].state = JobState::kPaused;
  perform(scheduler_->restore(stored, {}, now_));
  add_node();
  EXPECT_EQ(job("job").state, JobState::kRecovering);
  EXPECT_EQ(all<StartAttempt>().at(0).request.id, (TaskId{"job", 5, 0, (1ULL << 32U) + 1}));
  run_for(100ms);
  EXPECT_EQ(job("job").state, JobState::kRunning);
  EXPECT_EQ(job("paused").state, JobState::kPaused);
}

TEST_F(Lifecycle, AFitIsListedUntilItsReportIsDurable) {
  saves_ = false;
  start(1);
  submit("job", {.operation = Operation::kFit});
  const auto fits = [&] { return scheduler_->activity(job("job"), now_).fits; };
  perform(scheduler_->attempt_running(0, all<StartAttempt>().at(0).request.id, {0.5}, now_));
  EXPECT_EQ(fits().at(0).node, "node:1");
  EXPECT_EQ(fits().at(0).progress.fraction, 0.5);
  run_for(1s);
  EXPECT_EQ(fits().at(0).progress.fraction, 1);
  save_all();
  EXPECT_TRUE(fits().empty());
}

TEST_F(Lifecycle, RetentionRemovesFetchedResultsAfterAGracePeriod) {
  options_.retention.jobs = 1;
  options_.keep_unfetched = 2min;
  start(1);
  for (const char* const id : {"a", "b", "c"}) {
    submit(id, {});
    finish(id);
  }
  EXPECT_TRUE(scheduler_->result_taken("b"));
  EXPECT_TRUE(scheduler_->result_taken("c"));
  EXPECT_FALSE(scheduler_->result_taken("c"));
  EXPECT_THAT(scheduler_->expired_jobs({1}, now_), ElementsAre("b"));
  EXPECT_TRUE(scheduler_->expired_jobs({1, 1h}, now_).empty());
  perform(scheduler_->tick(now_));
  EXPECT_NE(scheduler_->find("b"), nullptr);
  run_for(60s);
  perform(scheduler_->tick(now_));
  EXPECT_THAT(scheduler_->jobs(), ElementsAre(scheduler_->find("a"), scheduler_->find("c")));
  EXPECT_EQ(logged("result_removed"), 0U);
  run_for(60s);
  perform(scheduler_->tick(now_));
  EXPECT_THAT(scheduler_->jobs(), ElementsAre(scheduler_->find("c")));
  EXPECT_EQ(logged("result_removed"), 1U);
}

}  // namespace
}  // namespace gradmill::coordinator
