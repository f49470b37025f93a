// Large files are written before the commit that needs them.
#include <filesystem>
#include <fstream>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coordinator/store/state_folder_store.h"
#include "coordinator/store/support.h"
#include "ml/topology.h"
#include "mounts/small_file_system.h"

namespace gradmill::coordinator {
namespace {

using Fault = FaultyFileSystem::Fault;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

const ml::Topology kWide{{2, 60'000, 2}};

Blob wide_weights(std::uint32_t round) {
  return make_blob(std::string(ml::parameter_count(kWide) * 4, static_cast<char>('a' + round)));
}

/// Of a job whose weights have 1.2 MB.
JobAdded wide(const std::string& name) {
  JobAdded job = added(name);
  auto specification = std::make_shared<JobSpecification>(*job.specification);
  specification->training().rule.topology = kWide;
  specification->training().initial_weights.reset();
  job.specification = specification;
  job.weights = wide_weights(0);
  job.blobs.pop_back();
  return job;
}

/// The weights after every second round are not the best ones, so that its file has 2.4 MB.
RoundFinished wide_round(const std::string& job, std::uint32_t round) {
  RoundFinished record = finished(job, round);
  record.checkpoint.weights = wide_weights(round);
  record.checkpoint.best_weights = wide_weights(record.checkpoint.best_round);
  record.checkpoint.server = std::make_shared<const ml::ServerState>();
  return record;
}

ModelAdded wide_model() {
  ModelAdded model = registered("m", 1);
  model.file = wide_weights(1);
  model.version.file = model.file.ref;
  return model;
}

class StoreAhead : public StateFolder {
 protected:
  void open() {
    store_.reset();
    store_ = open_state_folder(path(), "", files_);
    static_cast<void>(store_->load());
  }
  [[nodiscard]] std::vector<std::string> left_over() const {
    std::vector<std::string> names = names_in(path());
    for (const std::string folder : {"jobs", "models"}) {
      for (const std::string& name : names_in(at(folder))) {
        names.push_back(std::filesystem::path(folder) / name);
      }
    }
    std::erase_if(names, [](const std::string& name) { return !name.ends_with(".new"); });
    return names;
  }

  FaultyFileSystem files_;
  std::unique_ptr<JobStore> store_;
};

TEST_F(StoreAhead, TheCommitIsShortAndTheFilesAreAsEver) {
  std::vector<Record> records = {wide("a"), wide_round("a", 1), wide_round("a", 2)};
  commit(records);
  commit({wide_model(), aliased("m", 1)});
  const std::string expected = describe(path());
  std::filesystem::remove_all(path());
  open();
  EXPECT_TRUE(store_->has_large_files(records[0]) && store_->has_large_files(records[1]));
  EXPECT_FALSE(store_->has_large_files(finished("a", 1)));
  EXPECT_FALSE(store_->has_large_files(ended("a")));
  StateChanged success = ended("a");
  success.version = std::make_shared<const ModelAdded>(wide_model());
  EXPECT_TRUE(store_->has_large_files(success));
  const Record model = *success.version;  // The bytes are the same ones.

  store_->write_ahead(records);
  store_->write_ahead(std::vector<Record>{success});
  const std::uint64_t before = files_.written_bytes();
  EXPECT_GT(before, 3U << 20U);
  EXPECT_THAT(left_over(), SizeIs(2)) << "the last weights alone, and the model";
  store_->commit(records);
  store_->commit(std::vector<Record>{model, aliased("m", 1)});
  EXPECT_LT(files_.written_bytes() - before, 200U << 10U);
  EXPECT_THAT(left_over(), IsEmpty());
  EXPECT_THAT(store_->list_garbage({}).files, IsEmpty());
  store_.reset();
  EXPECT_EQ(describe(path()), expected);
}

TEST_F(StoreAhead, ACrashAtAnyStepLeavesAPrefix) {
  commit({wide("a")});
  const std::string before = describe(path());
  const std::vector<Record> records = {wide_round("a", 1)};
  commit(records);
  const std::string after = describe(path());
  const std::string copy = beside("copy");
  bool failed = true;
  for (unsigned step = 1; failed; ++step) {
    std::filesystem::remove_all(path());
    files_.fail(Fault::kNone, 0);
    commit({wide("a")});
    open();
    files_.fail(Fault::kCrash, step);
    try {
      store_->write_ahead(records);
      store_->commit(records);
    } catch (const Crash&) {
      EXPECT_TRUE(files_.failed());
    }
    failed = files_.failed();
    copy_folder(path(), copy);
    EXPECT_THAT(describe(copy), testing::AnyOf(before, after)) << "step " << step;
    const auto again = open_state_folder(copy);
    EXPECT_THAT(again->load().notes, IsEmpty()) << "step " << step;
    EXPECT_THAT(again->list_garbage({}).files, IsEmpty()) << "step " << step;
  }
}

TEST_F(StoreAhead, TheSameRecordsCanBeCommittedAfterAFaultAtAnyStep) {
  const std::vector<Record> records = {wide("a"), wide_round("a", 1)};
  commit(records);
  const std::string expected = describe(path());
  bool failed = true;
  for (unsigned step = 1; failed; ++step) {
    std::filesystem::remove_all(path());
    files_.fail(Fault::kNone, 0);
    open();
    files_.fail(Fault::kThrow, step);
    const auto error = error_of([&] {
      store_->write_ahead(records);
      store_->commit(records);
    });
    failed = files_.failed();
    EXPECT_EQ(error.has_value(), failed) << "step " << step;
    files_.fail(Fault::kNone, 0);
    if (failed) {
      store_->write_ahead(records);
      const std::uint64_t written = files_.written_bytes();
      store_->commit(records);
      EXPECT_LT(files_.written_bytes() - written, 100U << 10U) << "step " << step;
    }
    EXPECT_THAT(left_over(), IsEmpty()) << "step " << step;
    store_.reset();
    EXPECT_EQ(describe(path()), expected) << "step " << step;
  }
}

TEST_F(StoreAhead, WhatIsNotCommittedGoesOnceNobodyHoldsIt) {
  open();
  std::optional<Record> record = wide("a");
  store_->write_ahead({&*record, 1});
  EXPECT_THAT(collect(*store_).files, IsEmpty()) << "its commit may come";
  EXPECT_THAT(left_over(), SizeIs(1));
  record.reset();
  store_->commit(std::vector<Record>{added("b")});
  EXPECT_THAT(left_over(), IsEmpty());
}

TEST_F(StoreAhead, AFileThatGoesAwayIsWrittenWithTheCommit) {
  open();
  const std::vector<Record> records = {wide("a")};
  store_->write_ahead(records);
  std::filesystem::remove(at(left_over().at(0)));
  store_->commit(records);
  store_.reset();
  EXPECT_THAT(open_state_folder(path())->load().jobs, SizeIs(1));
}

TEST_F(StoreAhead, NoFileOfAJobStaysIfAnotherOneFails) {
  commit({wide("a")});
  open();
  StateChanged success = ended("a");
  success.version = std::make_shared<const ModelAdded>(wide_model());
  const std::vector<Record> records = {wide_round("a", 1), success};
  for (unsigned step = 1; step <= 4; ++step) {  // Each file is written, and then made durable.
    files_.fail(Fault::kThrow, step);
    EXPECT_TRUE(error_of([&] { store_->write_ahead(records); })) << step;
    EXPECT_THAT(left_over(), IsEmpty()) << step;
  }
}

/// Has a job "a" with two generations of weights on a disk of 6 MiB.
TEST_F(StoreAhead, EachFolderMayBeADiskOfItsOwn) {
  std::list<mounts::SmallFileSystem> disks;
  std::filesystem::create_directory(path());
  for (const auto& [folder, size] : {std::pair("jobs", "8m"), {"models", "4m"}, {"shards", "2m"}}) {
    if (!disks.emplace_back(at(folder), size).mounted()) {
      GTEST_SKIP() << "mounting is not permitted";
    }
  }
  open();
  for (const Record& record : std::vector<Record>{wide("a"), wide_round("a", 1), wide_model()}) {
    store_->write_ahead({&record, 1});
    EXPECT_THAT(collect(*store_).files, IsEmpty());
    store_->commit({&record, 1});
  }
  EXPECT_TRUE(store_->model(wide_model().version));
  EXPECT_FALSE(error_of([&] { store_->check_room({}, 3U << 20U); }));
  EXPECT_TRUE(error_of([&] { store_->check_room({}, 8U << 20U); }));
  EXPECT_TRUE(error_of([&] { store_->check_room(std::array{BlobRef{{}, 3U << 20U}}, 0); }));
  std::ofstream(at("jobs/filler")) << std::string(8U << 20U, 'x');
  store_->commit(std::vector<Record>{moved("a", JobState::kPaused)});
  std::filesystem::remove(at("jobs/filler"));
  std::ofstream(at("models/filler")) << std::string(4U << 20U, 'x');
  store_->commit(std::vector<Record>{ModelRemoved{"m", 1}, aliased("m", 1)});
  for (const std::string name : {"/weights-0", "/weights-1"}) {
    put(job_folder("a") + name, "damaged");
  }
  open();
  EXPECT_THAT(names_in(at("jobs/damaged")), testing::ElementsAre("1-a"));
  store_.reset();
}

class StoreAheadOnASmallDisk : public StoreAhead {
 protected:
  void SetUp() override {
    StoreAhead::SetUp();
    if (!disk_.emplace(beside("disk"), "6m").mounted()) {
      GTEST_SKIP() << "mounting is not permitted";
    }
    store_ = open_state_folder(beside("disk/state"), "", files_);
    static_cast<void>(store_->load());
    store_->commit(std::vector<Record>{wide("a")});
    store_->commit(std::vector<Record>{wide_round("a", 1)});
  }
  void TearDown() override {
    store_.reset();  // Its open files would keep the disk mounted.
    disk_.reset();
    StoreAhead::TearDown();
  }

 private:
  std::optional<mounts::SmallFileSystem> disk_;
};

TEST_F(StoreAheadOnASmallDisk, AModelMayTakeTheRoomOfOlderWeights) {
  const std::uintmax_t free = std::filesystem::space(beside("disk")).available;
  std::ofstream(beside("disk/filler")) << std::string(free - (3U << 19U), 'x');
  StateChanged success = ended("a");
  success.version = std::make_shared<const ModelAdded>(wide_model());
  EXPECT_FALSE(error_of([&] { store_->write_ahead(std::vector<Record>{success}); }));
}

TEST_F(StoreAheadOnASmallDisk,
       WhatDoesNotFitTakesNoRoomFromOthersButFromOlderWeightsOfAJobThatEnds) {
  const std::uint64_t written = files_.written_bytes();
  std::vector<Record> records = {wide_round("a", 2)};
  const auto error = error_of([&] { store_->write_ahead(records); });
  ASSERT_TRUE(error);
  EXPECT_THAT(error->what(),
              HasSubstr("is out of disk space (No space left on device): free some space"));
  EXPECT_EQ(files_.written_bytes(), written);
  store_->commit(std::vector<Record>{added("other"), ended("other")});
  store_->commit(std::vector<Record>{JobRemoved{"other"}});
  records.emplace_back(moved("a", JobState::kPaused));
  store_->write_ahead(records);
  store_->commit(records);
  store_.reset();
  const StoredState state = open_state_folder(beside("disk/state"))->load();
  ASSERT_THAT(state.jobs, SizeIs(1));
  EXPECT_EQ(state.jobs[0].checkpoint.round, 2U);
  EXPECT_EQ(state.jobs[0].state, JobState::kPaused);
}

}  // namespace
}  // namespace gradmill::coordinator
