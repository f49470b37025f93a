#include "compute_node/worker/blob_inbox.h"

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "ml/samples.h"

namespace gradmill::node {
namespace {

using testing::HasSubstr;

constexpr std::uint64_t kMebibyte = 1 << 20;
constexpr std::uint64_t kBound = 64 * kMebibyte;
const BlobUser kJob{"coordinator", "job"};

Blob blob_of(std::uint64_t mebibytes, char content) {
  return make_blob(std::string(mebibytes * kMebibyte, content));
}

/// A shard that counts for so much.
std::shared_ptr<const PreparedShard> prepared_of(std::uint64_t mebibytes) {
  ml::Shard rows;
  rows.rows = 1;
  rows.features = 1;
  rows.classes = 1;
  rows.values = std::vector<std::uint8_t>{7};
  rows.labels = {0};
  ml::TrainingRule rule;
  rule.topology.units = {1, 1};
  return std::make_shared<PreparedShard>(
      PreparedShard{ml::prepare_samples(rows, rule), 1, 1, 0, mebibytes * kMebibyte});
}

/// Why there is no room, or nothing.
template <class Take>
std::string refusal(const Take& take) {
  try {
    take();
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kUnavailable);
    return error.what();
  }
  return "";
}

class BlobInboxTest : public testing::Test {
 protected:
  SampleCache samples_{kBound};
  BlobInbox inbox_{8, kBound, samples_};
};

TEST_F(BlobInboxTest, DropsWhatWasNotUsedForLongest) {
  const Blob first = blob_of(24, '1');
  const Blob second = blob_of(24, '2');
  inbox_.put(kJob, first);
  inbox_.put(kJob, second);
  EXPECT_TRUE(inbox_.find(first.ref.digest));
  inbox_.put(kJob, blob_of(24, '3'));
  EXPECT_TRUE(inbox_.find(first.ref.digest)) << "it was just used";
  EXPECT_FALSE(inbox_.find(second.ref.digest));
}

TEST_F(BlobInboxTest, IdleBlobsOfAJobThatWaitsGiveWayToTheShardsOfOneThatRuns) {
  for (const std::chrono::milliseconds idle_after :
       {std::chrono::minutes(0), std::chrono::minutes(10)}) {
    SampleCache samples{kBound};
    BlobInbox inbox{8, kBound, samples, idle_after};
    inbox.put({"coordinator", "waits", true}, blob_of(24, 'w'));
    const Blob at_work = make_blob("weights that a task holds");
    inbox.put({"coordinator", "long", true}, at_work);
    int fetched = 0;
    for (int task = 0; task < 50; ++task) {
      const Blob shard = make_blob(std::to_string(task % 5));
      if (samples.find(shard.ref.digest, {}) == nullptr) {
        ++fetched;
        inbox.put(kJob, shard);
        ASSERT_TRUE(samples.put(shard.ref.digest, {}, prepared_of(10)));
        inbox.drop(shard.ref.digest);
      }
    }
    EXPECT_EQ(fetched, idle_after.count() == 0 ? 6 : 50) << "blobs in use stay";
    EXPECT_TRUE(inbox.find(at_work.ref.digest));
  }
}

TEST_F(BlobInboxTest, AJobKeepsItsNewestBlobsAndPushesOutNoOthers) {
  BlobInbox two{2, kBound, samples_};
  const Blob rare = make_blob("rare");
  two.put({"coordinator", "slow"}, rare);
  std::vector<Blob> rounds;
  for (int round = 0; round < 10; ++round) {
    rounds.push_back(make_blob(std::to_string(round)));
    two.put(kJob, rounds.back());
  }
  EXPECT_TRUE(two.find(rare.ref.digest));
  EXPECT_TRUE(two.find(rounds[9].ref.digest));
  EXPECT_TRUE(two.find(rounds[8].ref.digest));
  EXPECT_FALSE(two.find(rounds[7].ref.digest));
}

TEST_F(BlobInboxTest, WeightsReplaceThoseOfTheRoundBefore) {
  const BlobUser weights{kJob.coordinator, kJob.job, true};
  const Blob shard = make_blob("shard");
  const Blob others = make_blob("weights of another job");
  const Blob first = make_blob("first weights");
  const Blob second = make_blob("second weights");
  inbox_.put(kJob, shard);
  inbox_.put({kJob.coordinator, "another", true}, others);
  inbox_.put(weights, first);
  inbox_.put(weights, first);
  EXPECT_TRUE(inbox_.find(first.ref.digest));
  inbox_.put(weights, second);
  EXPECT_FALSE(inbox_.find(first.ref.digest));
  for (const Blob& kept : {shard, others, second}) {
    EXPECT_TRUE(inbox_.find(kept.ref.digest));
  }
}

TEST_F(BlobInboxTest, KeepsNothingForJobsThatAreOver) {
  const Blob over = make_blob("over");
  const Blob lives = make_blob("lives");
  const Blob others = make_blob("of another coordinator");
  inbox_.put(kJob, over);
  inbox_.put({kJob.coordinator, "another"}, lives);
  inbox_.put({"another", kJob.job}, others);
  inbox_.keep_jobs(kJob.coordinator, {"another"});
  EXPECT_FALSE(inbox_.find(over.ref.digest));
  EXPECT_TRUE(inbox_.find(lives.ref.digest));
  EXPECT_TRUE(inbox_.find(others.ref.digest));
}

TEST_F(BlobInboxTest, RefusesWhatUnfinishedOnesLeaveNoRoomFor) {
  inbox_.put(kJob, blob_of(24, '1'));
  inbox_.take_room(40 * kMebibyte);
  EXPECT_EQ(refusal([&] { inbox_.take_room(24 * kMebibyte); }), "") << "the blob makes room";
  EXPECT_THAT(refusal([&] { inbox_.take_room(1); }),
              HasSubstr("(the node's --cache-bytes), incomplete uploads use 67108864"));
  const Blob small = make_blob("x");
  inbox_.put(kJob, small);
  EXPECT_TRUE(inbox_.find(small.ref.digest)) << "what comes along with an offer waits for nobody";
  inbox_.give_room_back(24 * kMebibyte);
  EXPECT_EQ(refusal([&] { inbox_.take_room(24 * kMebibyte); }), "") << "as soon as there is room";
  EXPECT_THAT(refusal([&] { inbox_.take_room(~std::uint64_t{0}); }),
              HasSubstr("not enough cache space for"))
      << "sums do not wrap";
}

TEST_F(BlobInboxTest, PreparedShardsMakeRoomFirst) {
  samples_.put(make_blob("shard").ref.digest, {}, prepared_of(30));
  inbox_.put(kJob, blob_of(24, '1'));
  EXPECT_EQ(samples_.bytes(), 30 * kMebibyte);
  inbox_.take_room(24 * kMebibyte);
  EXPECT_EQ(samples_.bytes(), 0U);
  EXPECT_TRUE(inbox_.find(blob_of(24, '1').ref.digest));
}

TEST_F(BlobInboxTest, IsNeverTooSmallForATask) {
  EXPECT_EQ((BlobInbox{8, 1, samples_}.bytes_max()), kBound);
}

}  // namespace
}  // namespace gradmill::node
