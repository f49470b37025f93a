#include "net/faults/corruption.h"

#include <cmath>
#include <cstring>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "base/error.h"
#include "job/result_seal.h"
#include "wire/prediction_convert.h"

namespace gradmill::faults {
namespace {

constexpr double kInPayload = 0.1;
constexpr double kEndOfOutput = 0.999999;

TaskResponse corrupted(CorruptionKind kind, double position) {
  TaskResponse response = {.task = {"j", 3, 1, 7}, .state = TaskState::kDone};
  response.result.output = make_blob(std::string(64, '\x11'));
  hash_payload(response.result.payloads.emplace_back(pack_payload({"the first slice", "second"})));
  response.seal = job::seal_of(response);
  const TaskResponse original = response;
  corrupt(response, {kind, position});
  EXPECT_EQ(job::seal_of(original), original.seal) << "the worker's bytes have changed";
  return response;
}

bool matches_its_digest(const Blob& blob) {
  return blob.ref == BlobRef{sha256(*blob.bytes), blob.bytes->size()};
}

TEST(Corruption, AFlippedBitShowsOnlyInTheBytes) {
  const TaskResult first = corrupted(CorruptionKind::kFlippedBit, kInPayload).result;
  EXPECT_FALSE(matches_its_digest(first.payloads.at(0).blob));
  EXPECT_TRUE(matches_its_digest(first.output));
  const TaskResult second = corrupted(CorruptionKind::kFlippedBit, kEndOfOutput).result;
  EXPECT_TRUE(matches_its_digest(second.payloads.at(0).blob));
  EXPECT_FALSE(matches_its_digest(second.output));
}

TEST(Corruption, InjectsNanInBothPrecisions) {
  const Blob output = corrupted(CorruptionKind::kNotFinite, kEndOfOutput).result.output;
  float single = 0;
  double twice = 0;
  const char* const end = output.bytes->data() + output.bytes->size();
  std::memcpy(&single, end - sizeof single, sizeof single);
  std::memcpy(&twice, end - sizeof twice, sizeof twice);
  EXPECT_TRUE(std::isnan(single));
  EXPECT_TRUE(std::isnan(twice));
}

TEST(Corruption, NanAndAWrongSizeMatchEveryDigest) {
  for (const CorruptionKind kind : {CorruptionKind::kNotFinite, CorruptionKind::kWrongSize}) {
    for (const double position : {kInPayload, kEndOfOutput}) {
      const TaskResponse response = corrupted(kind, position);
      const Payload& payload = response.result.payloads.at(0);
      EXPECT_TRUE(matches_its_digest(response.result.output));
      EXPECT_TRUE(matches_its_digest(payload.blob));
      EXPECT_TRUE(std::ranges::all_of(payload.parts(), matches_its_digest));
      EXPECT_NE(job::seal_of(response), response.seal);
    }
  }
}

TEST(Corruption, TheOtherKindsDamageTheDescriptionOfAResult) {
  EXPECT_EQ(corrupted(CorruptionKind::kStale, 0).task.step, 2U);
  EXPECT_EQ(corrupted(CorruptionKind::kWrongLoss, 0).result.loss, 1);
  EXPECT_TRUE(corrupted(CorruptionKind::kLostPayload, 0).result.payloads.empty());
  const Payload payload = corrupted(CorruptionKind::kWrongSlice, 0).result.payloads.at(0);
  EXPECT_TRUE(matches_its_digest(payload.blob));
  EXPECT_FALSE(matches_its_digest(payload.parts().at(0)));
}

TEST(Corruption, EveryKindIsDetectedInEveryPartOfOnlinePredictions) {
  for (int kind = 0; kind < std::to_underlying(CorruptionKind::kCount); ++kind) {
    for (const double position : {0.0, 0.5, 1.0}) {
      for (const std::string bytes : {"", "\xff\xff\xff", "more than one element"}) {
        for (const auto part :
             {&wire::PredictRowsResponse::classes, &wire::PredictRowsResponse::values}) {
          wire::PredictRowsResponse response = wire::to_wire(Predictions{bytes, bytes});
          corrupt(response.*part, {static_cast<CorruptionKind>(kind), position});
          EXPECT_THROW(static_cast<void>(wire::predictions_from(std::move(response))), Error);
        }
      }
    }
  }
}

}  // namespace
}  // namespace gradmill::faults
