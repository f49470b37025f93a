#include "model/evaluation/validation_rows.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"
#include "ml/parameter_bytes.h"
#include "ml/train_shard.h"
#include "ml/training/evaluator.h"
#include "model/formats/shard_blob.h"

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
  /// Creates a job whose validation rows span several chunks.
  ValidationRowsTest() {
    auto specification = std::make_shared<JobSpecification>();
    specification->rounds()->rule.topology.units = {3, 700, 700, 3};
    specification->rounds()->rounds = 1;
    for (const std::uint32_t rows : {500U, 1U, 90U}) {
      const Blob shard = shard_of(rows, rows);
      blobs_.push_back(shard);
      specification->training().validation.push_back(shard.ref);
    }
    specification_ = specification;
    weights_ = make_blob(ml::initial_parameter_bytes(specification->rounds()->rule));
  }

  std::shared_ptr<ValidationRows> rows(ValidationCacheBudget& budget) {
    return std::make_shared<ValidationRows>(specification_, loader_of(blobs_), budget);
  }
  [[nodiscard]] double errors() {
    const ml::TrainingConfig& rule = specification_->rounds()->rule;
    ml::Evaluator evaluator(rule, *weights_.bytes, 1);
    double errors = 0;
    for (const BlobRef& ref : specification_->training().validation) {
      const ml::Shard shard = formats::decode_shard(*loader_of(blobs_)(ref).bytes);
      errors += ml::errors_of(evaluator.evaluate(ml::prepare_samples(shard, rule)));
    }
    return errors;
  }

  std::vector<Blob> blobs_;
  std::shared_ptr<const JobSpecification> specification_;
  Blob weights_;
};

TEST_F(ValidationRowsTest, ChunkedErrorMatchesASinglePass) {
  const double expected = errors() / 591;
  for (const std::uint64_t bytes : {kPlenty, std::uint64_t{5000}, std::uint64_t{0}}) {
    ValidationCacheBudget budget(bytes);
    const auto cached = rows(budget);
    for (int round = 0; round < 2; ++round) {
      EXPECT_EQ(cached->validate(weights_, {}).error, expected) << bytes;
    }
    EXPECT_NE(cached->chunk(3), nullptr);
  }
}

TEST_F(ValidationRowsTest, ComputesTheSelectionMetricAndCanBeCancelled) {
  const std::stop_source stop;
  stop.request_stop();
  ValidationCacheBudget budget(kPlenty);
  for (const std::string metric : {"", "auc"}) {
    const auto job = std::make_shared<JobSpecification>(*specification_);
    job->training().metric = metric;
    ValidationRows validation(job, loader_of(blobs_), budget);
    EXPECT_THROW(static_cast<void>(validation.validate(weights_, stop.get_token())), Error);
    EXPECT_EQ(validation.validate(weights_, {}).cost.has_value(), !metric.empty());
  }
}

// With y = 2x, the second row's prediction and the third row's target overflow a float.
TEST(ValidatorTest, SkipsNonFiniteRegressionRows) {
  ml::Shard shard;
  shard.rows = 4;
  shard.features = 1;
  shard.target_count = 1;
  shard.values = std::vector<float>{1, 3e38F, 1, 2};
  shard.targets = {5, 0, 1e39, 4};
  const Blob blob = make_blob(formats::encode_shard(shard));
  const BlobLoader blobs = loader_of({blob});
  const auto validation_of = [&](const std::vector<float>& weights) {
    auto job = std::make_shared<JobSpecification>();
    job->rounds()->rule.topology.units = {1, 1};
    job->rounds()->rule.objective = ml::Objective::kSquaredError;
    job->rounds()->rounds = 1;
    job->training().validation = {blob.ref};
    ValidationCacheBudget budget(kPlenty);
    return ValidationRows(job, blobs, budget)
        .validate(make_blob(ml::bytes_from<float>(weights)), {});
  };
  const ValidationResult some = validation_of({2, 0});
  EXPECT_EQ(some.error, std::sqrt((9.0 + 0) / 2));
  EXPECT_EQ(some.rows_left_out, 2);
  const ValidationResult none = validation_of({3e38F, 3e38F});
  EXPECT_FALSE(std::isfinite(none.error.value())) << "the weights diverged";
}

TEST_F(ValidationRowsTest, CachesChunksWithinTheMemoryBudget) {
  ValidationCacheBudget budget(kPlenty);
  const auto cached = rows(budget);
  EXPECT_EQ(cached->chunk(0), cached->chunk(0));
  ValidationCacheBudget none(0);
  const auto regenerated = rows(none);
  EXPECT_NE(regenerated->chunk(0), regenerated->chunk(0));
}

TEST_F(ValidationRowsTest, ThrowsIfAShardIsMissing) {
  auto lost = std::make_shared<JobSpecification>(*specification_);
  lost->training().validation.push_back({sha256("gone"), 4});
  ValidationCacheBudget budget(kPlenty);
  ValidationRows rows(lost, loader_of(blobs_), budget);
  EXPECT_THROW(static_cast<void>(rows.chunk(0)), Error);
}

TEST(ValidationCacheBudget, LeavesCapacityForLaterJobs) {
  ValidationCacheBudget budget(100);
  EXPECT_TRUE(budget.try_reserve(0, 40));
  EXPECT_TRUE(budget.try_reserve(40, 10));
  EXPECT_FALSE(budget.try_reserve(50, 1)) << "a job gets at most half of the budget";
  EXPECT_TRUE(budget.try_reserve(0, 25)) << "a second job gets half of the remainder";
  EXPECT_FALSE(budget.try_reserve(25, 1));
  budget.release(50);
  EXPECT_TRUE(budget.try_reserve(25, 25));
}

}  // namespace
}  // namespace gradmill::evaluation
