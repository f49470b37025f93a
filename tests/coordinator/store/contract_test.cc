// What is committed is what is loaded, on every back end.
#include "coordinator/store/fixture.h"

namespace gradmill::coordinator::storage {
namespace {

TEST_P(StoreContract, KeepsItsIdAndLargestKeepJobsAndIncrementsTheEpoch) {
  const StoredState first = leader_->state;
  EXPECT_EQ(first.epoch, 1U);
  EXPECT_EQ(first.keep_jobs, 1U);
  EXPECT_EQ(jobs().bytes(), 0U);
  EXPECT_EQ(restart(7).epoch, 2U);
  EXPECT_EQ(restart(3).keep_jobs, 7U);
  EXPECT_EQ(leader_->state.coordinator, first.coordinator);
}

TEST_P(StoreContract, ResumesARunningJobExactly) {
  JobAdded submitted = added("a", UINT64_MAX);
  submitted.model = "letters";
  commit({submitted, finished("a", 1)});
  commit({finished("a", 2), finished("a", 3), finished_large("a", 4)});
  const StoredJob job = restart().jobs.at(0);
  EXPECT_EQ(job_digest(*job.specification), job_digest(*submitted.specification));
  EXPECT_EQ(job.shard_rows, submitted.shard_rows);
  EXPECT_EQ(job.submitted_ms, submitted.submitted_ms);
  EXPECT_EQ(job.priority.level, -3);
  EXPECT_EQ(job.model, "letters");
  const Checkpoint expected = finished_large("a", 4).checkpoint;
  EXPECT_EQ(job.checkpoint.round, 4U);
  EXPECT_TRUE(*job.checkpoint.weights.bytes == *expected.weights.bytes);
  EXPECT_EQ(*job.checkpoint.best_weights.bytes, *expected.best_weights.bytes);
  EXPECT_EQ(job.checkpoint.best_round, 3U);
  EXPECT_EQ(job.checkpoint.best_error, expected.best_error);
  EXPECT_EQ(job.checkpoint.rows_left_out, 2U);
  EXPECT_FALSE(job.checkpoint.exact);
  EXPECT_EQ(job.checkpoint.server->first, expected.server->first);
  EXPECT_EQ(job.checkpoint.server->second, expected.server->second);
  EXPECT_THAT(job.rounds, SizeIs(4));
  EXPECT_EQ(job.tallies.at("node:1").tasks, 4U);
}

TEST_P(StoreContract, LoadsAnEndedJobWithoutWeightsOrRounds) {
  RoundFinished unvalidated = finished("a", 2);
  unvalidated.report.validation_error.reset();
  commit({added("a"), finished("a", 1), unvalidated, ended("a"), ResultTaken{"a"}});
  const StoredJob job = restart().jobs.at(0);
  EXPECT_EQ(job.state, JobState::kSucceeded);
  EXPECT_EQ(job.end.reason, "succeeded");
  EXPECT_EQ(job.ended_ms, 99);
  EXPECT_EQ(job.statistics, statistics());
  EXPECT_EQ(job.validation_error, 1.0);
  EXPECT_TRUE(job.result_taken);
  EXPECT_THAT(job.rounds, IsEmpty());
  EXPECT_EQ(job.checkpoint.result().bytes, nullptr);
  EXPECT_TRUE(leader_->has(unvalidated.checkpoint.result()));
}

TEST_P(StoreContract, KeepsSubmissionOrderAndQueuePositions) {
  std::vector<Record> records;
  for (std::uint64_t place = 1; place <= 70; ++place) {
    JobAdded job = added(std::to_string(place));
    job.place = place;
    records.emplace_back(job);
  }
  commit(records);
  commit({JobStarted{"1"}});
  ASSERT_THAT(restart().jobs, SizeIs(70));
  for (std::uint64_t i = 0; i < 70; ++i) {
    EXPECT_EQ(leader_->state.jobs[i].job, std::to_string(i + 1));
    EXPECT_EQ(leader_->state.jobs[i].place, i == 0 ? 0 : i + 1);
  }
}

TEST_P(StoreContract, PagesThroughRoundsAndEvents) {
  std::vector<Record> records = {added("a")};
  for (std::uint32_t n = 1; n <= 40; ++n) {
    records.insert(records.end(), {finished("a", n), logged("a", std::uint64_t{n} << 32U)});
  }
  commit(records);
  const auto page = jobs().rounds("a", 2, 3, true);
  ASSERT_THAT(page, SizeIs(3));
  EXPECT_EQ(page[0].round, 3U);
  EXPECT_EQ(page[0].tasks.at(1).loss, 6.5 / 3);
  EXPECT_THAT(jobs().rounds("a", 39, UINT32_MAX, false).at(0).tasks, IsEmpty());
  EXPECT_THAT(jobs().rounds("other", 0, 9, true), IsEmpty());
  EXPECT_THAT(jobs().events("a", jobs().before_last_events("a", 5), 99), SizeIs(5));
  EXPECT_EQ(jobs().events("a", 0, 1).at(0).attempt, 1ULL << 63U);
  EXPECT_THAT(jobs().events("a", UINT64_MAX, 99), IsEmpty());
  EXPECT_EQ(jobs().before_last_events("a", 40), 0U);
}

TEST_P(StoreContract, KeepsFitsUntilACheckpointIncludesThem) {
  commit({added("a"), fitted("a", 0), fitted("a", 1)});
  commit({finished("a", 1)});
  EXPECT_FALSE(leader_->has(fitted("a", 0).fit.result));
  const std::vector<FinishedFit> fits = restart().jobs.at(0).fits;
  ASSERT_THAT(fits, SizeIs(1));
  EXPECT_EQ(*fits[0].result.bytes, "fit 1");
  commit({ended("a")});
  EXPECT_FALSE(leader_->has(fits[0].result));
}

TEST_P(StoreContract, KeepsContiguousPredictionsAndTheirDeletedModel) {
  commit({registered("letters", 3),
          predicting("p"),
          predicted("p", 0, 8),
          predicted("p", 20, 2),
          predicted("p", 8, 4),
          BatchSizeChanged{"p", 4},
          ModelRemoved{"letters"}});
  jobs().collect_garbage();
  const StoredJob job = restart().jobs.at(0);
  EXPECT_EQ(job_digest(*job.specification), job_digest(*predicting("p").specification));
  EXPECT_EQ(*job.checkpoint.weights.bytes, "file 3 of letters");
  EXPECT_THAT(job.predicted, SizeIs(2));
  EXPECT_EQ(job.batch_rows, 4U);
  EXPECT_EQ(jobs().predictions("p", 8).value_or(Blob()).ref,
            predicted("p", 8, 4).range.predictions.ref);
  EXPECT_FALSE(jobs().predictions("p", 20));
}

TEST_P(StoreContract, KeepsModelsNodesAndSettings) {
  commit(sample_history());
  commit({registered("other", 1), aliased("other", 1), ModelRemoved{"other"}});
  const StoredState& state = restart();
  EXPECT_THAT(state.models, ElementsAre(registered("m", 2).version));
  ASSERT_THAT(state.aliases, SizeIs(1));
  EXPECT_EQ(state.aliases[0].history, aliased("m", 2).history);
  EXPECT_EQ(state.aliases[0].stations, aliased("m", 2).stations);
  ASSERT_THAT(state.nodes, SizeIs(2));
  EXPECT_EQ(state.nodes[0].address.text(), "[::1]:1");
  EXPECT_TRUE(state.nodes[1].taken_out);
  EXPECT_EQ(state.nodes[1].incarnation, "process");
  EXPECT_EQ(state.scheduling, SchedulingMode::kLocal);
}

TEST_P(StoreContract, ExpiresIdempotencyKeys) {
  const std::string binary("'\0\xff", 3);
  const std::int64_t day = std::chrono::milliseconds(kCallsKept).count();
  commit({CallMade{"old", 1}, CallMade{binary, day}, CallMade{"new", day + 2}});
  ASSERT_THAT(restart().calls, SizeIs(2));
  EXPECT_EQ(leader_->state.calls[0].call, binary);
}

TEST_P(StoreContract, AReusedJobIdStartsAfresh) {
  commit({added("a"), finished("a", 1), logged("a", 1)});
  commit({finished("a", 2), JobRemoved{"a"}, logged("a", 2), ResultTaken{"a"}, added("a", 2)});
  const StoredJob job = restart().jobs.at(0);
  EXPECT_EQ(job.state, JobState::kPending);
  EXPECT_EQ(job.specification->training().rule.seed, 2U);
  EXPECT_EQ(job.checkpoint.round, 0U);
  EXPECT_THAT(jobs().events("a", 0, 9), IsEmpty());
}

TEST_P(StoreContract, RetryingACommitWithMoreRecordsIsSafe) {
  const Sandbox reference;
  std::vector<Record> batch;
  {
    const Leader once(reference);
    for (const Record& record : sample_history()) {
      once.commit({record});
      batch.push_back(record);
      commit(batch);
    }
  }
  jobs().collect_garbage();
  restart();
  EXPECT_EQ(leader_->describe(), Leader(reference).describe());
}

TEST_P(StoreContract, AFailedCommitChangesNothingAndCanBeRetried) {
  const std::string empty = leader_->describe();
  sandbox_.connect()->query("ALTER TABLE events RENAME TO hidden");
  for (int attempt = 0; attempt < 3; ++attempt) {
    failure(ErrorCode::kFailed, [&] { commit(sample_history()); });
  }
  EXPECT_THAT(sandbox_.object_keys(), SizeIs(2)) << "retries must not upload more copies";
  sandbox_.connect()->query("ALTER TABLE hidden RENAME TO events");
  leader_->state = leader_->store->jobs(0)->load();
  EXPECT_EQ(leader_->describe(), empty);
  commit(sample_history());
  EXPECT_THAT(restart().jobs, SizeIs(3));
  EXPECT_THAT(leader_->describe(), HasSubstr("pending"));
}

TEST_P(StoreContract, KeepsAccountsAndTheAuditLog) {
  EXPECT_EQ(leader_->store->accounts()->load(), "");
  for (const char* const text : {"007", "\xC3\xA4"}) {
    leader_->store->accounts()->save(text);
    leader_->store->audit()->append(text);
  }
  restart();
  EXPECT_EQ(leader_->store->accounts()->load(), "\xC3\xA4");
  EXPECT_EQ(leader_->store->audit()->lines(), "\n007\n\xC3\xA4");
}

}  // namespace

}  // namespace gradmill::coordinator::storage
