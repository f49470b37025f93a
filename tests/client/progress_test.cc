#include "client/report/progress.h"

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <limits>
#include <sstream>
#include <string>

#include <gtest/gtest.h>

#include "wire/task_convert.h"

namespace gradmill::client {
namespace {

FollowedJob job_with(wire::JobState::type state) {
  FollowedJob job;
  job.status.job_id = "j";
  job.status.state = state;
  job.status.rounds = 2;
  job.status.shards = 1;
  job.status.metric_name = "error";
  wire::RoundReport& round = job.rounds.emplace_back();
  round.round = 1;
  round.__set_validation_error(0.5);
  round.seconds = 0.25;
  return job;
}

TEST(Progress, RedrawsOneLineOnTerminal) {
  std::ostringstream err;
  Progress progress(err, 80);
  FollowedJob job = job_with(wire::JobState::RUNNING);
  job.status.round = 2;
  progress.show(job);
  job.status.shards_done = 1;
  progress.show(job);
  progress.finish();
  EXPECT_EQ(err.str().find('\n'), err.str().size() - 1);
  EXPECT_NE(err.str().find("round 2/2 ["), std::string::npos) << err.str();
  EXPECT_NE(err.str().find("1/1 shards, accuracy 0.5000"), std::string::npos) << err.str();
}

TEST(Progress, LogsOneLinePerRoundWithoutTerminal) {
  std::ostringstream err;
  Progress progress(err, 0);
  progress.log_every_step();
  FollowedJob job;
  job.status.job_id = "j";
  job.status.state = wire::JobState::PENDING;
  job.status.ahead = 3;
  progress.show(job);
  progress.show(job);
  progress.show(job_with(wire::JobState::RUNNING));
  EXPECT_EQ(err.str(), "job j: pending, 3 ahead\nround 1/2: validation error 0.500000 (0.25 s)\n");
}

/// Returns the output for an ensemble that advances by 2 % and one epoch per second, for 12 s.
std::string ensemble_output(unsigned columns) {
  std::ostringstream err;
  TimePoint now;
  Progress progress(err, columns, [&] { return now; });
  FollowedJob job;
  job.status.kind = "ensemble";
  job.status.metric_name = "auc";
  job.status.state = wire::JobState::RUNNING;
  job.status.rounds = 2;
  progress.show(job);
  wire::FitStatus& fit = job.status.fits.emplace_back();
  fit.fit = 1;
  for (int epoch = 1; epoch <= 12; ++epoch) {
    now += std::chrono::seconds(1);
    job.status.progress = fit.fraction = 0.02 * epoch;
    if (epoch > 3) {
      job.status.__set_seconds_left(50 - epoch);
    }
    wire::EpochMetrics& point = fit.curve.emplace_back();
    point.epoch = epoch;
    point.training_loss = 0.5;
    point.__set_score(0.875);
    progress.show(job);
  }
  return err.str();
}

TEST(Progress, BarShowsTheJobsFractionAndEstimate) {
  const std::string text = ensemble_output(80);
  EXPECT_NE(text.find("[###.............] 24.0 %, 38 s left, epoch 12, loss 0.5, auc 0.8750"),
            std::string::npos)
      << text;
}

TEST(Progress, NarrowBarOmitsWholeFields) {
  EXPECT_NE(ensemble_output(75).find("38 s left, epoch 12, auc 0.8750"), std::string::npos);
  const std::string narrow = ensemble_output(64);
  EXPECT_EQ(narrow.find("auc", narrow.rfind("training")), std::string::npos);
}

TEST(Progress, LogsALongFitAfterOneSecondAndThenSparsely) {
  EXPECT_EQ(ensemble_output(0),
            "progress 2 %, epoch 1, loss 0.5, auc 0.8750\n"
            "progress 22 %, 39 s left, epoch 11, loss 0.5, auc 0.8750\n");
}

TEST(Progress, BarLeavesNoLine) {
  std::ostringstream err;
  Progress progress(err, 80);
  FollowedJob job = job_with(wire::JobState::RUNNING);
  job.status.kind = "ensemble";
  progress.show(job);
  job.status.state = wire::JobState::SUCCEEDED;
  progress.show(job);
  progress.finish();
  EXPECT_EQ(err.str().find('\n'), std::string::npos);
}

TEST(Progress, LogsFewOfManyRounds) {
  std::ostringstream err;
  FollowedJob job = job_with(wire::JobState::RUNNING);
  while (job.rounds.size() < 1000) {
    job.rounds.push_back(job.rounds.back());
    ++job.rounds.back().round;
  }
  Progress(err, 0).show(job);
  EXPECT_LT(std::ranges::count(err.str(), '\n'), 20);
}

TEST(Progress, PrintsEachEpochOfAnImageNetworkOnce) {
  for (const unsigned columns : {0U, 80U}) {
    std::ostringstream err;
    Progress progress(err, columns);
    FollowedJob job;
    job.status.kind = "cnn";
    job.status.progress = 0.625;
    std::vector curve = {wire::to_wire(ml::EpochMetrics{1, 2, 0.5, 3, 0.75})};
    job.status.fits.emplace_back().curve = curve;
    progress.show(job);
    curve.push_back(wire::to_wire(ml::EpochMetrics{2, 1, 0.25, 1.5, 0.125}));
    job.status.fits.clear();
    job.rounds.emplace_back().tasks.emplace_back().curve = curve;
    job.rounds[0].tasks[0].training_log.epoch_seconds = {3, 2.5};
    progress.show(job);
    const std::string text = err.str();
    EXPECT_EQ(std::ranges::count(text, '\n'), columns > 0 ? 4 : 2) << text;
    EXPECT_NE(text.find(std::string("epoch 2: training loss 1.0000, accuracy 0.8750") +
                        (columns > 0 ? "\n  " : "; ") +
                        "validation loss 1.5000, accuracy 0.7500; 2.5 s\n"),
              std::string::npos);
    EXPECT_EQ(text.find("] 62.5 %") != std::string::npos, columns > 0);
  }
}

TEST(Progress, LogsEveryTenPercentOfPredictionJob) {
  std::ostringstream err;
  Progress progress(err, 0);
  FollowedJob job;
  job.status.state = wire::JobState::RUNNING;
  job.status.__isset.prediction = true;
  job.status.work_unit = "rows";
  job.status.work_total = 1000;
  job.status.__set_work_per_second(50);
  for (const std::int64_t done : {0, 50, 100, 150, 1000}) {
    job.status.work_done = done;
    progress.show(job);
  }
  std::istringstream lines(err.str());
  std::string line;
  std::getline(lines, line);
  EXPECT_EQ(line.find("row 100/1000, "), 0U) << line;
  EXPECT_TRUE(line.ends_with(" rows/s")) << line;
  std::getline(lines, line);
  EXPECT_EQ(line.find("row 1000/1000, "), 0U) << line;
  EXPECT_FALSE(std::getline(lines, line)) << line;
}

TEST(Progress, PredictionProgressBarShowsAccuracy) {
  std::ostringstream err;
  Progress progress(err, 120);
  FollowedJob job;
  job.status.state = wire::JobState::RUNNING;
  job.status.__isset.prediction = true;
  job.status.work_total = 10;
  job.status.work_done = 4;
  job.status.prediction.__set_accuracy(0.75);
  progress.show(job);
  progress.finish();
  EXPECT_NE(err.str().find("row 4/10 ["), std::string::npos) << err.str();
  EXPECT_NE(err.str().find(", accuracy 0.7500"), std::string::npos) << err.str();
}

/// Counts how often it is flushed.
class CountingBuffer : public std::stringbuf {
 public:
  int flushes = 0;

 protected:
  int sync() override {
    ++flushes;
    return std::stringbuf::sync();
  }
};

TEST(Progress, BatchesManyRoundsIntoOneWrite) {
  CountingBuffer buffer;
  std::ostream err(&buffer);
  Progress progress(err, 0);
  FollowedJob job = job_with(wire::JobState::RUNNING);
  job.status.rounds = 1000;
  job.rounds.resize(1000, job.rounds.front());
  progress.show(job);
  progress.show(job);
  EXPECT_EQ(buffer.flushes, 1);
  const std::string text = buffer.str();
  EXPECT_EQ(std::count(text.begin(), text.end(), '\n'), 1000);
}

TEST(Progress, ReportsEachPauseOnce) {
  std::ostringstream err;
  Progress progress(err, 0);
  FollowedJob job = job_with(wire::JobState::PAUSED);
  progress.show(job);
  job.status.notice = "something";
  progress.show(job);
  progress.show(job);
  const std::string paused = "job j: paused; resume it with: gradmill job resume j\n";
  EXPECT_EQ(err.str(), "round 1/2, accuracy 0.5000\n" + paused + "something\n");
  err.str("");
  job.status.state = wire::JobState::RUNNING;
  progress.show(job);
  EXPECT_EQ(err.str(), "");
  job.status.state = wire::JobState::PAUSED;
  progress.show(job);
  EXPECT_EQ(err.str(), paused);
}

TEST(Progress, ShowsThatAJobRecovers) {
  std::ostringstream lines;
  Progress(lines, 0).show(job_with(wire::JobState::RECOVERING));
  EXPECT_NE(lines.str().find("job j: recovering"), std::string::npos);
  std::ostringstream terminal;
  Progress(terminal, 80).show(job_with(wire::JobState::RECOVERING));
  EXPECT_EQ(terminal.str().find("\rjob j: recovering"), 0U);
}

TEST(Progress, AFailingStreamDoesNotThrow) {
  std::ofstream closed;
  closed.exceptions(std::ios::badbit);
  Progress(closed, 80).show(job_with(wire::JobState::RUNNING));
  EXPECT_TRUE(closed.bad());
}

TEST(Progress, ToleratesOutOfRangeCounts) {
  constexpr std::int32_t kLeast = std::numeric_limits<std::int32_t>::min();
  constexpr std::int64_t kMost = std::numeric_limits<std::int64_t>::max();
  FollowedJob training = job_with(wire::JobState::RUNNING);
  training.status.round = training.status.rounds = training.status.shards = kLeast;
  training.status.shards_done = std::numeric_limits<std::int32_t>::max();
  FollowedJob prediction = training;
  prediction.status.__isset.prediction = true;
  prediction.status.work_total = -1;
  for (const std::int64_t done : {-kMost, kMost}) {
    prediction.status.work_done = done;
    training.status.progress = prediction.status.progress = static_cast<double>(done);
    for (const unsigned columns : {0U, 80U}) {
      std::ostringstream err;
      Progress progress(err, columns);
      progress.show(training);
      progress.show(prediction);
      EXPECT_EQ(err.str().find("\rrow ") != std::string::npos, columns > 0);
    }
  }
}

}  // namespace
}  // namespace gradmill::client
