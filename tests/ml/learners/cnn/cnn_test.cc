// The logic around the deep learning library. The suite `integrations` tests it with PyTorch.
#include <cmath>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/binary_codec.h"
#include "base/checksum.h"
#include "ml/ensemble/fit_in_rounds.h"
#include "ml/learners/cnn/cnn_learner.h"
#include "ml/learners/cnn/epoch_history.h"
#include "ml/learners/cnn/image_shard.h"
#include "ml/parameter_bytes.h"

namespace gradmill::ml {
namespace {

constexpr std::uint32_t kCnnSide = 32;
constexpr std::size_t kCnnFeatures = 128;

/// Logistic regression on the first pixel, by SGD with momentum. Its second value stands for a
/// batch-normalisation statistic: the second pixel of the latest batch.
class OnePixelTrainer final : public NetworkTrainer {
 public:
  explicit OnePixelTrainer(std::size_t classes) : classes_(classes) {}

  void load_weights(std::string_view file) override {
    values_ = file.empty() ? std::vector<float>(2) : parameters_from<float>(file.substr(8));
    velocity_ = 0;
  }
  void load_optimizer_state(std::string_view file) override {
    velocity_ = decode_binary<double>(file);
  }
  std::string weights() override { return std::string(8, '\0') + backbone(); }
  std::string optimizer_state() override { return encode_binary(velocity_); }
  std::string features(const Examples& images) override {
    return bytes_from<float>(std::vector<float>(images.labels.size() * kCnnFeatures));
  }
  std::string logits(const Examples& images) override {
    std::vector<float> all(images.labels.size() * classes_);
    for (std::size_t n = 0; n < images.labels.size(); ++n) {
      all[n * classes_ + 1] = values_[0] * input(images, n);
    }
    return bytes_from<float>(all);
  }
  void adapt_statistics(const Examples& /*images*/) override {}
  void fit_head(const Examples& rows) override {
    values_[0] = static_cast<float>(rows.labels.size()) / 1024;
  }
  TrainingTotals step(const Examples& images, double rate, std::uint32_t /*seed*/) override {
    TrainingTotals totals;
    velocity_ *= 0.5;
    for (std::size_t n = 0; n < images.labels.size(); ++n) {
      const double signed_input = (images.labels[n] == 1 ? 1.0 : -1.0) * input(images, n);
      const double odds = std::exp(-values_[0] * signed_input);
      velocity_ += signed_input * odds / (1 + odds);
      totals.add({std::log1p(odds), odds > 1 ? 1.0 : 0.0, 1});
    }
    values_ = {static_cast<float>(values_[0] + rate * velocity_),
               static_cast<float>(images.values[1])};
    return totals;
  }
  std::string head() override {
    return bytes_from<float>(std::vector<float>(classes_ * (kCnnFeatures + 1)));
  }
  std::string backbone() override { return bytes_from<float>(values_); }

 private:
  static float input(const Examples& images, std::size_t row) {
    return static_cast<float>(images.values[row * image_bytes(kCnnSide)] - 50) / 50;
  }

  std::size_t classes_;
  std::vector<float> values_;
  double velocity_ = 0;
};

class Cnn : public testing::Test {
 protected:
  /// Returns 80 training images and 20 held-out ones, of which the bright ones have class 1.
  static Shard images(std::uint8_t statistic = 0, bool misleads = false) {
    Shard shard = {.rows = 100, .features = image_bytes(kCnnSide), .classes = 2, .values = {}};
    std::vector<std::uint8_t> pixels(std::size_t{shard.rows} * shard.features, statistic);
    for (std::size_t row = 0; row < shard.rows; ++row) {
      pixels[row * shard.features] = static_cast<std::uint8_t>(row);
      shard.blocks.push_back(row % 5 == 1 ? 0 : 1);
      shard.labels.push_back((row > 50) != (misleads && shard.blocks.back() == 1) ? 1 : 0);
    }
    shard.values = pixels;
    return shard;
  }

  [[nodiscard]] FitResult fit(const Shard& shard, std::string_view checkpoint = "") const {
    const LearnerPtr learner = make_cnn_learner(config);
    return learner->fit(learner->prepare(shard), {}, checkpoint, control);
  }

  [[nodiscard]] FitResult fit_in_rounds(const std::vector<Shard>& shards) const {
    const LearnerPtr learner = make_cnn_learner(config);
    const auto rounds = learner->in_rounds();
    RoundState state = rounds->start({}, std::vector<std::uint64_t>(shards.size(), 100));
    while (!state.result) {
      std::vector<std::string> answers(shards.size());
      for (std::size_t n = 0; n < shards.size(); ++n) {
        ShardMemo memo;
        answers[n] =
            rounds->run({learner->prepare(shards[n]), 0, memo, rounds->attachments(state.blobs, n)},
                        *state.blobs.front().bytes,
                        control);
      }
      state = rounds->merge(
          state.blobs, std::vector<std::string_view>(answers.begin(), answers.end()), 1);
    }
    return {"", *state.result, state.progress};
  }

  [[nodiscard]] TrainedBackbone backbone(const FitResult& result) const {
    const LearnerPtr learner = make_cnn_learner(config);
    EXPECT_EQ(fit_record_defect(result.training.delta, *learner, {}), "");
    return learner->trained_backbone(decode_fit_record(result.training.delta).parameters).value();
  }

  CnnConfig config = {.source = "test", .epochs = 3, .batch_size = 8, .learning_rate = 0.1};
  FitControl control = {.open_trainer = [this](const auto&...) {
    return std::make_unique<OnePixelTrainer>(config.classes);
  }};
};

TEST_F(Cnn, YieldingAfterEveryStepChangesNothing) {
  const FitResult whole = fit(images());
  std::stop_source yield;
  yield.request_stop();
  control.yield = yield.get_token();
  FitResult resumed = fit(images());
  int yields = 0;
  for (; !resumed.checkpoint.empty(); ++yields) {
    resumed = fit(images(), resumed.checkpoint);
  }
  EXPECT_GT(yields, 30);
  EXPECT_EQ(resumed.training.delta, whole.training.delta);
  EXPECT_EQ(resumed.progress.curve, whole.progress.curve);
  EXPECT_EQ(resumed.progress.log.losses, whole.progress.log.losses);
  EXPECT_EQ(whole.training.epochs, 3U);
  EXPECT_FALSE(backbone(whole).is_frozen);
}

TEST_F(Cnn, LogsEveryBatchAndTheTimeOfEveryEpoch) {
  std::size_t losses_in_first_epoch = 0;
  control.on_progress = [&](const FitProgress& progress) {
    if (progress.curve.empty()) {
      losses_in_first_epoch = progress.log.losses.size();
    }
  };
  const FitProgress whole = fit(images()).progress;
  EXPECT_EQ(std::exchange(losses_in_first_epoch, 0), 10U);
  const FitProgress rounds = fit_in_rounds({images(), images()}).progress;
  EXPECT_EQ(losses_in_first_epoch, 10U);
  for (const FitProgress& progress : {whole, rounds}) {
    ASSERT_EQ(progress.log.losses.size(), 30U);
    EXPECT_EQ(progress.log.losses.back().batch, 30U);
    double sum = 0;
    for (const BatchLoss& point : std::span(progress.log.losses).last(10)) {
      sum += point.loss;
    }
    EXPECT_NEAR(sum / 10, progress.curve.back().training_loss, 1e-9);
    EXPECT_THAT(progress.log.epoch_seconds,
                testing::AllOf(testing::SizeIs(3), testing::Each(testing::Gt(0))));
  }
  // Each round takes a second, and an extra round validates the last epoch.
  EXPECT_THAT(rounds.log.epoch_seconds, testing::ElementsAre(1, 1, 2));
}

TEST_F(Cnn, ResumesFromACheckpointOfVersion03) {
  const FitResult whole = fit(images());
  std::stop_source yield;
  control.yield = yield.get_token();
  control.on_progress = [&](const FitProgress& progress) {
    if (progress.fraction > 0.5) {
      yield.request_stop();
    }
  };
  FitResult half = fit(images());
  half.checkpoint.resize(half.checkpoint.size() - encode_binary(half.progress.log).size() -
                         sizeof(std::uint64_t));
  half.checkpoint += encode_binary(checksum(half.checkpoint));
  control.yield = {};
  const FitResult resumed = fit(images(), half.checkpoint);
  EXPECT_EQ(resumed.training.delta, whole.training.delta);
  EXPECT_EQ(resumed.progress.log.losses.back(), whole.progress.log.losses.back());
}

TEST(TrainingLog, StaysBoundedAndCoversAllBatches) {
  TrainingLog log;
  for (std::uint32_t batch = 1; batch <= 10'000; ++batch) {
    log.add_loss(batch, batch);
  }
  ASSERT_EQ(log.losses.size(), 157U);
  EXPECT_EQ(log.losses.front(), (BatchLoss{64, 64, 32.5}));
  EXPECT_EQ(log.losses.back().batch, 10'000U);
  EXPECT_NEAR(log.losses.back().loss, 9992.5, 1e-6);
}

TEST_F(Cnn, KeepsTheFrozenModelIfItIsBetter) {
  const Shard shard = images(0, true);
  for (const auto& [result, probed] :
       {std::pair(fit(shard), 80.0F), std::pair(fit_in_rounds({shard, shard}), 160.0F)}) {
    const TrainedBackbone kept = backbone(result);
    EXPECT_TRUE(kept.is_frozen);
    EXPECT_EQ(kept.scores,
              (std::map<std::string, double>{{"frozen_error", 0}, {"fine_tuned_error", 1}}));
    EXPECT_EQ(parameters_from<float>(kept.file).at(0), probed / 1024);
    EXPECT_EQ(result.progress.curve.size(), 3U);
  }
}

TEST_F(Cnn, ReportsTheLogLossIfItBreaksATie) {
  const TrainedBackbone kept = backbone(fit(images()));
  ASSERT_EQ(kept.scores.at("frozen_error"), kept.scores.at("fine_tuned_error"));
  EXPECT_EQ(kept.is_frozen,
            kept.scores.at("frozen_log_loss") <= kept.scores.at("fine_tuned_log_loss"));
}

TEST_F(Cnn, RoundsAverageTheStatisticsAndValidateOnAllShards) {
  config.source = "";
  const FitResult result = fit_in_rounds({images(10), images(30)});
  EXPECT_EQ(parameters_from<float>(backbone(result).file).at(1), 20);
  EXPECT_TRUE(backbone(result).scores.empty());
  EXPECT_EQ(decode_fit_record(result.training.delta).held_out.rows.size(), 40U);
  EXPECT_EQ(result.progress.curve.back().validation_error, 0);
}

TEST_F(Cnn, ManyClassesAreScoredOnASampleOfTheHeldOutImages) {
  config.source = "";
  config.epochs = 1;
  config.classes = kImageClassesMax;
  Shard shard = images();
  shard.rows = 4500;  // The further images are held out.
  std::get<std::vector<std::uint8_t>>(shard.values)
      .resize(std::size_t{shard.rows} * shard.features);
  shard.blocks.resize(shard.rows);
  shard.labels.resize(shard.rows);
  for (const FitResult& result : {fit(shard), fit_in_rounds({shard, shard})}) {
    EXPECT_EQ(fit_record_defect(result.training.delta, *make_cnn_learner(config), {}), "");
    const std::vector<std::uint32_t> rows = decode_fit_record(result.training.delta).held_out.rows;
    ASSERT_EQ(rows.size(), scored_images_max(config.classes));
    EXPECT_GT(rows.back(), shard.rows - 10);  // A prefix would miss the last classes.
  }
}

TEST_F(Cnn, ReportsDivergence) {
  config.learning_rate = 1e30;
  Shard shard = images();
  shard.labels[0] = 1;
  EXPECT_TRUE(fit(shard).training.diverged);
  EXPECT_TRUE(fit_in_rounds({shard, shard}).training.diverged);
}

TEST_F(Cnn, AnExplodingButFiniteLossIsDivergence) {
  const HeldOut held_out = {{0}, {1}, {1}, {0, 1}};
  EXPECT_EQ(EpochHistory().add(config, 1, {.loss = 30, .images = 10}, held_out),
            EpochVerdict::kBest);
  EXPECT_EQ(EpochHistory().add(config, 1, {.loss = 1e6, .images = 10}, held_out),
            EpochVerdict::kDiverged);
}

TEST_F(Cnn, ACancelledFitCanReturnItsBestEpoch) {
  std::stop_source stop;
  control.stop = stop.get_token();
  control.wants_partial_result = true;
  control.on_progress = [&](const FitProgress& progress) {
    if (progress.fraction > 0.5) {
      stop.request_stop();
    }
  };
  const FitResult result = fit(images());
  EXPECT_TRUE(result.training.cancelled);
  EXPECT_EQ(result.training.epochs, 1U);
  EXPECT_FALSE(backbone(result).is_frozen);
}

TEST_F(Cnn, SettingsNameOnlyListedArchitectures) {
  nlohmann::json settings = make_cnn_learner(config)->settings();
  LearnerPtr learner;
  read_json({{"learner", "cnn"}, {"settings", settings}}, learner);
  EXPECT_EQ(learner->settings(), settings);
  settings["architecture"] = "hf-hub:timm/resnet18";
  EXPECT_THROW(read_json({{"learner", "cnn"}, {"settings", settings}}, learner), Error);
}

TEST_F(Cnn, NoBatchHasOneImage) {
  EXPECT_EQ(steps_per_epoch(3, 2), 1U);
  EXPECT_EQ(steps_per_epoch(33, 32), 2U);
}

}  // namespace
}  // namespace gradmill::ml
