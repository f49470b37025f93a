// Chunking and local I/O. tests/ha/files_test.py covers transfers with real coordinators.
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/durable_file.h"
#include "base/error.h"
#include "base/staging_directory.h"
#include "client/sdk/files/chunk_plan.h"
#include "client/sdk/files/local_file.h"

namespace gradmill::client {
namespace {

TEST(PlanChunks, SplitsLargeFilesAndPacksSmallOnesAroundThem) {
  const std::vector<std::uint64_t> sizes = {25, 130, 0, 25, 25, 20, 6};
  const ChunkPlan plan = plan_chunks(sizes, 100);
  const std::vector<std::vector<Segment>> expected = {
      {{0, 0, 0, 0, 25}, {3, 0, 0, 25, 25}, {4, 0, 0, 50, 25}, {5, 0, 0, 75, 20}},
      {{1, 0, 1, 0, 100}},
      {{1, 100, 2, 0, 30}},
      {{6, 0, 3, 0, 6}}};
  EXPECT_EQ(plan.by_chunk, expected);
  EXPECT_EQ(plan.by_file[1], (std::vector{expected[1][0], expected[2][0]}));
  EXPECT_TRUE(plan.by_file[2].empty());
}

TEST(LocalFiles, SourceDetectsAChange) {
  const StagingDirectory directory;
  const std::string path = directory.path() / "a";
  std::ofstream(path) << "abcd";
  const SourceFile source(path);
  std::string part(2, ' ');
  source.read(1, part);
  EXPECT_EQ(part, "bc");
  std::ofstream(path, std::ios::app) << "e";
  EXPECT_THAT([&] { source.read(1, part); },
              testing::ThrowsMessage<Error>(testing::HasSubstr("changed during the upload")));
}

TEST(LocalFiles, PartialFileReplacesItsTargetOnCommitAndKeepsItPrivate) {
  const StagingDirectory directory;
  const std::string path = directory.path() / "a";
  std::ofstream(path) << "old";
  std::filesystem::permissions(path, std::filesystem::perms::owner_all);
  PartialFile file(path);
  file.write(2, "cd");
  file.write(0, "ab");
  EXPECT_EQ(read_file(path, 10), "old");
  file.commit();
  EXPECT_EQ(read_file(path, 10), "abcd");
  EXPECT_EQ(std::filesystem::status(path).permissions(), std::filesystem::perms::owner_all);
}

}  // namespace
}  // namespace gradmill::client
