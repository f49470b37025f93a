#include "ml/ensemble/resumable_fit.h"

#include <cstdint>
#include <stop_token>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "ml/compact_reference.h"
#include "ml/ensemble/fit_record.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "ml/random_shard.h"

namespace gradmill::ml {
namespace {

class ResumableFit : public testing::Test {
 protected:
  ResumableFit() { yield.request_stop(); }

  /// Fit 3 is a refit.
  static FitSpec spec_of(std::uint32_t fit) {
    return {.fold = fit % 2, .refit_epoch = fit == 3 ? 5U : 0U};
  }

  [[nodiscard]] FitResult run(std::uint32_t fit,
                              std::string_view checkpoint,
                              const FitControl& control) const {
    return run_fit(rule,
                   prepare_samples(shard, rule),
                   encode_fit_request({spec_of(fit), "", CurveMetric::named("log_loss", 1)}),
                   checkpoint,
                   control);
  }

  [[nodiscard]] FitResult step(std::uint32_t fit,
                               std::string_view checkpoint,
                               int threads = 1) const {
    return run(fit, checkpoint, {.threads = threads, .yield = yield.get_token()});
  }

  void expect_unchanged_by_yielding_at_every_step(std::uint32_t fit) const {
    const FitResult expected = run(fit, "", {});
    FitResult resumed;
    for (std::uint64_t n = 0; n < expected.training.steps; ++n) {
      ASSERT_EQ(resumed.checkpoint.empty(), n == 0);
      resumed = step(fit, resumed.checkpoint);
      ASSERT_LE(resumed.checkpoint.size(), checkpoint_bytes_max(rule));
    }
    ASSERT_EQ(fit_record_defect(resumed.training.delta, MlpLearner(rule), spec_of(fit)), "");
    EXPECT_TRUE(resumed.checkpoint.empty());
    EXPECT_TRUE(resumed.training.delta == expected.training.delta);
    EXPECT_EQ(resumed.training.epochs, expected.training.epochs);
    EXPECT_EQ(resumed.training.loss, expected.training.loss);
    EXPECT_EQ(resumed.progress.curve, expected.progress.curve);
  }

  // The widths are not multiples of the SIMD width, and an epoch ends with a short batch.
  TrainingConfig rule = {.topology = {{5, 70, 13, 3}},
                         .optimizer = Optimizer::kAdam,
                         .learning_rate = 0.01,
                         .epochs = 12,
                         .batch_size = 8,
                         .weight_decay = 0.1,
                         .label_smoothing = 0.1,
                         .dropout = 0.2,
                         .schedule = Schedule::kOneCycle,
                         .members = 2};
  Shard shard = random_shard(42, rule.topology, 1);
  std::stop_source yield;
};

TEST_F(ResumableFit, ResumesBitIdentically) {
  for (const Optimizer optimizer : {Optimizer::kSgd, Optimizer::kMomentum, Optimizer::kAdam}) {
    for (const Activation activation : {Activation::kRelu, Activation::kSigmoid}) {
      for (const Precision precision : {Precision::kFloat, Precision::kDouble}) {
        rule.optimizer = optimizer;
        rule.activation = activation;
        rule.precision = precision;
        expect_unchanged_by_yielding_at_every_step(1);
      }
    }
  }
}

TEST_F(ResumableFit, ResumesWithEmbeddingsStatisticsAndInputScales) {
  rule = compact_rule();
  rule.members = 2;
  rule.epochs = 20;
  rule.batch_size = 16;
  rule.dropout = rule.category_dropout = rule.text_dropout = 0.2;
  shard = compact_shard(42, rule);
  expect_unchanged_by_yielding_at_every_step(0);
  rule.precision = Precision::kFloat;
  rule.activation = Activation::kSigmoid;
  expect_unchanged_by_yielding_at_every_step(3);
}

TEST_F(ResumableFit, ResumesTheTrialsMembersAndRefitsOfAWeightedRegression) {
  rule.objective = Objective::kSquaredError;
  rule.label_smoothing = 0;
  rule.topology.units.back() = shard.target_count = 1;
  shard.classes = 0;
  shard.labels.clear();
  for (std::uint32_t row = 0; row < shard.rows; ++row) {
    shard.targets.push_back(shard.value(row, 0));
    shard.weights.push_back(static_cast<float>(1 + row % 3));
  }
  for (std::uint32_t fit = 0; fit < 4; ++fit) {
    expect_unchanged_by_yielding_at_every_step(fit);
  }
}

TEST_F(ResumableFit, ResumesWithSparseProductsOnBinnedFeatures) {
  rule.topology.units = {100, 200, 200, 3};
  rule.epochs = 3;
  rule.batch_size = 64;
  rule.dropout = 0.5;
  rule.smooth_start = 1;
  shard = random_shard(300, rule.topology, 1);
  auto& values = std::get<std::vector<float>>(shard.values);
  for (std::size_t n = 0; n < values.size(); ++n) {
    values[n] = n % 20 < n / 20 * 7 % 23 ? 0.5F : -0.5F;
  }
  expect_unchanged_by_yielding_at_every_step(0);
}

TEST_F(ResumableFit, CheckpointDoesNotDependOnTheThreadCount) {
  rule.topology.units = {5, 256, 256, 3};
  rule.batch_size = 128;
  shard = random_shard(256, rule.topology, 1);
  const std::string checkpoint = step(0, "").checkpoint;
  EXPECT_TRUE(is_intact_checkpoint(checkpoint));
  EXPECT_TRUE(step(0, "", 3).checkpoint == checkpoint);
}

TEST_F(ResumableFit, RejectsCorruptAndForeignCheckpoints) {
  const auto rejected = [](const char* why) {
    return testing::ThrowsMessage<Error>(testing::HasSubstr(why));
  };
  std::string checkpoint = step(0, "").checkpoint;
  EXPECT_THAT([&] { return step(1, checkpoint); }, rejected("another fit"));
  EXPECT_THAT([&] { return step(0, checkpoint.substr(0, 9)); }, rejected("corrupt"));
  rule.optimizer = Optimizer::kSgd;
  EXPECT_THAT([&] { return step(0, checkpoint); }, rejected("another fit"));
  checkpoint[checkpoint.size() / 2] ^= 1;
  EXPECT_THAT([&] { return step(0, checkpoint); }, rejected("corrupt"));
}

TEST_F(ResumableFit, ThinsTheCurveOfALongFit) {
  rule.epochs = 2 * kCurvePointsMax;
  const std::vector<EpochMetrics> curve = run(0, "", {}).progress.curve;
  ASSERT_GE(curve.size(), kCurvePointsMax / 3);
  EXPECT_EQ(curve.back().epoch, 2 * curve.size() - 1);
  EXPECT_LT(curve.back().training_loss, curve.front().training_loss / 2);
}

TEST_F(ResumableFit, ReportsProgressWithinALongEpoch) {
  rule.topology.units = {5, 512, 512, 3};
  rule.batch_size = 512;
  shard = random_shard(10'000, rule.topology, 1);
  std::stop_source stop;
  const FitResult result = run(
      0, "", {.stop = stop.get_token(), .on_progress = [&](const auto&) { stop.request_stop(); }});
  EXPECT_TRUE(result.training.cancelled);
  EXPECT_GT(result.progress.fraction, 0);
  EXPECT_TRUE(result.progress.curve.empty());
}

}  // namespace
}  // namespace gradmill::ml
