// Jobs and models that people move into a state folder from elsewhere, or put back.
#include <filesystem>
#include <string>
#include <vector>

#include "base/error.h"
#include "coordinator/store/state_folder_store.h"
#include "coordinator/store/stray_jobs.h"
#include "coordinator/store/support.h"

namespace gradmill::coordinator {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class StoreMovedIn : public StateFolder {
 protected:
  /// Whatever the start has to say.
  void commit_and_tidy(const std::vector<Record>& records) {
    const auto store = open_state_folder(path());
    static_cast<void>(store->load());
    store->commit(records);
    while (store->tidy()) {
    }
  }
  /// Opens the folder some times, collects garbage if `collects`, and returns the last notes.
  std::vector<std::string> use(bool collects) {
    std::vector<std::string> notes;
    for (int start = 0; start < 3; ++start) {
      const auto store = open_state_folder(path());
      notes = store->load().notes;
      store->commit(std::vector<Record>{added("new"), finished("new", 1)});
      store->commit(std::vector<Record>{JobRemoved{"new"}});
      while (store->tidy()) {
      }
      if (collects) {
        collect(*store);
      }
    }
    return notes;
  }
};

TEST_F(StoreMovedIn, WhatIsOfAnotherCoordinatorIsLeftAlone) {
  commit({added("x"), finished("x", 1), added("y"), registered("m", 1), aliased("m", 1)});
  for (std::uint32_t round = 2; round < 9; ++round) {
    commit({finished("x", round)});  // So that its commits have higher numbers.
  }
  const std::string other = beside("other");
  fs::rename(path(), other);
  commit({added("a"), finished("a", 1), registered("n", 1), aliased("n", 1)});
  const std::string ours = describe(path());
  std::vector<std::string> moved;
  for (const std::string folder : {"jobs", "models"}) {
    for (const std::string& name : names_in(other + "/" + folder)) {
      if (!fs::exists(at(folder + "/" + name))) {
        fs::copy(other + "/" + folder + "/" + name, at(folder + "/" + name));
        moved.push_back(folder + "/" + name);
      }
    }
  }
  ASSERT_THAT(moved, testing::SizeIs(4)) << "the job x has the number of a";
  EXPECT_THAT(
      use(true),
      ElementsAre(testing::AllOf(HasSubstr("jobs/"), HasSubstr(" (and 3 more) was ignored"))));
  EXPECT_EQ(describe(path()), ours);
  for (const std::string& name : moved) {
    const std::string file = name.starts_with("jobs") ? name + "/job" : name;
    EXPECT_EQ(content(at(file)), content(other + "/" + file)) << name;
  }
}

TEST_F(StoreMovedIn, WhatIsPutBackAfterItsDeletionIsLeftAlone) {
  commit({added("a"), added("x"), finished("x", 1), registered("m", 1)});
  const std::string job = "jobs/" + fs::path(job_folder("x")).filename().string();
  const std::string model = "models/" + names_in(at("models")).front();
  copy_folder(path(), beside("backup"));
  commit_and_tidy({JobRemoved{"x"}, ModelRemoved{"m"}});
  EXPECT_THAT(open_state_folder(path())->load().notes, IsEmpty());
  fs::copy(beside("backup") + "/" + job, at(job));
  fs::copy(beside("backup") + "/" + model, at(model));
  EXPECT_THAT(use(true), ElementsAre(HasSubstr(job + " (and 1 more) was ignored")));
  EXPECT_EQ(names_in(at(job)), names_in(beside("backup") + "/" + job));
  EXPECT_EQ(content(at(model)), content(beside("backup") + "/" + model));
}

TEST_F(StoreMovedIn, TheDataOfAnotherCoordinatorsJobStayThoughOneOfOursHadThemToo) {
  commit({added("x"), predicting("y")});
  const std::string other = beside("other");
  fs::rename(path(), other);
  commit({added("a"), added("b")});
  for (const std::string folder : {"/jobs", "/shards"}) {
    fs::copy(other + folder,
             path() + folder,
             fs::copy_options::recursive | fs::copy_options::skip_existing);
  }
  commit_and_tidy({JobRemoved{"a"}, JobRemoved{"b"}});
  for (const bool collects : {false, true}) {
    static_cast<void>(use(collects));
    EXPECT_EQ(names_in(at("shards")), names_in(other + "/shards"));
  }
}

TEST_F(StoreMovedIn, WhatComesWhileTheStoreIsOpenIsNotWrittenOver) {
  commit({registered("m", 1), added("w"), added("x")});
  const std::string other = beside("other");
  fs::rename(path(), other);
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  fs::copy(other + "/models/1", at("models/1"));
  fs::copy(other + "/jobs/3-x", at("jobs/3-x"));
  store->commit(std::vector<Record>{registered("n", 1), added("x")});
  for (const std::string name : {"/models/1", "/jobs/3-x/job"}) {
    EXPECT_EQ(content(path() + name), content(other + name));
  }
}

TEST_F(StoreMovedIn, AModelThatIsPutBackKeepsItsAliasesAndOutlivesARebuild) {
  commit({registered("m", 1), aliased("m", 1)});
  copy_folder(at("models"), beside("backup"));
  const std::vector<std::string> files = names_in(at("models"));
  commit_and_tidy({ModelRemoved{"m"}});
  fs::copy(beside("backup"), at("models"));
  EXPECT_THAT(use(false), ElementsAre(HasSubstr("models/1 (and 1 more) was ignored")));
  EXPECT_EQ(names_in(at("models")), files);
  commit_and_tidy({registered("m", 1), aliased("m", 1)});
  put(at("gradmill.db"), "no database");
  EXPECT_THAT(use(false), ElementsAre(HasSubstr("models/1 was ignored")));
}

TEST_F(StoreMovedIn, AModelOutlivesAnInterruptedDeletionAndANewOneOfItsName) {
  commit({registered("m", 1), aliased("m", 1)});
  const std::string other = beside("other");
  fs::rename(path(), other);
  commit({});
  fs::copy(other + "/models", at("models"));
  const std::string aliases = "/models/" + names_in(at("models")).back();
  {
    const auto store = open_state_folder(path());
    static_cast<void>(store->load());
    store->commit(std::vector<Record>{registered("m", 1), aliased("m", 1)});
    store->commit(std::vector<Record>{ModelRemoved{"m"}});
  }
  static_cast<void>(use(true));
  EXPECT_EQ(content(at("models/1")), content(other + "/models/1"));
  EXPECT_EQ(content(path() + aliases + ".left-alone-1"), content(other + aliases));
}

TEST_F(StoreMovedIn, AStartWithoutTheDiskOfJobsOrModelsForgetsNothing) {
  commit({added("a"), registered("m", 1), aliased("m", 1)});
  const std::string all = describe(path());
  for (const std::string folder : {"jobs", "models", "shards"}) {
    fs::rename(at(folder), beside("disk"));
    fs::create_directory(at(folder));
    put(at(folder + "/NOT_MOUNTED"), "");
    EXPECT_THAT([&] { static_cast<void>(open_state_folder(path())->load()); },
                testing::ThrowsMessage<Error>(
                    HasSubstr("is missing all files in " + folder + "/ that its database lists")));
    fs::remove_all(at(folder));
    fs::rename(beside("disk"), at(folder));
    EXPECT_EQ(describe(path()), all);
  }
}

TEST_F(StoreMovedIn, WhatAMountPointStillHoldsIsNotTakenForItsDisk) {
  commit(
      {added("a"), large("b"), ended("b"), predicting("p"), registered("m", 1), aliased("m", 1)});
  copy_folder(path(), beside("old"));
  fs::remove(beside("old") + "/shards/" + large("b").blobs[0].ref.digest.hex());
  commit({finished("a", 1), registered("m", 2), aliased("m", 2)});
  const std::string all = describe(path());
  for (const std::string folder : {"jobs", "models", "shards"}) {
    fs::rename(at(folder), beside("disk"));
    fs::rename(beside("old") + "/" + folder, at(folder));
    fs::remove(at("lock"));  // As people do after a crash.
    EXPECT_THAT([&] { static_cast<void>(open_state_folder(path())->load()); },
                testing::ThrowsMessage<Error>(HasSubstr("has a different " + folder + "/ than")));
    fs::remove_all(at(folder));
    copy_folder(beside("disk"), at(folder));  // A new disk with all files is welcome.
    fs::remove_all(beside("disk"));
    EXPECT_EQ(describe(path()), all);
  }
}

TEST_F(StoreMovedIn, AStartGoesOnOnceItIsToldThatTheFilesAreGone) {
  commit({added("a"), added("b"), registered("m", 1)});
  for (const std::string folder : {"jobs", "models", "shards"}) {
    fs::remove_all(at(folder));
    fs::create_directory(at(folder));
    put(at(folder + "/gone"), "");
  }
  const StoredState state = open_state_folder(path())->load();
  EXPECT_THAT(state.jobs, IsEmpty());
  EXPECT_THAT(state.notes, testing::SizeIs(3));
  EXPECT_THAT(names_in(at("jobs")), IsEmpty());
}

TEST_F(StoreMovedIn, LaterStartsRememberThatTheDataOfAPausedJobAreGone) {
  commit({large("b"), moved("b", JobState::kPaused), added("a")});
  fs::remove(at("shards/" + large("b").blobs[0].ref.digest.hex()));
  put(at("shards/gone"), "");
  commit({});
  fs::rename(at("shards"), beside("disk"));
  EXPECT_TRUE(error_of([&] { static_cast<void>(open_state_folder(path())->load()); })) << "for a";
  fs::remove(at("shards"));
  fs::rename(beside("disk"), at("shards"));
  commit_and_tidy({JobRemoved{"a"}});
  EXPECT_THAT(open_state_folder(path())->load().jobs, testing::SizeIs(1));
}

TEST_F(StoreMovedIn, WhatIsMadeDeletedAndPutBackWithoutAStartOutlivesGc) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  store->commit(std::vector<Record>{added("a"), registered("m", 1), aliased("m", 1)});
  copy_folder(path(), beside("backup"));
  store->commit(std::vector<Record>{JobRemoved{"a"}, ModelRemoved{"m"}});
  while (store->tidy()) {
  }
  for (const std::string folder : {"/jobs", "/models", "/shards"}) {
    fs::copy(beside("backup") + folder, path() + folder, fs::copy_options::recursive);
  }
  EXPECT_THAT(collect(*store).files, IsEmpty());
  const std::string aliases = "/models/" + names_in(at("models")).back();
  store->commit(std::vector<Record>{registered("m", 1), aliased("m", 1)});
  EXPECT_EQ(content(path() + aliases + ".left-alone-1"), content(beside("backup") + aliases));
}

TEST_F(StoreMovedIn, AliasesOutliveStartsAtWhichTheirVersionsAreAway) {
  commit({registered("m", 1), aliased("m", 1), registered("n", 1), aliased("n", 1)});
  const std::vector<std::string> files = names_in(at("models"));
  fs::rename(at("models/1"), beside("away"));
  put(at("models/gone"), "");
  static_cast<void>(use(true));
  {
    const auto store = open_state_folder(path());
    static_cast<void>(store->load());
    store->commit(std::vector<Record>{ModelRemoved{"n"}, registered("n", 1), aliased("n", 1)});
  }  // The next start finds a deletion that has not been tidied.
  static_cast<void>(use(true));
  EXPECT_THAT(names_in(at("models")), testing::IsSupersetOf({files[2], files[3]}));
}

TEST_F(StoreMovedIn, TheChampionIsStillThatWhenItsFileIsBack) {
  commit({registered("m", 1), registered("m", 2), aliased("m", 2)});
  const std::string all = describe(path());
  fs::rename(at("models/2"), beside("away"));
  EXPECT_THAT(use(true), ElementsAre(HasSubstr("its file models/2 is missing")));
  fs::rename(beside("away"), at("models/2"));
  EXPECT_EQ(describe(path()), all);
}

TEST_F(StoreMovedIn, WhatWasAwayAtARebuildIsNotTakenForAnInterruptedCommit) {
  commit({registered("m", 1)});
  commit({});
  commit({registered("n", 1)});
  fs::rename(at("models/2"), beside("away"));
  put(at("gradmill.db"), "no database");
  for (int starts = 0; starts < 6; ++starts) {
    static_cast<void>(open_state_folder(path())->load());
    copy_folder(path(), beside("copy"));
    fs::copy(beside("away"), beside("copy") + "/models/2");
    static_cast<void>(open_state_folder(beside("copy"))->load());
    EXPECT_TRUE(fs::exists(beside("copy") + "/models/2")) << starts;
    fs::remove_all(beside("copy"));
  }
}

TEST_F(StoreMovedIn, ADiskServesOneCoordinator) {
  commit({added("a")});
  for (const std::string folder : {"jobs", "models", "shards"}) {
    const std::string other = beside("other-" + folder);
    const auto running = open_state_folder(other);
    static_cast<void>(running->load());
    fs::rename(at(folder), beside("own"));
    fs::rename(other + "/" + folder, at(folder));  // As if it were mounted at both.
    EXPECT_THAT([&] { static_cast<void>(open_state_folder(path())->load()); },
                testing::ThrowsMessage<Error>(HasSubstr("shares " + folder + "/ with another")));
    fs::rename(beside("own"), at(folder));
  }
}

TEST_F(StoreMovedIn, AJobThatWasAwayAtOneStartIsNotTakenForOneBeingDeleted) {
  commit({added("a"), finished("a", 1), added("b")});
  fs::rename(at("jobs/1-a"), beside("away"));
  static_cast<void>(open_state_folder(path())->load());
  fs::rename(beside("away"), at("jobs/1-a"));
  EXPECT_THAT(use(false), ElementsAre(HasSubstr("jobs/1-a was ignored")));
}

TEST_F(StoreMovedIn, TheDataOfAJobThatIsAwayOutliveSeveralStarts) {
  commit({large("a"), added("b")});
  const std::vector<std::string> shards = names_in(at("shards"));
  fs::rename(at("jobs/1-a"), beside("away"));
  static_cast<void>(use(false));
  EXPECT_EQ(names_in(at("shards")), shards);
}

TEST_F(StoreMovedIn, NothingIsWrittenWhereADiskHasBeenTakenAway) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  const std::vector<Record> records = {added("a"), registered("m", 1)};
  for (const std::string folder : {"jobs", "models", "shards"}) {
    fs::rename(at(folder), beside("disk"));
    fs::create_directory(at(folder));
    EXPECT_TRUE(error_of([&] { store->commit(records); })) << folder;
    EXPECT_TRUE(error_of([&] { store->put_ahead(large("b").blobs); })) << folder;
    fs::rename(beside("disk"), at(folder));
  }
  store->commit(records);
}

TEST_F(StoreMovedIn, NewDisksAreNoFilesOfOthers) {
  fs::create_directories(at("jobs/lost+found"));
  commit({added("a")});
}

TEST_F(StoreMovedIn, JobsAreReadOnceAndAFewAtATime) {
  commit({added("a"), added("b"), added("c")});
  const StatePaths paths(path());
  StrayJobs strays(paths);
  const StrayJobs::Clock::time_point past;
  EXPECT_EQ(strays.find({"2-b"}, past), std::nullopt);
  EXPECT_EQ(strays.find({"2-b"}, past), std::nullopt);
  EXPECT_THAT(strays.find({"2-b"}, past).value(), testing::SizeIs(2));
}

TEST_F(StoreMovedIn, ACopyOfAFolderHasAllItsJobsAlsoWithoutItsDatabase) {
  commit({added("a"), finished("a", 1), added("b"), registered("m", 1), aliased("m", 1)});
  const std::string all = describe(path());
  const std::string first = beside("first");
  fs::rename(path(), first);
  copy_folder(first, path());
  EXPECT_THAT(open_state_folder(path())->load().notes, IsEmpty());
  EXPECT_EQ(describe(path()), all);
  put(at("gradmill.db"), "no database");
  const StoredState state = open_state_folder(path())->load();
  EXPECT_THAT(state.notes, ElementsAre(HasSubstr("has been rebuilt from the other state files")));
  EXPECT_EQ(state.jobs.size(), 2U);
  EXPECT_EQ(state.models.size(), 1U);
}

}  // namespace
}  // namespace gradmill::coordinator
