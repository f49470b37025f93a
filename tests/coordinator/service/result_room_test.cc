#include "coordinator/service/result_room.h"

#include <chrono>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>
#include <sys/resource.h>

#include "coordinator/service/service_fixture.h"

namespace gradmill::coordinator {
namespace {

TaskResult result(char byte) {
  TaskResult result;
  result.delta = {{{}, 4}, std::make_shared<const std::string>(4, byte)};
  return result;
}

std::string read(const StoredBytes& stored) {
  std::string bytes(4, ' ');
  stored.read(0, bytes);
  return bytes;
}

/// Returns paths to this process's unlinked temporary files.
std::vector<std::filesystem::path> spill_files() {
  std::vector<std::filesystem::path> files;
  for (const auto& descriptor : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code closed;
    if (std::stoi(descriptor.path().filename()) > STDERR_FILENO &&
        std::filesystem::read_symlink(descriptor, closed).filename().string().starts_with('#')) {
      files.push_back(descriptor);
    }
  }
  return files;
}

TEST(ResultRoom, SetsAsideWhatIsBeyondItsBound) {
  ResultRoom room(10);
  std::vector<TaskResult> results;
  for (const char byte : {'a', 'b', 'c'}) {
    results.push_back(result(byte));
    room.keep(results.back());
  }
  EXPECT_EQ(*results[1].delta.bytes, "bbbb");
  EXPECT_EQ(results[1].stored, nullptr);
  EXPECT_EQ(results[2].delta.bytes, nullptr);
  EXPECT_EQ(results[2].delta.ref, make_blob("cccc").ref) << "by which it is told from others";
  EXPECT_EQ(read(*results[2].stored), "cccc");
  EXPECT_EQ(spill_files().size(), 1U);
  results.clear();
  EXPECT_EQ(spill_files().size(), 0U);
  results.push_back(result('d'));
  room.keep(results.back());
  EXPECT_EQ(*results[0].delta.bytes, "dddd") << "there is room again";
}

TEST(ResultRoom, KeepsInMemoryWhatTheDiskHasNoRoomFor) {
  ResultRoom room(0);
  TaskResult kept = result('a');
  rlimit original{};
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &original), 0);
  const rlimit none{0, original.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &none), 0);
  room.keep(kept);
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &original), 0);
  EXPECT_EQ(*kept.delta.bytes, "aaaa");
  EXPECT_EQ(kept.stored, nullptr);
}

class ResultsOfRounds : public ServiceTest {};

TEST_F(ResultsOfRounds, ThatWaitOutsideOfMemoryGiveTheSameBits) {
  start("load-balancing", {{0, Fault::kNone}, {0.3, Fault::kNone}});
  submit("undisturbed", specification_);
  const BlobRef expected = result_of(finish("undisturbed"));
  options_.blob_bytes_max = 0;
  for (const BlobRef& blob : specification_.blobs()) {
    options_.blob_bytes_max += blob.bytes;
  }
  start_coordinator("load-balancing", {{"node", 1}, {"node", 2}});
  submit("other", specification_);
  EXPECT_EQ(result_of(finish("other")), expected);
}

TEST_F(ResultsOfRounds, ThatTheDiskHasChangedFailTheJob) {
  options_.blob_bytes_max = 0;
  for (const BlobRef& blob : specification_.blobs()) {
    options_.blob_bytes_max += blob.bytes;
  }
  specification_.training().rounds = 1'000'000;
  start("random", {{1, Fault::kNone}});  // Delays each task.
  submit("damaged", specification_);
  const std::jthread vandal([](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      for (const std::filesystem::path& file : spill_files()) {
        std::fstream(file, std::ios::in | std::ios::out) << "damage";
      }
    }
  });
  const wire::JobStatus status = finish("damaged");
  EXPECT_EQ(status.state, wire::JobState::FAILED);
  EXPECT_NE(status.message.find("a temporary file is corrupt"), std::string::npos)
      << status.message;
}

}  // namespace
}  // namespace gradmill::coordinator
