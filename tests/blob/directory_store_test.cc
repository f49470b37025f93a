#include "blob/directory_store.h"

#include <csignal>
#include <filesystem>
#include <fstream>

#include "base/file_limit.h"
#include "base/random_id.h"
#include "blob/fixture.h"
#include "mounts/small_file_system.h"

namespace gradmill::blob {

namespace fs = std::filesystem;

std::string make_test_location() {
  return fs::temp_directory_path() / ("gradmill-blobs-" + random_id(16));
}

void remove_test_location(const std::string& location) { fs::remove_all(location); }

namespace {

using BlobDirectory = BlobStoreTest;

void backdate_files(const fs::path& directory) {
  for (const fs::directory_entry& entry : fs::directory_iterator(directory)) {
    fs::last_write_time(entry, entry.last_write_time() - 2 * kAbandonedAfter);
  }
}

TEST_F(BlobDirectory, CreatesPrivateDirectoriesAndFiles) {
  store = open_blob_store(location + "/new/nested/");
  put("a/x", hello);
  EXPECT_EQ(fs::status(location + "/new/nested").permissions(), fs::perms::owner_all);
  EXPECT_EQ(fs::status(location + "/new/nested/a/x").permissions(),
            fs::perms::owner_read | fs::perms::owner_write);
}

TEST_F(BlobDirectory, RejectsUnusableLocations) {
  put("a/x", hello);
  for (const char* path : {"/a/x", "/a/x/below"}) {
    EXPECT_THAT([&] { return open_blob_store(location + path); },
                fails_with(ErrorCode::kInvalidInput, "Not a directory"));
  }
  for (const char* url : {"", "gs://bucket", "https://user:hunter2@host/bucket"}) {
    EXPECT_THAT([&] { return open_blob_store(url); },
                fails_with(ErrorCode::kInvalidInput, "a directory or s3://"));
  }
}

TEST_F(BlobDirectory, CrashLeavesNoObjectAndItsTemporaryFileExpires) {
  const auto crash_while_writing = [&] {
    const FileLimit limit(2);
    static_cast<void>(std::signal(SIGXFSZ, [](int) { std::_Exit(9); }));
    put("a/x", hello);
  };
  EXPECT_EXIT(crash_while_writing(), testing::ExitedWithCode(9), "");
  EXPECT_FALSE(store->has("a/x"));
  EXPECT_TRUE(store->list("a").empty());
  EXPECT_FALSE(fs::is_empty(location + "/a")) << "another machine might still be writing the file";

  backdate_files(location + "/a");
  EXPECT_TRUE(store->list("a").empty());
  EXPECT_TRUE(fs::is_empty(location + "/a"));
}

TEST_F(BlobDirectory, NeitherListsNorDeletesForeignFiles) {
  put("a/x", hello);
  for (const char* name : {"README", "notes.tmp", "notes.old.tmp", ".nfs0001"}) {
    std::ofstream(location + "/a/" + name) << "foreign";
  }
  backdate_files(location + "/a");
  EXPECT_EQ(store->list("a").size(), 1U);
  EXPECT_EQ(std::distance(fs::directory_iterator(location + "/a"), {}), 5);
}

TEST_F(BlobDirectory, FullDiskFailsCleanlyAndWritesResume) {
  const mounts::SmallFileSystem disk(location + "/disk", "1m");
  if (!disk.mounted()) {
    GTEST_SKIP() << "this user cannot mount a file system";
  }
  store = open_blob_store(location + "/disk");
  const Blob blob = random_blob(700'000);
  put("a/x", blob);
  EXPECT_THAT([&] { put("a/y", blob); }, fails_with(ErrorCode::kFailed, "out of disk space"));
  EXPECT_TRUE(holds("a/x", blob));

  store->remove("a/x");
  EXPECT_TRUE(fs::is_empty(location + "/disk/a"));
  put("a/y", blob);
  EXPECT_TRUE(holds("a/y", blob));
}

TEST_F(BlobDirectory, DoesNotRecreateARemovedRootOrRevealItsPathToPeers) {
  fs::remove(location);
  EXPECT_THAT([&] { put("a/x", hello); },
              testing::ThrowsMessage<Error>(testing::Not(testing::HasSubstr(location))));
  EXPECT_FALSE(fs::exists(location));
}

}  // namespace
}  // namespace gradmill::blob
