#include "coordinator/service/blob_repository.h"

#include <future>
#include <vector>

#include <gtest/gtest.h>

#include "base/cache_corruption.h"
#include "coordinator/service/memory_store.h"

namespace gradmill::coordinator {
namespace {

TEST(BlobRepository, ConcurrentReadersShareOneRead) {
  MemoryStore store;
  const Blob shard = make_blob("shard");
  BlobRepository(store).put(shard);
  BlobRepository blobs(store);
  store.held_blobs = true;
  std::vector<std::future<Blob>> readers(8);
  for (std::future<Blob>& reader : readers) {
    reader = std::async(std::launch::async, [&] { return blobs.get(shard.ref); });
  }
  store.release_blobs();
  for (std::future<Blob>& reader : readers) {
    EXPECT_EQ(*reader.get().bytes, "shard");
  }
  EXPECT_EQ(store.blob_reads, 1);
  EXPECT_FALSE(blobs.find({shard.ref.digest, 4}));
}

TEST(BlobRepository, ReadsACorruptCachedBlobAgain) {
  MemoryStore store;
  BlobRepository blobs(store, {.memory_bytes = 0});
  const Blob shard = make_blob("shard");
  blobs.put(shard);
  corrupt_cache_file(blobs.cache().find(shard.ref.digest).value().bytes);
  EXPECT_EQ(*blobs.get(shard.ref).bytes, "shard");
}

}  // namespace
}  // namespace gradmill::coordinator
