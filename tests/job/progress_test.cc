#include <memory>
#include <optional>
#include <vector>

#include <gtest/gtest.h>

#include "job/ensemble/ensemble_progress.h"
#include "job/progress_meter.h"

namespace gradmill::job {
namespace {

class Meter : public testing::Test {
 protected:
  Meter() { start<EnsemblePlan>(); }

  template <class Plan>
  void start(Plan plan = {}) {
    definition_ = {std::make_shared<const JobSpecification>(JobSpecification{plan, {}}), {}};
    meter_.start(definition_, summary_, now_);
    pass(0, 0);
  }

  /// Lets `seconds` pass, after which the work has advanced by `step`.
  void pass(double seconds, double step, bool is_waiting = false) {
    now_ += std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
    work_.fraction += step;
    meter_.update(work_, is_waiting, now_);
  }

  /// Works at a rate at which the whole job takes 1000 s.
  void work(int seconds) {
    for (int n = 0; n < seconds; ++n) {
      pass(1, 0.001);
    }
  }

  [[nodiscard]] JobProgress read() const { return meter_.read(definition_, summary_); }
  [[nodiscard]] std::optional<double> left() const { return read().seconds_left; }

  Definition definition_;
  Summary summary_;
  Progress work_;
  TimePoint now_;
  ProgressMeter meter_;
};

TEST_F(Meter, StartUpCostsDoNotDistortTheEstimate) {
  pass(16, 0.001);  // Extrapolating the first step would give 4.5 h.
  for (int second = 0; second < 16; ++second) {
    EXPECT_FALSE(left());
    work(1);
  }
  EXPECT_NEAR(left().value_or(0), 983, 1);
}

TEST_F(Meter, AWaveOfParallelTasksIsNoEvidence) {
  for (const double seconds : {600, 2, 2, 2}) {
    pass(seconds, 0.025);
    EXPECT_FALSE(left());
  }
  pass(594, 0.025);
  EXPECT_NEAR(left().value_or(0), 5250, 1);
}

TEST_F(Meter, HasNoEstimateWhileTheResultIsAssembled) {
  work(20);
  pass(1, 1 - 1e-15 - work_.fraction);
  EXPECT_FALSE(left());
}

TEST_F(Meter, FollowsAChangeOfTheRate) {
  work(20);
  for (int second = 0; second < 80; ++second) {
    pass(1, 0.004);
  }
  EXPECT_NEAR(left().value_or(0), 165, 1);
}

TEST_F(Meter, MeasuresAnewAfterAnInterruption) {
  const std::vector<std::function<void()>> interruptions = {
      [&] {  // Queueing.
        pass(0, 0, true);
        pass(11, 0, true);
        EXPECT_FALSE(left());
        pass(1, 0);
      },
      [&] { pass(300, 0); },  // Repeating lost work.
      [&] {                   // A pause.
        meter_.stop();
        EXPECT_FALSE(left());
        now_ += std::chrono::hours(1);
        start<EnsemblePlan>();
      },
      [&] {  // Work that says nothing about the rest.
        work_.is_steady = false;
        work(20);
        EXPECT_FALSE(left());
        work_.is_steady = true;
      }};
  work(50);
  for (const auto& interrupt : interruptions) {
    interrupt();
    work(3);
    EXPECT_FALSE(left());
    work(47);
    EXPECT_NEAR(left().value_or(0), 1000 * (1 - work_.fraction), 1);
  }
}

TEST_F(Meter, TheFractionRisesThroughAllStagesAndOnlySuccessCompletesIt) {
  summary_.items = 10;
  start(SourcePlan{.backbone = BlobRef()});
  summary_.items_done = 5;
  pass(1, 0.5);
  EXPECT_EQ(read().stage, "embedding");
  EXPECT_EQ(read().done, 5U);
  EXPECT_DOUBLE_EQ(read().fraction, 0.4);
  work_.fraction = 0;
  start<EnsemblePlan>();
  pass(1, 0.5);
  EXPECT_DOUBLE_EQ(read().fraction, 0.9);
  pass(1, -0.25);
  EXPECT_DOUBLE_EQ(read().fraction, 0.9);
  pass(1, 0.75);
  EXPECT_LT(read().fraction, 1);
  EXPECT_EQ(meter_.read(definition_, summary_, true).fraction, 1);
}

TEST(EnsembleProgress, WeighsTheLastStageByWhatThePilotsMeasured) {
  using Fits = std::vector<EnsembleProgress::Fit>;
  EnsembleProgress progress;
  progress.start_stage(Fits{{0, 0}, {1, 1}}, 2, 10);
  progress.advance(0, 1);
  progress.finish(0, 1);
  progress.advance(1, 0.2);  // It stops early.
  EXPECT_FALSE(progress.is_steady());
  progress.finish(1, 9);
  EXPECT_DOUBLE_EQ(progress.fraction(), 0.2);
  EXPECT_FALSE(progress.is_steady());

  progress.start_stage(Fits{{2, 0}, {3, 1}}, 4, 4);
  EXPECT_TRUE(progress.is_steady());
  progress.advance(2, 1);
  progress.finish(2, 1);
  EXPECT_DOUBLE_EQ(progress.fraction(), 0.55);
  progress.advance(3, 0.1);
  EXPECT_DOUBLE_EQ(progress.fraction(), 0.775);
  progress.advance(3, 0.05);  // A retry.
  EXPECT_DOUBLE_EQ(progress.fraction(), 0.775);
  progress.finish(3, 9);
  EXPECT_EQ(progress.fraction(), 1);
}

}  // namespace
}  // namespace gradmill::job
