#include "evaluation/validation_rows.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <ctime>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"
#include "formats/shard_blob.h"
#include "ml/parameter_bytes.h"
#include "ml/train_shard.h"

namespace gradmill::evaluation {
namespace {

constexpr std::uint64_t kPlenty = std::uint64_t{1} << 30U;

Blob shard_of(std::uint32_t rows, unsigned seed) {
  ml::Shard shard;
  shard.rows = rows;
  shard.features = 3;
  std::vector<float> values;
  for (unsigned row = 0; row < rows; ++row) {
    for (unsigned column = 0; column < 3; ++column) {
      values.push_back(static_cast<float>((row * 7 + column * 3 + seed) % 13) / 13);
    }
    shard.labels.push_back(static_cast<std::uint16_t>((row + seed) % 3));
  }
  shard.classes = *std::max_element(shard.labels.begin(), shard.labels.end()) + 1U;
  shard.values = values;
  return make_blob(formats::encode_shard(shard));
}

class ValidationRowsTest : public testing::Test {
 protected:
  /// A job whose rows are more than one piece.
  ValidationRowsTest() {
    auto specification = std::make_shared<JobSpecification>();
    specification->training().rule.topology.units = {3, 700, 700, 3};
    specification->training().rounds = 1;
    for (const std::uint32_t rows : {500U, 1U, 90U}) {
      const Blob shard = shard_of(rows, rows);
      blobs_.put(shard);
      specification->training().validation.push_back(shard.ref);
    }
    specification_ = specification;
    weights_ = make_blob(ml::initial_parameter_bytes(specification->training().rule));
  }

  std::shared_ptr<ValidationRows> rows(RowRoom& room) {
    return std::make_shared<ValidationRows>(specification_, blobs_, room);
  }
  [[nodiscard]] double errors() {
    const ml::TrainingRule& rule = specification_->training().rule;
    ml::Evaluator evaluator(rule, *weights_.bytes, 1);
    double errors = 0;
    for (const BlobRef& ref : specification_->training().validation) {
      const ml::Shard shard = formats::decode_shard(*blobs_.find(ref.digest)->bytes);
      errors += ml::errors_of(evaluator.evaluate(ml::prepare_samples(shard, rule)));
    }
    return errors;
  }

  BlobCache blobs_{1U << 20U};
  std::shared_ptr<const JobSpecification> specification_;
  Blob weights_;
};

TEST_F(ValidationRowsTest, PiecesHaveTheErrorsOfTheWhole) {
  const double expected = errors() / 591;
  for (const std::uint64_t bytes : {kPlenty, std::uint64_t{5000}, std::uint64_t{0}}) {
    RowRoom room(bytes);
    const auto kept = rows(room);
    for (int round = 0; round < 2; ++round) {
      Validator validator(1, weights_, kept);
      int parts = 1;
      while (validator.advance()) {
        ++parts;
      }
      EXPECT_GT(parts, 4);
      EXPECT_EQ(validator.result().error, expected) << bytes;
    }
  }
}

TEST(ValidatorTest, LeavesNothingLongForItsResult) {
  const Blob shard = shard_of(1'000'000, 0);
  BlobCache blobs(kPlenty);
  blobs.put(shard);
  auto job = std::make_shared<JobSpecification>();
  job->training().rule.topology.units = {3, 3};
  job->training().rounds = 1;
  job->training().metric = "auc";
  job->training().validation = {shard.ref};
  RowRoom room(kPlenty);
  Validator validator(1,
                      make_blob(ml::initial_parameter_bytes(job->training().rule)),
                      std::make_shared<ValidationRows>(job, blobs, room));
  const std::clock_t start = std::clock();
  while (validator.advance()) {
  }
  const std::clock_t end = std::clock();
  EXPECT_TRUE(validator.result().cost);
  EXPECT_LT((std::clock() - end) * 25, end - start);
}

// y = 2x, which no float holds for the second row, as it holds no target of the third one.
TEST(ValidatorTest, LeavesOutAmountsThatAreNotFinite) {
  ml::Shard shard;
  shard.rows = 4;
  shard.features = 1;
  shard.amounts = 1;
  shard.values = std::vector<float>{1, 3e38F, 1, 2};
  shard.targets = {5, 0, 1e39, 4};
  const Blob blob = make_blob(formats::encode_shard(shard));
  BlobCache blobs(1U << 20U);
  blobs.put(blob);
  const auto validation_of = [&](const std::vector<float>& weights) {
    auto job = std::make_shared<JobSpecification>();
    job->training().rule.topology.units = {1, 1};
    job->training().rule.objective = ml::Objective::kSquaredError;
    job->training().rounds = 1;
    job->training().validation = {blob.ref};
    RowRoom room(kPlenty);
    Validator validator(1,
                        make_blob(ml::bytes_from<float>(weights)),
                        std::make_shared<ValidationRows>(job, blobs, room));
    while (validator.advance()) {
    }
    return validator.result();
  };
  const ValidationResult some = validation_of({2, 0});
  EXPECT_EQ(some.error, std::sqrt((9.0 + 0) / 2));
  EXPECT_EQ(some.rows_left_out, 2);
  const ValidationResult none = validation_of({3e38F, 3e38F});
  EXPECT_FALSE(std::isfinite(none.error.value())) << "the weights diverged";
}

TEST_F(ValidationRowsTest, StayLaidOutWhileThereIsRoom) {
  RowRoom room(kPlenty);
  const auto kept = rows(room);
  EXPECT_EQ(kept->piece(0), kept->piece(0));
  RowRoom none(0);
  const auto made_anew = rows(none);
  EXPECT_NE(made_anew->piece(0), made_anew->piece(0));
}

TEST_F(ValidationRowsTest, ThatAreNotHereAreAnError) {
  auto lost = std::make_shared<JobSpecification>(*specification_);
  lost->training().validation.push_back({sha256("gone"), 4});
  RowRoom room(kPlenty);
  ValidationRows rows(lost, blobs_, room);
  EXPECT_THROW(static_cast<void>(rows.piece(0)), Error);
}

TEST(RowRoom, TheFirstLeavesRoomForTheNext) {
  RowRoom room(100);
  EXPECT_TRUE(room.take(0, 40));
  EXPECT_TRUE(room.take(40, 10));
  EXPECT_FALSE(room.take(50, 1)) << "half of it";
  EXPECT_TRUE(room.take(0, 25)) << "another one: half of the rest";
  EXPECT_FALSE(room.take(25, 1));
  room.give_back(50);
  EXPECT_TRUE(room.take(25, 25));
}

}  // namespace
}  // namespace gradmill::evaluation
