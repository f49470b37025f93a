#include "pipeline/embed/embedding_cache.h"

#include <fstream>

#include <gmock/gmock.h>

#include "base/random_id.h"

namespace gradmill::pipeline {
namespace {

class EmbeddingCacheTest : public testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove_all(directory_); }

  /// Returns a cache with room for two embeddings.
  [[nodiscard]] EmbeddingCache cache(const std::string& runtime = "avx2") const {
    return {{directory_, 2 * (Digest::kBytes + 2 * sizeof(float))},
            {.backbone = BlobRef(), .backbone_info = {.embedding = 1}, .runtime = runtime}};
  }

  /// Also ages all files, because their timestamps are too coarse to order quick calls.
  void add(const std::string& item) const {
    cache().add({{sha256(item), {1, 2}}});
    for (const auto& entry : std::filesystem::recursive_directory_iterator(directory_)) {
      std::filesystem::last_write_time(entry, entry.last_write_time() - std::chrono::hours(1));
    }
  }

  [[nodiscard]] bool has(const std::string& item) const {
    return !cache().find({sha256(item)}).empty();
  }

  [[nodiscard]] std::filesystem::path segments() const {
    return *std::filesystem::directory_iterator(directory_);
  }

  const std::filesystem::path directory_ = testing::TempDir() + "gradmill-cache-" + random_id(12);
};

TEST_F(EmbeddingCacheTest, FindsOnlyIntactEmbeddingsOfItsRuntime) {
  add("a");
  EXPECT_EQ(cache().find({sha256("a"), sha256("b")}), (Embeddings{{sha256("a"), {1, 2}}}));
  EXPECT_TRUE(cache("neon").find({sha256("a")}).empty());
  std::fstream(std::filesystem::directory_iterator(segments())->path()).seekp(Digest::kBytes)
      << 'x';
  EXPECT_FALSE(has("a"));
}

TEST_F(EmbeddingCacheTest, EvictsTheLeastRecentlyUsedSegmentButNoForeignFile) {
  add("a");
  const std::array foreign = {segments() / "notes.txt", directory_ / "mine" / sha256("x").hex()};
  for (const std::filesystem::path& path : foreign) {
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << std::string(1000, 'x');
  }
  add("b");
  EXPECT_TRUE(has("a"));
  add("c");
  EXPECT_TRUE(has("a"));
  EXPECT_FALSE(has("b"));
  EXPECT_TRUE(has("c"));
  for (const std::filesystem::path& path : foreign) {
    EXPECT_TRUE(std::filesystem::exists(path)) << path;
  }
}

}  // namespace
}  // namespace gradmill::pipeline
