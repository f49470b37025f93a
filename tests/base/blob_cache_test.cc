#include "base/blob_cache.h"

#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/cache_corruption.h"
#include "base/file_limit.h"
#include "base/random_id.h"

namespace gradmill {
namespace {

Blob ten_times(char letter) { return make_blob(std::string(10, letter)); }

/// Returns the letters whose blobs are cached, and marks them as used.
std::string cached_letters(BlobCache& cache, std::string letters) {
  std::erase_if(letters, [&](char letter) { return !cache.find(ten_times(letter).ref.digest); });
  return letters;
}

TEST(BlobCache, EvictsTheLeastRecentlyUsed) {
  BlobCache cache({.disk_bytes = 20, .memory_bytes = 0});
  cache.put(ten_times('a'));
  cache.put(ten_times('b'));
  EXPECT_EQ(cached_letters(cache, "a"), "a");
  cache.put(ten_times('c'));
  EXPECT_EQ(cached_letters(cache, "abc"), "ac");
  EXPECT_EQ(cache.disk_bytes(), 20U);
}

TEST(BlobCache, OnlyPinnedBlobsExceedTheCapacity) {
  BlobCache cache({.disk_bytes = 10, .memory_bytes = 0});
  std::vector<Blob> pinned = {cache.put(ten_times('a')), cache.put(ten_times('b'))};
  EXPECT_EQ(cached_letters(cache, "ab"), "ab");
  pinned.clear();
  cache.put(ten_times('c'));
  EXPECT_EQ(cached_letters(cache, "abc"), "c");
  EXPECT_EQ(cache.disk_bytes(), 10U);
}

TEST(BlobCache, SmallBlobsMoveFromMemoryToDisk) {
  BlobCache cache({.memory_bytes = 40});
  for (const char letter : std::string("abcde")) {
    EXPECT_EQ(cache.disk_bytes(), 0U);
    cache.put(ten_times(letter));
  }
  EXPECT_EQ(cache.memory_bytes(), 40U);
  EXPECT_EQ(cache.disk_bytes(), 10U);
  EXPECT_EQ(*cache.find(ten_times('a').ref.digest).value().bytes, "aaaaaaaaaa");
}

TEST(BlobCache, HeldBytesSpillToDiskAndAreFreedWithTheirHolder) {
  BlobCache cache({.memory_bytes = 40});
  std::vector<SharedBytes> held(6);
  for (SharedBytes& bytes : held) {
    bytes = cache.hold(ten_times('a').bytes);
  }
  EXPECT_EQ(cache.memory_bytes(), 40U);
  EXPECT_EQ(cache.disk_bytes(), 20U);
  held.clear();
  EXPECT_EQ(cache.memory_bytes() + cache.disk_bytes(), 0U);
}

TEST(BlobCache, AdoptsAFinishedBufferAndLeavesNoFileName) {
  const std::string directory = testing::TempDir() + "gradmill-cache-" + random_id(8);
  std::filesystem::create_directory(directory);
  Blob cached;
  {
    BlobCache cache({.directory = directory, .memory_bytes = 0});
    BlobBuffer buffer = cache.allocate(5);
    buffer.append("an interrupted attempt");
    buffer.clear();
    buffer.append("sh");
    buffer.append("ard");
    const SharedBytes bytes = buffer.finish();
    cached = cache.put({make_blob("shard").ref, bytes});
    EXPECT_EQ(cached.bytes, bytes);
    EXPECT_EQ(cache.disk_bytes(), 5U);
    EXPECT_EQ(std::filesystem::remove_all(directory), 1U);
  }
  EXPECT_EQ(*cached.bytes, "shard");
}

TEST(BlobCache, AFullDiskIsAnErrorThatSparesSmallBlobs) {
  BlobCache cache({.memory_bytes = 40});
  const Blob large = make_blob(std::string(100, 'x'));
  {
    const FileLimit limit(5);
    EXPECT_THAT([&] { cache.put(large); },
                testing::ThrowsMessage<CacheError>(testing::HasSubstr("--cache-dir")));
    for (const char letter : std::string("abcde")) {
      cache.put(ten_times(letter));
    }
  }
  EXPECT_EQ(cached_letters(cache, "abcde"), "bcde");
  EXPECT_EQ(cache.disk_bytes(), 0U);
  EXPECT_EQ(*cache.put(large).bytes, *large.bytes);
}

TEST(BlobCache, ErasesACorruptBlob) {
  BlobCache cache({.memory_bytes = 0});
  EXPECT_TRUE(cache.verify(cache.put(ten_times('a'))));
  const Blob damaged = cache.put(ten_times('b'));
  corrupt_cache_file(damaged.bytes);
  EXPECT_FALSE(cache.verify(damaged));
  EXPECT_EQ(cached_letters(cache, "ab"), "a");
}

TEST(BlobCache, IsThreadSafe) {
  BlobCache cache({.disk_bytes = 50, .memory_bytes = 40});
  std::vector<std::jthread> threads;
  for (const int step : {1, 3, 5, 7}) {
    threads.emplace_back([&cache, step] {
      for (int n = 0; n < 200; ++n) {
        const Blob given = ten_times(static_cast<char>('a' + n * step % 26));
        const Blob cached = cache.put(given);
        EXPECT_TRUE(cache.verify(cached) && *cached.bytes == *given.bytes);
      }
    });
  }
  threads.clear();
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    cache.erase(ten_times(letter).ref.digest);
  }
  EXPECT_EQ(cache.memory_bytes() + cache.disk_bytes(), 0U);
}

}  // namespace
}  // namespace gradmill
