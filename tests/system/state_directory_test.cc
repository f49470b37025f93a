// State directories that are locked, too new, corrupt, read-only or full.

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <iterator>
#include <optional>

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "mounts/small_file_system.h"
#include "support/paths.h"
#include "system/cluster.h"
#include "system/state_database.h"
#include "system/unprivileged.h"

namespace gradmill::system_test {
namespace {

namespace fs = std::filesystem;
using std::chrono::seconds;

std::string read(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

void replace(const std::string& path, const std::string& content) {
  std::ofstream(path, std::ios::binary | std::ios::trunc) << content;
}

void cut_in_half(const std::string& path) { fs::resize_file(path, fs::file_size(path) / 2); }

/// Refused with exit code 2 and one line that names --state-dir and the culprit.
void expect_refused(const Ended& start, const std::string& culprit) {
  EXPECT_EQ(start.code, 2) << start.err;
  EXPECT_NE(start.err.find(culprit), std::string::npos) << culprit << ": " << start.err;
  EXPECT_NE(start.err.find("--state-dir"), std::string::npos) << start.err;
  EXPECT_EQ(std::count(start.err.begin(), start.err.end(), '\n'), 1) << start.err;
}

Ended start_on(const std::string& directory) {
  return run("coordinator", {"0", "random", "--state-dir", directory}, seconds(10), "/");
}

TEST(CoordinatorState, IsForOneCoordinatorAtATime) {
  Cluster cluster;
  expect_refused(start_on(cluster.state_directory()),
                 "process " + std::to_string(cluster.coordinator().pid()));
  EXPECT_EQ(hash_of(cluster.train(short_job())).size(), 64U);
  cluster.restart_coordinator();
  EXPECT_EQ(cluster.ask({"job", "list"}).size(), 1U) << "its own lock is not in its way";
}

TEST(CoordinatorState, WithForeignFilesIsRefusedAndUnchanged) {
  const ScratchDirectory directory;
  const std::vector<std::string> files = {"models/letters.safetensors", "jobs/17-mine/a", "lock"};
  for (const std::string& file : files) {
    fs::create_directories(fs::path(directory.path(file)).parent_path());
    replace(directory.path(file), "precious " + file);
  }
  const Ended start =
      run("coordinator", {"0", "random", "--state-dir", "."}, seconds(10), directory.path());
  expect_refused(start, "contains files that gradmill did not write");
  for (const std::string& file : files) {
    EXPECT_EQ(read(directory.path(file)), "precious " + file);
  }
  EXPECT_EQ(std::distance(fs::directory_iterator(directory.path()), {}), 3);
}

/// Initialises a state directory by starting and stopping a coordinator.
void use(const std::string& directory) {
  Process coordinator(command("coordinator", {"0", "random", "--state-dir", directory}), "/");
  ASSERT_NE(announced_port(coordinator), 0) << coordinator.err();
  coordinator.signal(SIGTERM);
  ASSERT_EQ(coordinator.wait(seconds(10)), 0);
}

TEST(CoordinatorState, OfANewerVersionIsRefusedAndUnchanged) {
  const ScratchDirectory directory;
  const std::string state = directory.path("state");
  use(state);
  run_sql(state, "UPDATE gradmill SET schema_version = 99");
  const std::string database = read(state + "/gradmill.db");
  expect_refused(start_on(state), "has schema version 99");
  EXPECT_EQ(read(state + "/gradmill.db"), database);
}

TEST(CoordinatorState, IsRefusedIfReadOnly) {
  const Unprivileged user;
  const auto start = [&](const std::string& state) {
    return user.run("coordinator", {"0", "random", "--state-dir", state});
  };
  const ScratchDirectory directory;
  fs::permissions(directory.path(), fs::perms::all);
  const std::string own = directory.path("own");
  fs::create_directory(own);
  user.own(own);
  fs::permissions(own, fs::perms::owner_read | fs::perms::owner_exec);
  expect_refused(start(own), "is not writable");
  expect_refused(start("/usr/lib"), "belongs to user 0");
  expect_refused(start("/usr/lib/deeper"), "cannot be created");
  expect_refused(start_on("/proc/version"), "is not a directory");
}

/// The state of a stopped coordinator with one finished and one unfinished job.
class Damaged : public testing::Test {
 protected:
  void SetUp() override {
    whole_ = hash_of(cluster_.train(with(short_job(), {"--id", "whole"})));
    ASSERT_EQ(whole_.size(), 64U) << whole_;
    client_.emplace(command("client", with(cluster_.train_args(many_rounds()), {"--id", "half"})));
    ASSERT_TRUE(client_->wait_for_output("round 2/", seconds(60))) << client_->err();
    cluster_.coordinator().signal(SIGTERM);
    ASSERT_EQ(cluster_.coordinator().wait(seconds(10)), 0);
    run_sql(cluster_.state_directory(), "PRAGMA wal_checkpoint(TRUNCATE)");
  }

  void expect_refused_as_corrupt() {
    const std::string before = read(database_);
    expect_refused(start_on(cluster_.state_directory()), "restore a backup");
    EXPECT_TRUE(read(database_) == before);
  }

  Cluster cluster_;
  const std::string database_ = cluster_.state_directory() + "/gradmill.db";
  std::optional<Process> client_;
  std::string whole_;  // The hash of the finished job.
};

TEST_F(Damaged, CheckpointFailsOnlyItsJob) {
  run_sql(cluster_.state_directory(),
          "UPDATE blobs SET data = zeroblob(bytes) WHERE digest IN "
          "(SELECT CAST(content AS TEXT) FROM blob_refs WHERE name = 'entry/half')");
  cluster_.restart_coordinator();
  EXPECT_EQ(client_->wait(seconds(60)), 1);
  EXPECT_NE(client_->err().find("checkpoint is missing or corrupt"), std::string::npos)
      << client_->err();
  EXPECT_EQ(hash_of(cluster_.client({"job", "follow", "whole", "--format", "json"})), whole_);
}

TEST_F(Damaged, DatabaseWithFlippedBytesIsRefused) {
  std::string content = read(database_);
  for (std::size_t at = 0; at < content.size(); at += 97) {
    content[at] = static_cast<char>(content[at] ^ 0x55);
  }
  replace(database_, content);
  expect_refused_as_corrupt();
}

TEST_F(Damaged, DatabaseCutShortIsRefused) {
  cut_in_half(database_);
  expect_refused_as_corrupt();
}

TEST_F(Damaged, MissingDatabaseIsRefused) {
  for (const char* const suffix : {"", "-wal", "-shm"}) {
    fs::remove(database_ + suffix);
  }
  const Ended start = start_on(cluster_.state_directory());
  EXPECT_EQ(start.code, 2);
  EXPECT_NE(start.err.find("a database that is missing"), std::string::npos) << start.err;
}

/// The notice of a blocked job.
std::string message_of(const nlohmann::json& jobs, const std::string& id) {
  for (const auto& job : jobs) {
    if (job["job_id"] == id) {
      return job["message"];
    }
  }
  return "no such job";
}

class FullStateDirectory : public testing::Test {
 protected:
  void SetUp() override {
    if (!small_.mounted()) {
      GTEST_SKIP() << "cannot mount a tmpfs here";
    }
    Cluster::Options options;
    options.coordinator_options = {"--max-running-jobs", "1"};
    options.policy = "round-robin";
    options.load = {"1", "1"};
    cluster_.emplace(options);
    undisturbed_ = hash_of(Cluster().train(job_));
    cluster_->use_state_directory(directory_.path("small/state"));
    cluster_->restart_coordinator();
  }
  void start_job(const std::string& id) {
    client_.emplace(command("client", with(cluster_->train_args(job_), {"--id", id})));
    ASSERT_TRUE(client_->wait_for_output("round 2/", seconds(60))) << client_->err();
  }

  /// Each task is delayed, so that the job is still running when the test intervenes.
  const std::vector<std::string> job_ = {letters_directory(), "200", "1", "24", "0.0001"};
  const ScratchDirectory directory_;
  const mounts::SmallFileSystem small_{directory_.path("small"), "32m"};
  std::optional<Cluster> cluster_;
  std::optional<Process> client_;
  std::string undisturbed_;
};

TEST_F(FullStateDirectory, JobWaitsWithANoticeUntilThereIsSpace) {
  start_job("job");
  small_.fill();
  EXPECT_TRUE(client_->wait_for_output("is out of disk space", seconds(20))) << client_->err();
  EXPECT_EQ(client_->err().find(directory_.path()), std::string::npos) << "paths are for the log";
  EXPECT_TRUE(cluster_->coordinator().wait_for_output("store_failed", seconds(5)))
      << cluster_->coordinator().err();
  EXPECT_EQ(client_->wait(std::chrono::milliseconds(0)), -1) << client_->err();
  EXPECT_NE(message_of(cluster_->ask({"job", "list"}), "job").find("out of disk space"),
            std::string::npos);
  small_.free_up_space();
  EXPECT_EQ(finish(*client_), undisturbed_) << client_->err();
  EXPECT_TRUE(cluster_->coordinator().wait_for_output("store_recovered", seconds(5)));
}

TEST_F(FullStateDirectory, RefusesNewJobsAndLosesNothingInACrash) {
  start_job("job");
  small_.fill();
  ASSERT_TRUE(client_->wait_for_output("is out of disk space", seconds(20))) << client_->err();
  const Ended refused = cluster_->train(with(short_job(), {"--id", "new"}));
  EXPECT_EQ(refused.code, 1) << refused.err;
  EXPECT_NE(refused.err.find("is out of disk space"), std::string::npos) << refused.err;
  cluster_->kill_coordinator();
  small_.free_up_space();
  EXPECT_GE(run_sql(cluster_->state_directory(), "SELECT 1 FROM rounds"),
            last_round_shown(*client_));
  cluster_->restart_coordinator();
  EXPECT_EQ(finish(*client_), undisturbed_) << client_->err();
  EXPECT_EQ(cluster_->ask({"job", "list"}).size(), 1U);
}

TEST_F(FullStateDirectory, JobsCanBeCancelledAndDeletedAfterARestart) {
  ASSERT_EQ(hash_of(cluster_->train(with(short_job(), {"--id", "old"}))).size(), 64U);
  start_job("job");
  cluster_->kill_coordinator();
  small_.fill();
  cluster_->restart_coordinator();
  ASSERT_TRUE(client_->wait_for_output("is out of disk space", seconds(20))) << client_->err();
  const std::string address = "--coordinator=127.0.0.1:" + std::to_string(cluster_->port());
  for (const auto& [verb, id] : {std::pair("delete", "old"), {"cancel", "job"}}) {
    Process request(command("client", {"job", verb, id, address}));
    EXPECT_EQ(request.wait(seconds(20)), 0) << request.err();
  }
  EXPECT_EQ(client_->wait(seconds(20)), 3) << client_->err();
  cluster_->restart_coordinator();
  EXPECT_EQ(cluster_->ask({"job", "list"}).size(), 1U);
}

TEST(CoordinatorState, ThatIsDeletedUnderARunningCoordinatorIsNoticed) {
  Cluster cluster;
  Process client(command("client", with(cluster.train_args(many_rounds()), {"--id", "job"})));
  ASSERT_TRUE(client.wait_for_output("round 2/", seconds(60))) << client.err();
  ASSERT_TRUE(eventually([&] {
    std::error_code moved;  // The coordinator renames its files meanwhile.
    fs::remove_all(cluster.state_directory(), moved);
    return !fs::exists(cluster.state_directory());
  }));
  EXPECT_TRUE(
      client.wait_for_output("was removed or replaced: restart the coordinator", seconds(20)))
      << client.err();
  EXPECT_TRUE(cluster.coordinator().wait_for_output("store_failed", seconds(5)));
  EXPECT_NE(message_of(cluster.ask({"job", "list"}), "job").find("was removed"), std::string::npos);
  cluster.coordinator().signal(SIGTERM);
  EXPECT_EQ(cluster.coordinator().wait(seconds(10)), 0) << cluster.coordinator().err();
  EXPECT_FALSE(fs::exists(cluster.state_directory()));
}

/// Limits the size of the files that a process writes, like `ulimit -S -f`.
void limit_files(const Process& process, rlim_t bytes) {
  rlimit limit{};
  ASSERT_EQ(::prlimit(process.pid(), RLIMIT_FSIZE, nullptr, &limit), 0);
  limit.rlim_cur = std::min(bytes, limit.rlim_max);
  ASSERT_EQ(::prlimit(process.pid(), RLIMIT_FSIZE, &limit, nullptr), 0);
}

TEST(FileSizeLimit, IsHandledLikeAFullDisk) {
  Cluster cluster;
  Process job(command("client", cluster.train_args(many_rounds())));
  ASSERT_TRUE(job.wait_for_output("round 3/", seconds(60))) << job.err();
  limit_files(cluster.coordinator(), 4096);
  EXPECT_TRUE(
      cluster.coordinator().wait_for_output("store_failed: the state directory ", seconds(20)));
  const Ended refused = cluster.train(short_job());
  EXPECT_EQ(refused.code, 1) << refused.err;
  EXPECT_NE(refused.err.find("the state directory is out of disk space (File too large): raise the "
                             "file size limit (ulimit -f)"),
            std::string::npos)
      << refused.err;
  limit_files(cluster.coordinator(), RLIM_INFINITY);
  EXPECT_EQ(finish(job), kHashOfManyRounds) << job.err() << cluster.coordinator().err();
}

}  // namespace
}  // namespace gradmill::system_test
