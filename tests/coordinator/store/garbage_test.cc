// Files that nothing stored needs go, and no others.
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/store/sqlite/database.h"
#include "coordinator/store/state_folder_store.h"
#include "coordinator/store/support.h"
#include "formats/shard_blob.h"

namespace gradmill::coordinator {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class StoreGarbage : public StateFolder {
 protected:
  [[nodiscard]] std::string shard_path(const Blob& shard) const {
    return at("shards/" + shard.ref.digest.hex());
  }
};

/// How often there was something to remove.
std::size_t tidy_all(JobStore& store) {
  std::size_t times = 0;
  while (store.tidy()) {
    ++times;
  }
  return times;
}

/// Bytes that this thread has read from files so far, in calls to the system.
std::uint64_t bytes_read() {
  std::ifstream counts("/proc/thread-self/io");
  std::string name;
  std::uint64_t bytes = 0;
  counts >> name >> bytes;
  return bytes;
}

TEST_F(StoreGarbage, NothingOfStoredJobsIsGarbage) {
  commit({added("a"), finished("a", 1), ended("a"), added("b")});
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  EXPECT_THAT(store->collect().files, IsEmpty());
  const Garbage garbage = collect(*store);
  EXPECT_THAT(garbage.files, IsEmpty());
  EXPECT_EQ(garbage.bytes, 0U);
}

TEST_F(StoreGarbage, JobsThatStayAreLookedIntoWhileOthersCommit) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  std::vector<Record> jobs;
  for (int n = 0; n < 30; ++n) {
    jobs.push_back(added("job" + std::to_string(n)));
  }
  store->commit(jobs);
  const auto read_by_collection = [&](std::size_t files) {
    const std::uint64_t before = bytes_read();
    EXPECT_EQ(store->collect().files.size(), files);
    return bytes_read() - before;
  };
  const std::uint64_t of_all = read_by_collection(0);
  std::ofstream(at("jobs/" + names_in(at("jobs")).front() + "/state.gradmill.new")).flush();
  store->identify_garbage();
  EXPECT_LT(4 * read_by_collection(1), of_all);
}

TEST_F(StoreGarbage, TheFolderIsAsLargeAsAllFilesInIt) {
  commit({added("a"), finished("a", 1), ended("a")});
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  std::ofstream(at("jobs/somebody's")) << std::string(123'456, 'x');
  std::filesystem::create_symlink("somebody's", at("jobs/link"));
  std::filesystem::create_symlink(path(), at("jobs/circle"));
  std::uint64_t bytes = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(path())) {
    bytes += !entry.is_symlink() && entry.is_regular_file() ? entry.file_size() : 0;
  }
  EXPECT_GT(bytes, 123'456U);
  EXPECT_EQ(store->bytes(), bytes);
}

TEST_F(StoreGarbage, DryRunNamesWhatRemovingJobsWouldFree) {
  commit({added("a"), ended("a")});
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  const std::vector<std::string> jobs = {"a"};
  const Garbage garbage = store->list_garbage(jobs);
  EXPECT_EQ(garbage.files.size(), 3U + 4U);
  EXPECT_GT(garbage.bytes, 100U);
  EXPECT_EQ(names_in(at("shards")).size(), 4U);
  EXPECT_EQ(names_in(job_folder("a")).size(), 3U);
}

TEST_F(StoreGarbage, WhatIsToldAsRemovedIsWhatADryRunNames) {
  commit({added("a"), ended("a")});
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  const std::vector<std::string> jobs = {"a"};
  const Garbage expected = store->list_garbage(jobs);
  Garbage told = store->files_of(jobs);
  store->commit(std::vector<Record>{JobRemoved{"a"}});
  const Garbage data = collect(*store);
  told.files.insert(told.files.end(), data.files.begin(), data.files.end());
  EXPECT_THAT(told.files, testing::UnorderedElementsAreArray(expected.files));
  EXPECT_EQ(told.bytes + data.bytes, expected.bytes);
}

TEST_F(StoreGarbage, ALargeFolderOfAJobGoesInPartsAndIsNoJobMeanwhile) {
  const auto remove_large = [&](JobStore& store) {
    std::vector<Record> records = {predicting("p")};
    for (std::uint64_t row = 0; row < 30; row += 10) {
      RowsPredicted range = predicted("p", row, 10);
      range.range.predictions = make_blob(std::string(std::size_t{40} << 20U, 'a'));
      records.emplace_back(std::move(range));
    }
    store.commit(records);
    const std::vector<std::string> jobs = {"p"};
    EXPECT_THAT(store.files_of(jobs).files, IsEmpty());
    store.commit(std::vector<Record>{JobRemoved{"p"}});
    EXPECT_THAT(names_in(at("jobs")), ElementsAre(testing::StartsWith("gradmill.new-")));
  };
  auto store = open_state_folder(path());
  static_cast<void>(store->load());
  remove_large(*store);
  EXPECT_TRUE(store->tidy());
  EXPECT_EQ(names_in(at("jobs")).size(), 1U);
  tidy_all(*store);
  EXPECT_THAT(names_in(at("jobs")), IsEmpty());

  remove_large(*store);
  EXPECT_LT(collect(*store).bytes, std::uint64_t{100} << 20U);
  EXPECT_GT(collect(*store).bytes, std::uint64_t{40} << 20U);
  EXPECT_THAT(names_in(at("jobs")), IsEmpty());

  remove_large(*store);
  store.reset();
  EXPECT_THAT(open_state_folder(path())->load().jobs, IsEmpty());
  EXPECT_THAT(names_in(at("jobs")), IsEmpty());
}

TEST_F(StoreGarbage, ACommitThatRemovesManyJobsLeavesTheirMegabytesToLater) {
  commit({added("a"), ended("a"), added("b"), ended("b")});
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  for (const std::string job : {"a", "b"}) {
    const std::string folder = job_folder(job);
    std::filesystem::resize_file(folder + "/" + names_in(folder).back(), 60U << 20U);
  }
  store->commit(std::vector<Record>{JobRemoved{"a"}, JobRemoved{"b"}});
  EXPECT_EQ(names_in(at("jobs")).size(), 2U);
  tidy_all(*store);
  EXPECT_THAT(names_in(at("jobs")), IsEmpty());
}

TEST_F(StoreGarbage, ShardsOfRemovedJobsGoOnceNoOtherJobHasThem) {
  commit({added("a"), ended("a"), added("b"), ended("b")});
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  store->commit(std::vector<Record>{JobRemoved{"a"}});
  EXPECT_THAT(collect(*store).files, IsEmpty());
  store->commit(std::vector<Record>{JobRemoved{"b"}});
  EXPECT_EQ(collect(*store).files.size(), 4U);
  EXPECT_THAT(names_in(at("shards")), IsEmpty());
  EXPECT_THAT(names_in(at("jobs")), IsEmpty());
}

TEST_F(StoreGarbage, DataOfRemovedJobsGoesByItselfOnceNoOtherJobHasIt) {
  commit({added("a"), added("b"), large("c")});
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  EXPECT_FALSE(store->tidy());
  store->commit(std::vector<Record>{JobRemoved{"a"}, JobRemoved{"c"}});
  EXPECT_GE(tidy_all(*store), 1U);
  EXPECT_EQ(names_in(at("shards")).size(), 4U) << "those of b";
  store->commit(std::vector<Record>{JobRemoved{"b"}});
  store->commit(std::vector<Record>{added("again")});
  static_cast<void>(tidy_all(*store));
  for (const Blob& blob : blobs()) {
    EXPECT_TRUE(store->blob(blob.ref));
  }
  store->commit(std::vector<Record>{JobRemoved{"again"}});
  static_cast<void>(tidy_all(*store));
  EXPECT_THAT(names_in(at("shards")), IsEmpty());
}

TEST_F(StoreGarbage, DataOfARemovedJobStaysForAJobThatIsBeingSubmitted) {
  FaultyFileSystem files;
  const auto store = open_state_folder(path(), "", files);
  static_cast<void>(store->load());
  const JobAdded job = large("a");
  store->put_ahead(job.blobs);
  store->commit(std::vector<Record>{job});
  std::shared_ptr<void> written = store->put_ahead(job.blobs);
  store->commit(std::vector<Record>{JobRemoved{"a"}});
  static_cast<void>(tidy_all(*store));
  const std::uint64_t before = files.written_bytes();
  store->commit(std::vector<Record>{large("b")});
  written.reset();
  EXPECT_TRUE(store->blob(job.blobs[0].ref));
  EXPECT_LT(files.written_bytes() - before, job.blobs[0].ref.bytes);
  store->commit(std::vector<Record>{JobRemoved{"b"}});
  static_cast<void>(tidy_all(*store));
  EXPECT_THAT(names_in(at("shards")), IsEmpty());
}

TEST_F(StoreGarbage, DataOfASubmissionThatCameToNothingGoByThemselves) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  const JobAdded job = large("a");
  std::shared_ptr<void> written = store->put_ahead(job.blobs);
  tidy_all(*store);
  EXPECT_EQ(names_in(at("shards")).size(), 1U);
  written.reset();
  tidy_all(*store);
  EXPECT_THAT(names_in(at("shards")), IsEmpty());

  written = store->put_ahead(job.blobs);
  store->put_ahead(job.blobs);  // Of a client who asked again.
  store->commit(std::vector<Record>{job});
  written.reset();
  tidy_all(*store);
  EXPECT_TRUE(store->blob(job.blobs[0].ref));
  store->commit(std::vector<Record>{JobRemoved{"a"}});
  tidy_all(*store);
  EXPECT_THAT(names_in(at("shards")), IsEmpty());

  put(shard_path(job.blobs[0]), *job.blobs[0].bytes);  // As of a job that is away.
  store->put_ahead(job.blobs);
  tidy_all(*store);
  EXPECT_TRUE(store->blob(job.blobs[0].ref));
}

TEST_F(StoreGarbage, NothingStaysOfAFirstCommitThatFailedAtAnyStep) {
  FaultyFileSystem files;
  const auto store = open_state_folder(path(), "", files);
  static_cast<void>(store->load());
  for (const bool comes_again : {false, true}) {
    bool has_failed = true;
    for (unsigned step = 1; has_failed; ++step) {
      files.fail(FaultyFileSystem::Fault::kThrow, step);
      has_failed = error_of([&] { store->commit(std::vector<Record>{added("a")}); }).has_value();
      files.fail(FaultyFileSystem::Fault::kNone, 0);
      if (comes_again) {
        store->commit(std::vector<Record>{registered("m", step), added("a")});
        EXPECT_EQ(names_in(at("jobs")).size(), 1U) << step;
      }
      const bool is_stored = comes_again || !has_failed;
      store->commit(is_stored ? std::vector<Record>{JobRemoved{"a"}}
                              : std::vector<Record>{moved("a", JobState::kCancelled)});
      tidy_all(*store);
      EXPECT_THAT(names_in(at("jobs")), IsEmpty()) << step;
      EXPECT_THAT(names_in(at("shards")), IsEmpty()) << step;
    }
  }
}

TEST_F(StoreGarbage, GcRemovesWhatADeletionFailedToRemoveAtAnyStep) {
  const std::vector<Record> removals = {JobRemoved{"a"}, ModelRemoved{"m"}};
  bool has_failed = true;
  for (unsigned step = 1; has_failed; ++step) {
    commit({added("a"), registered("m", 1), aliased("m", 1)});
    FaultyFileSystem files;
    const auto store = open_state_folder(path(), "", files);
    static_cast<void>(store->load());
    files.fail(FaultyFileSystem::Fault::kThrow, step);
    static_cast<void>(error_of([&] { store->commit(removals); }));
    has_failed = files.failed();
    files.fail(FaultyFileSystem::Fault::kNone, 0);
    store->commit(removals);
    collect(*store);
    for (const char* folder : {"jobs", "models", "shards"}) {
      for (const auto& entry : std::filesystem::recursive_directory_iterator(at(folder))) {
        ASSERT_TRUE(entry.is_directory()) << step << entry.path();
      }
    }
  }
}

TEST_F(StoreGarbage, WhatIsInThePlaceOfARemovedJobsDataStays) {
  commit({added("a")});
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  const std::vector<Blob> all = blobs();
  put(shard_path(all[0]), "somebody's own");
  std::filesystem::rename(shard_path(all[1]), beside("outside"));
  std::filesystem::create_symlink(beside("outside"), shard_path(all[1]));
  store->commit(std::vector<Record>{JobRemoved{"a"}});
  static_cast<void>(tidy_all(*store));
  EXPECT_EQ(names_in(at("shards")).size(), 2U);
  EXPECT_EQ(content(shard_path(all[0])), "somebody's own");
  EXPECT_EQ(content(beside("outside")), *all[1].bytes);
}

TEST_F(StoreGarbage, DataOfManyRemovedJobsGoesSomeAtATime) {
  constexpr std::size_t kShards = 250;
  JobAdded job = added("a");
  JobSpecification many = *job.specification;
  for (std::size_t n = 0; n < kShards; ++n) {
    job.blobs.push_back(make_blob("shard " + std::to_string(n)));
    many.shards.push_back(job.blobs.back().ref);
  }
  job.specification = std::make_shared<const JobSpecification>(std::move(many));
  commit({job});
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  store->commit(std::vector<Record>{JobRemoved{"a"}});
  const std::size_t all = names_in(at("shards")).size();
  EXPECT_TRUE(store->tidy());
  const std::size_t left = names_in(at("shards")).size();
  EXPECT_LT(left, all);
  EXPECT_GT(left, kShards / 2);
  static_cast<void>(tidy_all(*store));
  EXPECT_THAT(names_in(at("shards")), IsEmpty());
}

TEST_F(StoreGarbage, DataWhoseRemovalACrashCutShortGoesAfterTheNextStart) {
  commit({large("a"), large("b", 'y'), large("stays", 'z')});
  {
    FaultyFileSystem files;
    const auto store = open_state_folder(path(), "", files);
    static_cast<void>(store->load());
    store->commit(std::vector<Record>{JobRemoved{"a"}, JobRemoved{"b"}});
    files.fail(FaultyFileSystem::Fault::kCrash, 2);
    EXPECT_THROW(static_cast<void>(tidy_all(*store)), Crash);
  }
  EXPECT_EQ(names_in(at("shards")).size(), 2U);
  std::filesystem::create_directory(at("damaged"));
  {
    const auto store = open_state_folder(path());
    static_cast<void>(store->load());
    static_cast<void>(tidy_all(*store));
    EXPECT_EQ(names_in(at("shards")).size(), 2U) << "somebody may want to mend a job";
  }
  std::filesystem::remove(at("damaged"));
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  static_cast<void>(tidy_all(*store));
  EXPECT_THAT(names_in(at("shards")), ElementsAre(large("stays", 'z').blobs[0].ref.digest.hex()));
}

TEST_F(StoreGarbage, LargeFilesAreNotReadWhileCommitsWait) {
  constexpr std::size_t kBytes = std::size_t{8} << 20U;
  JobAdded job = added("a");
  const Blob weights = make_blob(std::string(kBytes, 'w'));
  JobSpecification specification = *job.specification;
  specification.training().initial_weights = weights.ref;
  job.blobs.push_back(weights);
  job.specification = std::make_shared<const JobSpecification>(std::move(specification));
  ModelAdded model = registered("m", 1);
  model.file = make_blob(std::string(kBytes, 'm'));
  model.version.file = model.file.ref;
  commit({job});
  FaultyFileSystem files;
  const auto store = open_state_folder(path(), "", files);
  static_cast<void>(store->load());
  for (unsigned step = 1; !std::filesystem::exists(at("models/2")); ++step) {
    files.fail(FaultyFileSystem::Fault::kThrow, step);
    ASSERT_TRUE(error_of([&] { store->commit(std::vector<Record>{model}); }));
  }
  files.fail(FaultyFileSystem::Fault::kNone, 0);
  const Blob leftover = make_blob(std::string(kBytes, 'l'));
  put(shard_path(leftover), *leftover.bytes);
  store->identify_garbage();
  const std::vector<std::string> jobs = {"a"};
  const std::uint64_t before = bytes_read();
  const Garbage found = store->list_garbage(jobs);
  store->commit(std::vector<Record>{JobRemoved{"a"}});
  store->identify_garbage();
  while (!store->collect().files.empty()) {
  }
  EXPECT_LT(bytes_read() - before, kBytes);
  EXPECT_GT(found.bytes, 3 * kBytes);
  EXPECT_THAT(names_in(at("shards")), IsEmpty());
  EXPECT_THAT(names_in(at("models")), IsEmpty());
}

TEST_F(StoreGarbage, AShardWrittenAheadGoesUnlessItsJobComes) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  const JobAdded job = large("a");
  const BlobRef& shard = job.blobs[0].ref;
  store->put_ahead(job.blobs);
  EXPECT_EQ(names_in(at("shards")).size(), 1U);
  EXPECT_EQ(collect(*store).bytes, shard.bytes);
  store->commit(std::vector<Record>{job});
  EXPECT_TRUE(store->blob(shard)) << "the commit brings what is gone";
  store->commit(std::vector<Record>{JobRemoved{"a"}});
  collect(*store);
  store->put_ahead(job.blobs);
  store->commit(std::vector<Record>{job});
  EXPECT_TRUE(store->blob(shard));
  EXPECT_THAT(collect(*store).files, IsEmpty());
}

TEST_F(StoreGarbage, OfManySmallJobsAtOnceACommitWritesTheDataOfFew) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  const auto submit = [&](int job) {
    const std::string name = std::to_string(job);
    return store->put_ahead(std::vector{make_blob("rows " + name), make_blob("others " + name)});
  };
  std::vector<std::shared_ptr<void>> waiting(20);
  std::ranges::generate(waiting, [&, job = 0]() mutable { return submit(job++); });
  EXPECT_EQ(names_in(at("shards")).size(), 40U - 16U);
  waiting.clear();
  submit(20);
  EXPECT_EQ(names_in(at("shards")).size(), 40U - 16U) << "one alone is left to its commit";
}

TEST_F(StoreGarbage, AShardWrittenAheadIsWrittenOnceForAllJobs) {
  FaultyFileSystem files;
  const auto store = open_state_folder(path(), "", files);
  static_cast<void>(store->load());
  const std::vector<Blob> blobs = large("a").blobs;
  store->put_ahead(blobs);
  store->put_ahead(blobs);
  store->commit(std::vector<Record>{large("a")});
  store->commit(std::vector<Record>{large("b")});
  store->put_ahead(blobs);
  store->commit(std::vector<Record>{large("c")});
  EXPECT_GE(files.written_bytes(), blobs[0].ref.bytes);
  EXPECT_LT(files.written_bytes(), 2 * blobs[0].ref.bytes);
  put(at("shards/" + blobs[0].ref.digest.hex()), "damaged");
  store->put_ahead(blobs);
  EXPECT_TRUE(store->blob(blobs[0].ref));
}

TEST_F(StoreGarbage, TheDataOfAJobThatIsBeingSubmittedAreNone) {
  FaultyFileSystem files;
  const auto store = open_state_folder(path(), "", files);
  static_cast<void>(store->load());
  const JobAdded job = large("a");
  const std::string temporary =
      at("shards/" + job.blobs[0].ref.digest.hex() + ".ahead.gradmill.new");
  files.before_write = [&] {
    put(temporary, job.blobs[0].bytes->substr(0, 100));
    EXPECT_THAT(store->list_garbage({}).files, IsEmpty());
    std::filesystem::remove(temporary);
  };
  std::shared_ptr<void> written = store->put_ahead(job.blobs);
  EXPECT_THAT(store->list_garbage({}).files, IsEmpty());
  EXPECT_THAT(collect(*store).files, IsEmpty());
  written.reset();
  EXPECT_EQ(collect(*store).files.size(), 1U);
}

TEST_F(StoreGarbage, WhatAFailedCollectionTookIsWrittenAgain) {
  FaultyFileSystem files;
  const auto store = open_state_folder(path(), "", files);
  static_cast<void>(store->load());
  const JobAdded job = large("a");
  store->put_ahead(job.blobs);
  put(at("models/99.gradmill.new"), "G");
  files.fail(FaultyFileSystem::Fault::kThrow, 2);
  EXPECT_TRUE(error_of([&] { collect(*store); }));
  EXPECT_THAT(names_in(at("shards")), IsEmpty());
  store->commit(std::vector<Record>{job});
  EXPECT_TRUE(store->blob(job.blobs[0].ref));
}

TEST_F(StoreGarbage, AShardThatWasNotWrittenWholeIsGarbageAtMost) {
  const JobAdded job = large("a");
  {
    FaultyFileSystem files;
    const auto store = open_state_folder(path(), "", files);
    static_cast<void>(store->load());
    files.fail(FaultyFileSystem::Fault::kThrow, 2);
    EXPECT_TRUE(error_of([&] { store->put_ahead(job.blobs); }));
    EXPECT_THAT(names_in(at("shards")), IsEmpty());
    files.fail(FaultyFileSystem::Fault::kCrash, 2);
    EXPECT_THROW(store->put_ahead(job.blobs), Crash);
  }
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  EXPECT_EQ(collect(*store).bytes, job.blobs[0].ref.bytes);
  EXPECT_THAT(names_in(at("shards")), IsEmpty());
}

TEST_F(StoreGarbage, RowsOfRemovedJobsGoBitByBitAlsoAfterARestart) {
  std::vector<Record> records = {added("a"), added("b"), logged("b", 1)};
  for (std::uint32_t event = 1; event <= 9000; ++event) {
    records.emplace_back(logged("a", event));
  }
  commit(records);
  commit({JobRemoved{"a"}});
  const auto store = open_state_folder(path());
  EXPECT_EQ(store->load().jobs.size(), 1U);
  int times = 1;
  while (store->tidy()) {
    ++times;
  }
  EXPECT_GE(times, 3);
  Database database(at("gradmill.db"));
  EXPECT_THAT(database.left_behind({}), testing::SizeIs(1)) << "those of b";
  EXPECT_EQ(store->events("b", 0, 10).size(), 1U);
}

TEST_F(StoreGarbage, RoundsOfManyTasksAreReadWithoutThemAndGoFewerAtATime) {
  std::vector<Record> records = {added("a")};
  for (std::uint32_t round = 1; round <= 50; ++round) {
    RoundFinished record = finished("a", round);
    record.report.tasks.resize(5000, record.report.tasks.at(0));
    records.emplace_back(std::move(record));
  }
  commit(records);
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  const std::uint64_t before = bytes_read();
  EXPECT_EQ(store->round_figures("a", 0, 50).back().seconds, finished("a", 50).report.seconds);
  EXPECT_LT(bytes_read() - before, std::filesystem::file_size(at("gradmill.db")) / 10);
  store->commit(std::vector<Record>{JobRemoved{"a"}});
  EXPECT_TRUE(Database(at("gradmill.db")).remove_rest_of(1)) << "others wait for each part";
  static_cast<void>(tidy_all(*store));
  EXPECT_THAT(Database(at("gradmill.db")).left_behind({}), testing::IsEmpty());
}

TEST_F(StoreGarbage, DamagedRowsOfRemovedJobsAreLeftToTheNextStart) {
  std::vector<Record> records = {added("a")};
  for (std::uint32_t event = 1; event <= 9000; ++event) {
    records.emplace_back(logged("a", event));
  }
  commit(records);
  commit({JobRemoved{"a"}});
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  std::string database = content(at("gradmill.db"));
  database.replace(database.size() / 8, std::string::npos, database.size() * 7 / 8, 'x');
  std::fstream(at("gradmill.db"), std::ios::binary | std::ios::in | std::ios::out) << database;
  EXPECT_TRUE(error_of([&] {
    while (store->tidy()) {
    }
  }));
  EXPECT_FALSE(store->tidy());
  EXPECT_THAT(names_in(path()), testing::Contains("suspect"));
}

TEST_F(StoreGarbage, FoldersThatWereBeingMadeOrRemovedGoAtTheStart) {
  commit({added("a")});
  for (const std::string name : {"gradmill.new-7-b", "gradmill.new-8-c", "7-b", "2024-holidays"}) {
    std::filesystem::create_directory(at("jobs/" + name));
  }
  put(at("jobs/gradmill.new-8-c/job.gradmill.new"), "GM");
  static_cast<void>(open_state_folder(path())->load());
  EXPECT_THAT(names_in(at("jobs")), ElementsAre("1-a", "2024-holidays", "7-b"));
}

TEST_F(StoreGarbage, LeftoversGo) {
  commit({added("a")});
  const std::string shard = "shards/" + std::string(64, 'a') + ".gradmill.new";
  put(at(shard), "x");
  put(at("identity.gradmill.new"), "GM");
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  put(job_folder("a") + "/weights-1.gradmill.new", "GMS");
  put(job_folder("a") + "/weights-2.gradmill.new", "somebody's");
  put(job_folder("a") + "/weights-2.gradmill.new-1", "GM");
  const Garbage garbage = collect(*store);
  EXPECT_THAT(
      garbage.files,
      ElementsAre("jobs/1-a/weights-1.gradmill.new", "jobs/1-a/weights-2.gradmill.new-1", shard));
  EXPECT_EQ(garbage.bytes, 6U);
  EXPECT_THAT(names_in(job_folder("a")), ElementsAre("job", "weights-0", "weights-2.gradmill.new"));
}

TEST_F(StoreGarbage, LeftoversOfEarlierProgramsGoIfTheirContentIsOurs) {
  commit({added("a")});
  const std::string text = "text";
  const std::string whole = "shards/" + sha256(text).hex();
  const std::string part = "shards/" + std::string(64, 'a');
  put(at(whole + ".ahead.new"), text);
  put(at(part + ".new"), std::string(formats::kShardMagic) + "and a part");
  put(at(part + ".ahead.new"), "a part of what?");
  const std::string state = content(job_folder("a") + "/job");
  put(job_folder("a") + "/job.new", state.substr(0, state.size() / 2));
  put(job_folder("a") + "/state.new", "");
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  collect(*store);
  EXPECT_EQ(names_in(at("shards")).size(), 4U + 1U);
  EXPECT_TRUE(std::filesystem::exists(at(part + ".ahead.new")));
  EXPECT_THAT(names_in(job_folder("a")), ElementsAre("job", "state.new", "weights-0"));
}

TEST_F(StoreGarbage, ManyFilesGoSomeAtATime) {
  commit({added("a")});
  constexpr std::size_t kFiles = 100;
  for (std::size_t n = 0; n < kFiles; ++n) {
    put(at("shards/" + std::string(61, 'a') + std::to_string(100 + n) + ".gradmill.new"), "x");
  }
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  EXPECT_EQ(store->list_garbage({}).files.size(), kFiles);
  const std::size_t first = collect(*store).files.size();
  EXPECT_LT(first, kFiles);
  EXPECT_EQ(store->collect().files.size(), kFiles - first);
  EXPECT_THAT(collect(*store).files, IsEmpty());
}

TEST_F(StoreGarbage, ShardsAreListedWhileOthersCommit) {
  commit({added("a")});
  constexpr std::size_t kFiles = 300;
  constexpr std::size_t kBytes = 8;
  for (std::size_t n = 0; n < kFiles; ++n) {
    put(at("shards/" + sha256(std::to_string(n)).hex()), std::string(kBytes, 'x'));
  }
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  store->identify_garbage();
  const std::uint64_t before = bytes_read();
  EXPECT_THAT(store->collect().files, IsEmpty());
  EXPECT_LT(bytes_read() - before, kFiles * kBytes / 2);
}

TEST_F(StoreGarbage, AListedShardStaysIfItIsWantedOrSomebodysByNow) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  const JobAdded stored = large("a", 'a');
  const JobAdded submitted = large("b", 'b');
  const JobAdded replaced = large("c", 'c');
  const JobAdded unwanted = large("d", 'd');
  for (const JobAdded& job : {stored, submitted, replaced, unwanted}) {
    store->put_ahead(job.blobs);
  }
  store->identify_garbage();
  store->commit(std::vector<Record>{stored});
  const std::shared_ptr<void> written = store->put_ahead(submitted.blobs);
  put(shard_path(replaced.blobs[0]), "somebody's");
  EXPECT_THAT(store->collect().files, ElementsAre("shards/" + unwanted.blobs[0].ref.digest.hex()));
}

TEST_F(StoreGarbage, DamagedDatabasesGoAtTheStartAfterTheNext) {
  commit({added("a")});
  std::string database = content(at("gradmill.db"));
  database.resize(database.size() / 2);
  put(at("gradmill.db"), database);
  {
    const auto store = open_state_folder(path());
    EXPECT_EQ(store->load().notes.size(), 1U);
    EXPECT_THAT(collect(*store).files, IsEmpty());
  }
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  EXPECT_THAT(collect(*store).files, ElementsAre("gradmill.db.damaged-1"));
}

}  // namespace
}  // namespace gradmill::coordinator
