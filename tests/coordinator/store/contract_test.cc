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
  const JobAdded submitted = added("a", UINT64_MAX);
  commit({submitted, finished("a", 1)});
  commit({finished("a", 2), finished("a", 3), finished_large("a", 4)});
  const StoredJob job = restart().jobs.at(0);
  EXPECT_EQ(job_digest(*job.definition.specification),
            job_digest(*submitted.definition.specification));
  EXPECT_EQ(job.definition.shard_rows, submitted.definition.shard_rows);
  EXPECT_EQ(job.submitted_ms, submitted.submitted_ms);
  EXPECT_EQ(job.options.priority.level, -3);
  EXPECT_EQ(job.options.model, "letters");
  EXPECT_THAT(job.options.nodes, ElementsAre("left", "node:2"));
  EXPECT_EQ(job.options.inputs.at(0).name, "data.csv");
  EXPECT_EQ(job.durable.summary.kind, "training");
  EXPECT_EQ(job.durable.summary.round, 4U);
  EXPECT_EQ(job.durable.summary.rounds, 100U);
  EXPECT_EQ(job.durable.summary.best_round, 3U);
  const job::Entry expected = finished_large("a", 4).commit.entries.at(0).value();
  const job::Entry& entry = job.durable.entries.at(0);
  EXPECT_EQ(entry.document, expected.document);
  ASSERT_THAT(entry.blobs, SizeIs(3));
  for (std::size_t i = 0; i < entry.blobs.size(); ++i) {
    EXPECT_TRUE(*entry.blobs[i].bytes == *expected.blobs[i].bytes) << i;
    EXPECT_EQ(entry.blobs[i].ref.digest, sha256(*expected.blobs[i].bytes)) << i;
  }
  EXPECT_THAT(job.rounds, SizeIs(4));
  EXPECT_EQ(job.tallies.at("node:1").tasks, 4U);
}

TEST_P(StoreContract, LoadsAnEndedJobWithoutWeightsOrRounds) {
  commit({added("a"), finished("a", 1), finished_large("a", 2), ended("a"), ResultTaken{"a"}});
  const StoredJob job = restart().jobs.at(0);
  EXPECT_EQ(job.state, JobState::kSucceeded);
  EXPECT_EQ(job.end.reason, "succeeded");
  EXPECT_EQ(job.ended_ms, 99);
  EXPECT_EQ(job.statistics, statistics());
  EXPECT_EQ(job.durable.summary.validation_error, 0.5);
  EXPECT_TRUE(job.result_taken);
  EXPECT_THAT(job.rounds, IsEmpty());
  EXPECT_THAT(job.durable.entries, IsEmpty());
  EXPECT_EQ(job.durable.outputs.at(job::kWeightsOutput), large_blob(2).ref);
  EXPECT_TRUE(leader_->has(large_blob(2)));
}

TEST_P(StoreContract, KeepsSubmissionOrder) {
  std::vector<Record> records(70);
  for (std::size_t i = 0; i < records.size(); ++i) {
    records[i] = added(std::to_string(i));
  }
  commit(records);
  ASSERT_THAT(restart().jobs, SizeIs(records.size()));
  for (std::size_t i = 0; i < records.size(); ++i) {
    EXPECT_EQ(leader_->state.jobs[i].id, std::to_string(i));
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
  EXPECT_THAT(page[0].tasks.at(1).curve, ElementsAre(ml::EpochMetrics{1, 0.75, 1.0 / 3}));
  EXPECT_THAT(jobs().rounds("a", 39, UINT32_MAX, false).at(0).tasks, IsEmpty());
  EXPECT_THAT(jobs().rounds("other", 0, 9, true), IsEmpty());
  EXPECT_THAT(jobs().events("a", jobs().before_last_events("a", 5), 99), SizeIs(5));
  EXPECT_EQ(jobs().events("a", 0, 1).at(0).attempt, 1ULL << 63U);
  EXPECT_THAT(jobs().events("a", UINT64_MAX, 99), IsEmpty());
  EXPECT_EQ(jobs().before_last_events("a", 40), 0U);
}

TEST_P(StoreContract, KeepsEntriesUntilDeletedOrTheJobEnds) {
  commit({added("a"), fitted("a", 0), fitted("a", 1)});
  commit({finished("a", 1)});
  EXPECT_FALSE(leader_->has(make_blob("fit 0")));
  const auto entries = restart().jobs.at(0).durable.entries;
  ASSERT_THAT(entries, ElementsAre(testing::Key(0U), testing::Key(2U)));
  EXPECT_EQ(*entries.at(2).blobs.at(0).bytes, "fit 1");
  commit({ended("a")});
  EXPECT_FALSE(leader_->has(make_blob("fit 1")));
}

TEST_P(StoreContract, ASuccessorReplacesTheDefinitionAndReleasesEarlierBlobs) {
  const JobAdded submitted = added_with("a", large_blob(1));
  const JobCommitted stage = predicted("a", 8, 4);
  commit({submitted, fitted("a", 3), stage});

  const JobAdded planned = added_with("a", large_blob(2));
  JobCommitted change = {"a", planned.initial};
  change.commit.successor = {planned.definition};
  {
    const BlobPin pin = jobs().put_blobs(inputs_of(planned));
    commit({fitted("a", 4), change});
  }
  commit({fitted("a", 4), change, finished("a", 1)});  // The acknowledgement was lost.
  jobs().collect_garbage();

  const StoredJob job = restart().jobs.at(0);
  EXPECT_THAT(job.definition.specification->shards, ElementsAre(large_blob(2).ref));
  EXPECT_EQ(job.digest, submitted.digest);
  EXPECT_EQ(job.durable.summary.round, 1U);
  EXPECT_THAT(job.durable.entries, ElementsAre(testing::Key(0U)));
  EXPECT_THAT(job.durable.outputs, ElementsAre(testing::Key(job::kWeightsOutput)));
  EXPECT_TRUE(leader_->has(large_blob(2)));
  for (const Blob& earlier :
       {large_blob(1), make_blob("fit 3"), make_blob("fit 4"), stage.commit.outputs.at(8)}) {
    EXPECT_FALSE(leader_->has(earlier));
  }
}

TEST_P(StoreContract, KeepsPredictionsAndTheirDeletedModel) {
  commit({registered("letters", 3),
          predicting("p"),
          predicted("p", 0, 8),
          predicted("p", 8, 4),
          ModelRemoved{"letters"}});
  jobs().collect_garbage();
  const StoredJob job = restart().jobs.at(0);
  EXPECT_EQ(job_digest(*job.definition.specification),
            job_digest(*predicting("p").definition.specification));
  EXPECT_TRUE(leader_->has(make_blob("file 3 of letters")));
  const job::Summary& summary = job.durable.summary;
  EXPECT_THAT(std::tie(summary.rows, summary.rows_done, summary.misclassified, summary.unlabelled),
              testing::FieldsAre(30U, 12U, 1U, 2U));
  EXPECT_EQ(summary.batch_rows, 4U);
  const Blob output = predicted("p", 8, 4).commit.outputs.at(8);
  EXPECT_THAT(job.durable.outputs, ElementsAre(testing::Key(0U), testing::Pair(8U, output.ref)));
  EXPECT_TRUE(leader_->has(output));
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
  EXPECT_EQ(job.definition.specification->rounds()->rule.seed, 2U);
  EXPECT_EQ(job.durable.summary.round, 0U);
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
    leader_->store->audit()->append("", text);
  }
  restart();
  EXPECT_EQ(leader_->store->accounts()->load(), "\xC3\xA4");
  EXPECT_THAT(leader_->describe(), HasSubstr("\n\xC3\xA4\n007"));
}

TEST_P(StoreContract, TrimsThePartitionsOfTheAuditLog) {
  const auto audit = leader_->store->audit();
  const auto newest = [&](std::int64_t before = INT64_MAX, std::int64_t limit = 10) {
    std::string all;
    for (const AuditLine& line : audit->lines(before, limit)) {
      all += line.text;
    }
    return all;
  };
  int line = 0;
  for (const char* const partition : {"bob", "", "eve", "eve", "", "eve"}) {
    audit->append(partition, std::to_string(++line));
  }
  EXPECT_EQ(newest(6, 2), "54");
  audit->trim("", 2);
  audit->trim("eve", 1);
  EXPECT_EQ(newest(), "6521");
  audit->trim("", 1);
  EXPECT_EQ(newest(), "65");
}

}  // namespace

}  // namespace gradmill::coordinator::storage
