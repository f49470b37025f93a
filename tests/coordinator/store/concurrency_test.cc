// Garbage collection racing with uploads, commits and backups.
#include <future>
#include <thread>

#include "coordinator/store/backup.h"
#include "coordinator/store/fixture.h"

namespace gradmill::coordinator::storage {
namespace {

/// Repeats `action` on another thread until the result is destroyed.
std::jthread repeat(std::function<void()> action) {
  return std::jthread([action = std::move(action)](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      ASSERT_NO_THROW(action());
    }
  });
}

TEST_P(StoreContract, GarbageCollectionRacesWithUploads) {
  const std::array shards = {large_blob(1), make_blob("small")};
  {
    const std::jthread collector = repeat([&] { jobs().collect_garbage(); });
    for (std::size_t i = 0; i < 30; ++i) {
      const Blob& shard = shards.at(i % 2);
      auto upload = std::async(std::launch::async, [&] {
        const BlobPin pin = jobs().put_blobs(shards);
        return leader_->has(shards[0]) && leader_->has(shards[1]);
      });
      commit({added_with("a", shard)});
      EXPECT_TRUE(upload.get());
      EXPECT_TRUE(leader_->has(shard));
      commit({JobRemoved{"a"}});
    }
  }
  jobs().collect_garbage();
  EXPECT_EQ(jobs().bytes(), 0U);
  EXPECT_THAT(sandbox_.object_keys(), IsEmpty());
}

TEST_P(StoreContract, BackupsAreConsistentWhileCheckpointsAreReplaced) {
  commit({added("a"), finished_large("a", 1)});
  const std::array names = {"first", "second", "third"};
  {
    std::uint32_t round = 1;
    const std::jthread collector = repeat([&] { jobs().collect_garbage(); });
    const std::jthread trainer = repeat([&] { commit({finished_large("a", ++round)}); });
    for (const char* const name : names) {
      write_backup(sandbox_.location, sandbox_.path(name));
    }
  }
  for (const char* const name : names) {
    const Sandbox target;
    restore_backup(sandbox_.path(name), target.location);
    const StoredJob job = Leader(target).state.jobs.at(0);
    EXPECT_EQ(job.state, JobState::kPending);
    EXPECT_EQ(job.durable.entries.at(0).blobs.at(0).ref, large_blob(job.durable.summary.round).ref);
  }
}

}  // namespace

}  // namespace gradmill::coordinator::storage
