// The local disk: permissions, space and removal.
#include <filesystem>

#include "base/file_limit.h"
#include "coordinator/store/fixture.h"
#include "mounts/small_file_system.h"

namespace gradmill::coordinator::storage {
namespace {

TEST(StoreDisk, WhenFullLosesNothingAndRecovers) {
  Sandbox sandbox;
  const mounts::SmallFileSystem disk(sandbox.path("disk"), "32m");
  if (!disk.mounted()) {
    GTEST_SKIP() << "mounting is not permitted";
  }
  sandbox.location.state_directory = sandbox.path("disk/state");
  {
    const Leader leader(sandbox);
    leader.commit({added("a"), finished_large("a", 1)});
    disk.fill();
    leader.jobs->collect_garbage();  // Like any transaction, it releases the ballast.
    for (const JobCommitted& round : {finished("a", 2), finished_large("a", 2)}) {
      EXPECT_THAT(failure(ErrorCode::kFailed, [&] { leader.commit({round}); }),
                  AllOf(HasSubstr("is out of disk space"), Not(HasSubstr(sandbox.path("")))));
    }
    EXPECT_TRUE(leader.has(large_blob(1)));
    EXPECT_THAT(leader.jobs->rounds("a", 0, 9, true), SizeIs(1));
    leader.commit({finished("a", 2), JobLogged{"a", {.sequence = 1, .event = kLateCancellation}}});
    disk.free_up_space();
    leader.commit({finished("a", 2)});
  }
  EXPECT_THAT(Leader(sandbox).state.jobs.at(0).rounds, SizeIs(2));
}

TEST(StoreDisk, ACacheLeavesTheReserveAndShrinksWhenIdle) {
  const Sandbox sandbox;
  const mounts::SmallFileSystem disk(sandbox.path("disk"), "8m");
  if (!disk.mounted()) {
    GTEST_SKIP() << "mounting is not permitted";
  }
  BlobCache cache({.directory = sandbox.path("disk"), .memory_bytes = 0});
  EXPECT_THROW(cache.put(make_blob(std::string(7U << 20U, 'x'))), CacheError);
  cache.put(large_blob(1));
  cache.trim();
  EXPECT_GT(cache.disk_bytes(), 0U);
  disk.fill();
  cache.trim();
  EXPECT_EQ(cache.disk_bytes(), 0U);
}

TEST(StoreDisk, AnUploadThatCannotBeRecordedIsDeleted) {
  const Sandbox sandbox;
  const Leader leader(sandbox);
  leader.commit({added_with("a", make_blob(std::string(250'000, 'x')))});
  const FileLimit limit(300'000);  // The object fits, but the write-ahead log is already larger.
  EXPECT_THAT(failure(ErrorCode::kFailed, [&] { leader.commit({finished_large("a", 1)}); }),
              HasSubstr("ulimit -f"));
  EXPECT_THAT(sandbox.object_keys(), IsEmpty());
}

TEST(StoreDisk, GarbageCollectionShrinksTheDatabase) {
  const Sandbox sandbox;
  const Leader leader(sandbox);
  for (char byte = 0; byte < 40; ++byte) {
    std::ignore = leader.jobs->put_blobs(std::array{make_blob(std::string(200'000, byte))});
  }
  EXPECT_GT(std::filesystem::file_size(sandbox.path("state/gradmill.db")), 3'000'000U);
  leader.jobs->collect_garbage();
  EXPECT_LT(std::filesystem::file_size(sandbox.path("state/gradmill.db")), 1'000'000U);
}

TEST(StoreDisk, FilesArePrivate) {
  const Sandbox sandbox;
  std::filesystem::create_directory(sandbox.path("state"));
  const Leader leader(sandbox);
  leader.commit(sample_history());
  for (const auto& entry : std::filesystem::recursive_directory_iterator(sandbox.path(""))) {
    EXPECT_EQ(static_cast<int>(entry.status().permissions()) & 077, 0) << entry.path();
  }
}

TEST(StoreDisk, NothingIsAcknowledgedAfterTheDirectoryIsRemoved) {
  const Sandbox sandbox;
  const Leader leader(sandbox);
  std::filesystem::remove_all(sandbox.path("state"));
  EXPECT_THAT(failure(ErrorCode::kFailed, [&] { leader.commit({added("a")}); }),
              HasSubstr("was removed or replaced"));
}

}  // namespace

}  // namespace gradmill::coordinator::storage
