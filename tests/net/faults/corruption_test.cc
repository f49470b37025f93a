#include "net/faults/corruption.h"

#include <cmath>
#include <cstring>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "base/checksum.h"

namespace gradmill::faults {
namespace {

TaskResponse done(std::size_t bytes = 64) {
  TaskResponse response;
  response.task = {"j", 3, 1, 7};
  response.state = TaskState::kDone;
  response.result.output.ref.bytes = bytes;
  response.result.output.bytes = share_bytes(std::string(bytes, '\x11'));
  response.output_checksum = checksum(*response.result.output.bytes);
  return response;
}

bool checksum_fits(const TaskResponse& response) {
  return checksum(*response.result.output.bytes) == response.output_checksum;
}

TEST(Corruption, AFlippedBitShowsInTheChecksumAndLeavesTheWorkersBytesAlone) {
  const TaskResponse original = done();
  for (const double position : {0.0, 0.5, 0.999999}) {
    TaskResponse response = original;
    EXPECT_TRUE(corrupt(response, {CorruptionKind::kFlippedBit, position}));
    EXPECT_EQ(response.result.output.ref.bytes, 64U);
    EXPECT_FALSE(checksum_fits(response));
  }
  EXPECT_TRUE(checksum_fits(original));
}

TEST(Corruption, InjectsNanInBothPrecisions) {
  TaskResponse response = done();
  EXPECT_TRUE(corrupt(response, {CorruptionKind::kNotFinite, 0}));
  EXPECT_TRUE(checksum_fits(response));
  float single = 0;
  double twice = 0;
  const char* const end =
      response.result.output.bytes->data() + response.result.output.bytes->size();
  std::memcpy(&single, end - sizeof single, sizeof single);
  std::memcpy(&twice, end - sizeof twice, sizeof twice);
  EXPECT_TRUE(std::isnan(single));
  EXPECT_TRUE(std::isnan(twice));
}

TEST(Corruption, AWrongSizeAndAStaleRoundAreAnnounced) {
  TaskResponse response = done();
  EXPECT_TRUE(corrupt(response, {CorruptionKind::kWrongSize, 0}));
  EXPECT_EQ(response.result.output.ref.bytes, 63U);
  EXPECT_EQ(response.result.output.bytes->size(), 63U);
  EXPECT_TRUE(checksum_fits(response));
  response = done();
  EXPECT_TRUE(corrupt(response, {CorruptionKind::kStale, 0}));
  EXPECT_EQ(response.task.step, 2U);
}

TEST(Corruption, IsDeferredForOutputsThatAreNotInline) {
  TaskResponse response = done(kInlineBytesMax + 1);
  EXPECT_FALSE(corrupt(response, {CorruptionKind::kFlippedBit, 0}));
  EXPECT_FALSE(corrupt(response, {CorruptionKind::kNotFinite, 0}));
  EXPECT_TRUE(checksum_fits(response));
  EXPECT_TRUE(corrupt(response, {CorruptionKind::kWrongSize, 0}));
  EXPECT_EQ(response.result.output.ref.bytes, kInlineBytesMax);
}

TEST(Corruption, EveryPositionIsInBounds) {
  std::string text(3, '\0');
  flip_bit(text, 0);
  EXPECT_EQ(text, std::string("\x01\0\0", 3));
  flip_bit(text, 1);
  EXPECT_EQ(text, std::string("\x01\0\x80", 3));
  std::string nothing;
  flip_bit(nothing, 0.5);
  EXPECT_EQ(nothing, "");
}

}  // namespace
}  // namespace gradmill::faults
