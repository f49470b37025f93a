// What others have in the state folder, or instead of it, stays as it is; what is ours is private.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <soci/soci.h>
#include <soci/sqlite3/soci-sqlite3.h>
#include <sys/stat.h>

#include "coordinator/store/job_files.h"
#include "coordinator/store/sqlite/database.h"
#include "coordinator/store/state_folder_store.h"
#include "coordinator/store/support.h"

namespace gradmill::coordinator {
namespace {

namespace fs = std::filesystem;
using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::IsSupersetOf;

mode_t mode_of(const std::string& path) {
  struct stat status {};
  EXPECT_EQ(::lstat(path.c_str(), &status), 0) << path;
  return status.st_mode & 07777U;
}

/// Everything below a folder with its mode, and what is in it or where it leads.
std::map<std::string, std::string> all_in(const std::string& folder) {
  std::map<std::string, std::string> all;
  for (const auto& entry : fs::recursive_directory_iterator(folder)) {
    const std::string path = entry.path();
    const std::string inside = entry.is_symlink()        ? fs::read_symlink(path).string()
                               : entry.is_regular_file() ? content(path)
                                                         : "";
    all[path.substr(folder.size() + 1)] = std::to_string(mode_of(path)) + " " + inside;
  }
  return all;
}

/// With its folders.
void put_below(const std::string& folder, const std::string& name) {
  const fs::path path = fs::path(folder) / name;
  fs::create_directories(path.parent_path());
  put(path, "precious " + name);
}

class StoreNeighbours : public StateFolder {
 protected:
  void expect_refused_and_left(const std::string& what) {
    const auto before = all_in(path());
    const auto error = error_of([&] { static_cast<void>(open_state_folder(path())); });
    ASSERT_TRUE(error) << what;
    EXPECT_EQ(error->code(), ErrorCode::kInvalidInput) << what;
    EXPECT_THAT(error->what(), HasSubstr(path())) << what;
    EXPECT_THAT(error->what(), HasSubstr(what)) << what;
    EXPECT_THAT(error->what(), HasSubstr("--state-dir")) << what;
    EXPECT_EQ(std::string(error->what()).find('\n'), std::string::npos) << what;
    EXPECT_EQ(all_in(path()), before) << what;
  }
};

TEST_F(StoreNeighbours, AFolderOfOthersIsRefusedAndLeftAsItIs) {
  for (const std::string name : {"README.md",
                                 "models/3",
                                 "models/letters.safetensors",
                                 "shards/part-0001",
                                 "jobs/17-mine/notes.txt",
                                 "jobs/17-mine/weights-3",
                                 "damaged/1-a/job",
                                 "lock",
                                 "reserve",
                                 "suspect",
                                 "identity",
                                 "identity.new",
                                 "notes.new",
                                 "gradmill.db",
                                 "gradmill.db-wal"}) {
    fs::remove_all(path());
    put_below(path(), name);
    expect_refused_and_left(name.substr(0, name.find('/')));
    // As a killed first start would leave it, but for that file.
    put(at("lock.txt"), "");
    fs::create_directory(at("empty"));
    expect_refused_and_left("");
  }
}

TEST_F(StoreNeighbours, ARemovalWaitsForNoReaderOfTheDatabase) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  store->commit(std::vector<Record>{added("a")});
  store->commit(std::vector<Record>{ended("a")});
  soci::session reader(soci::sqlite3, at("gradmill.db"));
  const soci::transaction reading(reader);
  int tables = 0;
  reader << "SELECT count(*) FROM sqlite_master", soci::into(tables);
  const auto began = std::chrono::steady_clock::now();
  store->commit(std::vector<Record>{JobRemoved{"a"}});
  EXPECT_LT(std::chrono::steady_clock::now() - began, std::chrono::seconds(4))
      << "a lock is given up after 5";
}

TEST_F(StoreNeighbours, ADatabaseOfOthersIsNotOpened) {
  fs::create_directory(path());
  {
    soci::session session(soci::sqlite3, at("gradmill.db"));
    session << "CREATE TABLE meta (name TEXT, value TEXT)";
    session << "INSERT INTO meta VALUES ('precious', 'row')";
  }
  expect_refused_and_left("gradmill.db");
}

TEST_F(StoreNeighbours, APartOfAStateFolderIsNone) {
  commit({added("a"), registered("m", 1)});
  const auto before = all_in(path());
  for (const std::string part : {"jobs", "jobs/1-a", "models", "shards"}) {
    EXPECT_TRUE(error_of([&] { static_cast<void>(open_state_folder(at(part))); })) << part;
  }
  EXPECT_EQ(all_in(path()), before);
}

TEST_F(StoreNeighbours, JobsWithoutIdentityAndDatabaseAreNoStateFolder) {
  commit({added("a"), registered("m", 1)});
  fs::remove(at("identity"));
  fs::remove(at("gradmill.db"));
  expect_refused_and_left("jobs");
}

TEST_F(StoreNeighbours, ALinkToTheFolderIsFollowed) {
  const std::string target = beside("target");
  fs::create_directory(target);
  fs::create_directory_symlink(target, path());
  put(at("README.md"), "precious");
  expect_refused_and_left("README.md");
  fs::remove(at("README.md"));
  fs::permissions(target, fs::perms(0755));
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  EXPECT_EQ(mode_of(target), 0700U);
  put(at("members.gradmill.new"), "GM");
  EXPECT_THAT(collect(*store).files, testing::ElementsAre("members.gradmill.new"));
}

TEST_F(StoreNeighbours, TheFirstStartOfAnEarlierProgramMayHaveDied) {
  for (const bool is_open : {false, true}) {
    fs::remove_all(path());
    fs::create_directories(at("jobs"));
    {
      const auto database = std::make_unique<Database>(at("gradmill.db"));
      copy_folder(path(), beside("killed"));
    }
    if (is_open) {
      copy_folder(beside("killed"), path());
    }
    EXPECT_THAT(open_state_folder(path())->load().notes, IsEmpty()) << is_open;
    fs::remove_all(path());
    fs::create_directory(path());
    put(at("gradmill.db"), "");
    EXPECT_THAT(open_state_folder(path())->load().notes, IsEmpty());
  }
}

TEST_F(StoreNeighbours, TheFirstStartMayDieAtAnyStep) {
  bool failed = true;
  unsigned step = 1;
  for (; failed; ++step) {
    fs::remove_all(path());
    fs::create_directories(at("lost+found"));
    FaultyFileSystem files;
    files.fail(FaultyFileSystem::Fault::kCrash, step);
    try {
      static_cast<void>(open_state_folder(path(), "", files)->load());
    } catch (const Crash&) {
      EXPECT_TRUE(files.failed());
    }
    failed = files.failed();
    const auto store = open_state_folder(path());
    EXPECT_THAT(store->load().notes, IsEmpty()) << "step " << step;
    store->commit(std::vector<Record>{added("a")});
    EXPECT_THAT(store->list_garbage({}).files, IsEmpty()) << "step " << step;
  }
  EXPECT_GT(step, 10U);
}

/// What is found in `now` of all that is in `before`.
std::map<std::string, std::string> left_of(const std::map<std::string, std::string>& before,
                                           std::map<std::string, std::string> now) {
  std::erase_if(now, [&](const auto& one) { return !before.contains(one.first); });
  return now;
}

TEST_F(StoreNeighbours, FilesOfOthersOutliveJobsGarbageDamageAndRecovery) {
  commit({added("a"), finished("a", 1), registered("m", 1), added("old"), ended("old")});
  fs::create_directory(at("damaged"));
  const auto ours = all_in(path());
  for (const std::string name : {"README.md",
                                 "notes.new",
                                 "identity.new",
                                 "identity.bak",
                                 "suspect",
                                 "gradmill.db.bak",
                                 "gradmill.db.damaged-mine",
                                 "gradmill.db.damaged-7",
                                 "gradmill.db.damaged-7-wal",
                                 "src/main.cc",
                                 "models/best.onnx",
                                 "models/7.new",
                                 "models/aliases-mine",
                                 "shards/part-0001",
                                 "shards/part-0001.new",
                                 "jobs/notes/a.txt",
                                 "jobs/17-mine/notes.txt",
                                 "jobs/17-mine/weights-3",
                                 "jobs/017-mine/job",
                                 "damaged/model-2"}) {
    put_below(path(), name);
  }
  for (const std::string suffix : {"", ".new", ".ahead.new", ".new-1"}) {
    put_below(path(), "shards/" + std::string(64, 'a') + suffix);
  }
  put(at("members.new"), "");
  fs::create_directory(at("jobs/2024-holidays"));
  fs::create_directory(at("jobs/17-mine/empty"));
  put_below(job_folder("old"), "notes.txt");
  put_below(job_folder("a"), "weights-1.bak");
  copy_folder(job_folder("a"), job_folder("a") + ".bak");
  // Where the next jobs and models would go.
  for (int number = 4; number < 9; ++number) {
    put_below(path(), "models/" + std::to_string(number));
    put_below(path(), "jobs/" + std::to_string(number) + "-new/notes.txt");
    put_below(path(), "jobs/" + std::to_string(number) + "-new/job");
  }
  auto precious = all_in(path());
  std::erase_if(precious, [&](const auto& one) { return ours.contains(one.first); });

  for (int start = 0; start < 4; ++start) {
    const auto store = open_state_folder(path());
    const StoredState state = store->load();
    EXPECT_EQ(state.jobs.size(), start == 0 ? 2U : 1U);
    store->commit(std::vector<Record>{added("new"), finished("new", 1), registered("n", 1)});
    store->commit(std::vector<Record>{JobRemoved{"old"}, JobRemoved{"new"}, ModelRemoved{"n"}});
    collect(*store);
    EXPECT_EQ(left_of(precious, all_in(path())), precious) << "start " << start;
    if (start == 1) {
      put(at("gradmill.db"), "no database");
      put(at("identity"), "damaged");
    }
  }
}

TEST_F(StoreNeighbours, OurOwnFilesAreReplaced) {
  commit({added("a"), registered("m", 1), aliased("m", 1)});
  for (std::uint16_t time = 1; time < 4; ++time) {
    commit({NodeAdded{{"node", time}, NodeSource::kJoined},
            moved("a", JobState::kPaused),
            aliased("m", 1)});
  }
  for (const auto& [name, inside] : all_in(path())) {
    EXPECT_THAT(name, testing::Not(HasSubstr("damaged")));
  }
}

TEST_F(StoreNeighbours, WhatIsInThePlaceOfOurFilesIsKeptBeside) {
  commit({added("a")});
  put(at("identity"), "a key");
  put(job_folder("a") + "/state", "of the union");
  put(at("lock"), "and key\n");
  put(at("reserve"), "a table");
  const auto store = open_state_folder(path());
  EXPECT_THAT(store->load().notes, Contains(HasSubstr("the file 'reserve' was")));
  store->commit(std::vector<Record>{ended("a")});
  EXPECT_EQ(content(at("identity.damaged-1")), "a key");
  EXPECT_EQ(content(job_folder("a") + "/state.damaged-1"), "of the union");
  EXPECT_EQ(content(at("lock")), "and key\n");
  EXPECT_EQ(content(at("reserve")), "a table");
}

TEST_F(StoreNeighbours, FilesThatSqliteWouldTakeForItsOwnAreMovedAside) {
  commit({added("a")});
  for (const std::string name : {"gradmill.db-journal", "gradmill.db-wal", "gradmill.db-shm"}) {
    put(at(name), "dear diary");
    EXPECT_THAT(open_state_folder(path())->load().notes, Contains(HasSubstr(name)));
    EXPECT_EQ(content(at(name + ".left-alone-1")), "dear diary");
    const std::string film = std::string(3, '\0') + " ftypisom";
    put(at(name), film);
    static_cast<void>(open_state_folder(path())->load());
    EXPECT_EQ(content(at(name + ".left-alone-2")), film);
    for (const std::string& torn : {std::string(), std::string(512, '\0')}) {
      put(at(name), torn);
      EXPECT_THAT(open_state_folder(path())->load().notes, IsEmpty()) << name;
    }
  }
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  store->commit(std::vector<Record>{added("b")});
  copy_folder(path(), beside("crashed"));
  EXPECT_THAT(open_state_folder(beside("crashed"))->load().notes, IsEmpty());
}

TEST_F(StoreNeighbours, NoLinkOutOfTheFolderIsFollowed) {
  commit({added("a"), finished("a", 1), registered("m", 1)});
  const std::string sound = beside("sound");
  copy_folder(path(), sound);
  for (const std::string name : {"jobs",
                                 "shards",
                                 "models",
                                 "damaged",
                                 "identity",
                                 "gradmill.db",
                                 "lock",
                                 "reserve",
                                 "suspect",
                                 "gradmill.db-wal"}) {
    copy_folder(sound, path());
    const std::string outside = beside("outside");
    fs::remove_all(outside);
    fs::create_directory(outside);
    put(outside + "/precious", "file");
    if (fs::exists(at(name))) {
      fs::rename(at(name), outside + "/" + name);
    }
    fs::create_symlink(outside + "/" + name, at(name));
    const auto before = all_in(outside);
    expect_refused_and_left(name);
    EXPECT_EQ(all_in(outside), before) << name;
  }
}

TEST_F(StoreNeighbours, NoLinkToASingleFileIsFollowed) {
  commit({added("a"), registered("m", 1), registered("m", 2), aliased("m", 1)});
  commit({finished("a", 1)});
  const std::string outside = beside("outside");
  fs::create_directory(outside);
  const std::string shard = "shards/" + blobs()[0].ref.digest.hex();
  for (const std::string& name :
       {shard, std::string("jobs/1-a/weights-1"), std::string("models/2")}) {
    const std::string target = outside + "/" + fs::path(name).filename().string();
    fs::rename(at(name), target);
    fs::create_symlink(target, at(name));
  }
  fs::create_directory_symlink(outside, at("jobs/9-b"));
  const auto before = all_in(outside);
  {
    const auto store = open_state_folder(path());
    const StoredState state = store->load();
    ASSERT_EQ(state.jobs.size(), 1U);
    EXPECT_EQ(state.jobs[0].checkpoint.round, 0U);
    EXPECT_EQ(store->blob(blobs()[0].ref), std::nullopt);
    EXPECT_EQ(store->model(state.models.at(0)), std::nullopt);
    store->commit(std::vector<Record>{finished("a", 1), added("b"), ModelRemoved{"m"}});
    store->commit(std::vector<Record>{JobRemoved{"a"}, JobRemoved{"b"}});
    collect(*store);
  }
  static_cast<void>(open_state_folder(path())->load());
  EXPECT_EQ(all_in(outside), before);
}

/// What is open to others.
std::vector<std::string> open_in(const std::string& folder) {
  std::vector<std::string> open;
  for (const auto& entry : fs::recursive_directory_iterator(folder)) {
    if ((mode_of(entry.path()) & 077U) != 0) {
      open.push_back(entry.path());
    }
  }
  return open;
}

TEST_F(StoreNeighbours, TheFolderIsForItsOwnerAloneWhateverTheUmask) {
  const mode_t umask = ::umask(0);
  fs::create_directory(path());
  EXPECT_EQ(mode_of(path()), 0777U);
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  store->commit(std::vector<Record>{added("a"), finished("a", 1), registered("m", 1)});
  EXPECT_EQ(store->rounds("a", 0, 10).size(), 1U);
  ::umask(umask);
  EXPECT_EQ(mode_of(path()), 0700U);
  EXPECT_THAT(names_in(path()),
              IsSupersetOf({"gradmill.db", "gradmill.db-shm", "gradmill.db-wal"}));
  EXPECT_THAT(open_in(path()), IsEmpty());
}

TEST_F(StoreNeighbours, AnOlderFolderBecomesPrivateButForFilesOfOthers) {
  commit({added("a"), finished("a", 1), registered("m", 1)});
  std::string damaged = content(at("gradmill.db"));
  damaged.resize(damaged.size() / 2);
  put(at("gradmill.db"), damaged);
  static_cast<void>(open_state_folder(path())->load());
  ASSERT_TRUE(fs::exists(at("gradmill.db.damaged-1")));
  put(at("README.md"), "mine");
  put(at("models/best.onnx"), "mine");
  for (const auto& entry : fs::recursive_directory_iterator(folder_)) {
    fs::permissions(entry.path(), fs::perms(entry.is_directory() ? 0755 : 0644));
  }
  static_cast<void>(open_state_folder(path())->load());
  EXPECT_EQ(mode_of(path()), 0700U);
  EXPECT_THAT(open_in(path()),
              testing::UnorderedElementsAre(at("README.md"), at("models/best.onnx")));
}

}  // namespace
}  // namespace gradmill::coordinator
