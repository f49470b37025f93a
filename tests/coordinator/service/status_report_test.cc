#include "coordinator/service/status_report.h"

#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TTransportUtils.h>

#include "ml/learners/mlp/mlp_learner.h"
#include "protocol/specification_check.h"

namespace gradmill::coordinator {
namespace {

/// The RPC frame limit, less the envelope.
constexpr std::uint32_t kMessageBytes = (8U << 20U) - 1000;

std::uint32_t size_of_message(const wire::JobStatus& status) {
  apache::thrift::protocol::TBinaryProtocol nowhere(
      std::make_shared<apache::thrift::transport::TNullTransport>());
  return status.write(&nowhere);
}

TEST(RoundReports, AreSplitAcrossResponses) {
  constexpr std::int32_t kRounds = 10'000;
  std::vector<RoundReport> rounds(kRounds);
  for (std::uint32_t n = 0; n < kRounds; ++n) {
    rounds[n].round = n + 1;
    rounds[n].tasks.resize(20);
  }
  std::int32_t known = 0;
  for (int responses = 1; known < kRounds; ++responses) {
    ASSERT_LT(responses, 10);
    wire::JobStatus response;
    wire::ResponseBudget budget;
    add_rounds(response, {rounds.begin() + known, rounds.end()}, budget);
    EXPECT_LE(size_of_message(response), kMessageBytes);
    ASSERT_FALSE(response.finished.empty());
    EXPECT_EQ(response.finished.front().round, known + 1);
    known += static_cast<std::int32_t>(response.finished.size());
  }
}

TEST(RoundReports, TruncateTheTasksOfAHugeRound) {
  RoundReport round;
  for (std::uint32_t shard = 0; shard < kShardsMax; ++shard) {
    round.tasks.push_back({.shard = shard, .node = std::string(253, 'h') + ":1"});
  }
  wire::JobStatus response;
  wire::ResponseBudget budget;
  add_rounds(response, {round}, budget);
  EXPECT_LE(size_of_message(response), kMessageBytes);
  ASSERT_EQ(response.finished.size(), 1U);
  EXPECT_GT(response.finished[0].tasks.size(), 20'000U);
  EXPECT_EQ(response.finished[0].tasks[0].shard, 1);
}

TEST(RoundReports, AreCappedByRoundsAndTasks) {
  Job job;
  job.durable.summary.round = 25'000;
  job.definition.shard_rows.resize(7);
  EXPECT_EQ(reports_due(job, {}), 10'000U);
  EXPECT_EQ(reports_due(job, {.job = "job", .rounds_known = 20'000}), 5'000U);
  EXPECT_EQ(reports_due(job, {.job = "job", .rounds_known = 30'000}), 0U);
  EXPECT_EQ(reports_due(job, {.job = "job", .with_tasks = true}), 20'000U / 7 + 1);
  job.definition.shard_rows.resize(60'000);
  EXPECT_EQ(reports_due(job, {.job = "job", .with_tasks = true}), 1U);
}

class StatusReport : public testing::Test {
 protected:
  StatusReport() {
    job_.definition = {specification_, {10'000}};
    job_.durable.summary.round = 1;
    job_.durable.summary.rounds = 4;
  }

  [[nodiscard]] wire::JobStatus status(bool with_curves = false) const {
    wire::ResponseBudget budget;
    return report_status(job_, activity_, {}, with_curves, budget);
  }

  std::shared_ptr<JobSpecification> specification_ = std::make_shared<JobSpecification>();
  Job job_;
  JobActivity activity_;
};

TEST_F(StatusReport, ProgressCountsRoundsAndIsCompleteAfterAnEarlyStop) {
  EXPECT_EQ(status().progress, 0.25);
  job_.state = JobState::kSucceeded;
  EXPECT_EQ(status().progress, 1);
}

TEST_F(StatusReport, ProgressCountsPredictedRows) {
  specification_->plan.emplace<PredictionPlan>();
  job_.durable.summary = {.kind = "prediction", .rows = 200, .rows_done = 150};
  EXPECT_EQ(status().progress, 0.75);
}

TEST_F(StatusReport, IncludesUnfinishedFits) {
  specification_->plan.emplace<EnsemblePlan>().portfolio.candidates = {
      std::make_shared<const ml::MlpLearner>(ml::TrainingConfig{.topology = {{2, 2, 2}}})};
  activity_.fits = {{1, "node:1", {0.5, {{1, 0.9, 0.4}, {2, 0.7, 0.3}}, {{{1, 1, 0.9}}, {3}}}},
                    {2, "", {1}}};
  const wire::JobStatus brief = status();
  EXPECT_EQ(brief.fits.at(0).fit, 2);
  EXPECT_THAT(brief.fits.at(0).curve,
              testing::ElementsAre(testing::Field(&wire::EpochMetrics::epoch, 2)));
  EXPECT_EQ(status(true).fits.at(0).curve.size(), 2U);
  EXPECT_FALSE(brief.fits.at(0).__isset.training_log);
  EXPECT_EQ(status(true).fits.at(0).training_log.losses.size(), 1U);
}

}  // namespace
}  // namespace gradmill::coordinator
