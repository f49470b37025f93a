#include "coordinator/service/result_room.h"

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include <gtest/gtest.h>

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

TEST(ResultRoom, SetsAsideWhatIsBeyondItsBound) {
  MemoryStore store;
  ResultRoom room(10, store);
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
  EXPECT_EQ(store.aside(), 4U);
  results.clear();
  EXPECT_EQ(store.aside(), 0U);
  results.push_back(result('d'));
  room.keep(results.back());
  EXPECT_EQ(*results[0].delta.bytes, "dddd") << "there is room again";
}

TEST(ResultRoom, KeepsInMemoryWhatTheDiskHasNoRoomFor) {
  MemoryStore store;
  store.full = true;
  ResultRoom room(0, store);
  TaskResult kept = result('a');
  room.keep(kept);
  EXPECT_EQ(*kept.delta.bytes, "aaaa");
  EXPECT_EQ(kept.stored, nullptr);
}

class ResultsOfRounds : public ServiceTest {};

TEST_F(ResultsOfRounds, ThatWaitOutsideOfMemoryGiveTheSameBits) {
  start("load-balancing", {{0, Fault::kNone}, {0.3, Fault::kNone}});
  submit("undisturbed", specification_);
  const BlobRef expected = result_of(finish("undisturbed"));
  EXPECT_EQ(store_->ever_aside(), 0U);
  options_.blob_bytes_max = 0;
  for (const BlobRef& blob : specification_.blobs()) {
    options_.blob_bytes_max += blob.bytes;
  }
  start_coordinator("load-balancing", {{"node", 1}, {"node", 2}});
  submit("other", specification_);
  EXPECT_EQ(result_of(finish("other")), expected);
  EXPECT_GT(store_->ever_aside(), 0U);
}

TEST_F(ResultsOfRounds, ThatTheDiskHasChangedFailTheJob) {
  options_.blob_bytes_max = 0;
  for (const BlobRef& blob : specification_.blobs()) {
    options_.blob_bytes_max += blob.bytes;
  }
  store_->loses_aside = true;
  start("load-balancing", {{0, Fault::kNone}});
  submit("damaged", specification_);
  const wire::JobStatus status = finish("damaged");
  EXPECT_EQ(status.state, wire::JobState::FAILED);
  EXPECT_EQ(status.message, "round 1 could not be completed: the disk has changed it");
}

}  // namespace
}  // namespace gradmill::coordinator
