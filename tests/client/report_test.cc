#include "client/report/report.h"

#include <sstream>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "client/report/metric_output.h"
#include "wire/task_convert.h"

namespace gradmill::client {
namespace {

FollowedJob reported_job(wire::JobState::type state) {
  FollowedJob job;
  job.status.job_id = "j";
  job.status.state = state;
  job.status.rounds = 2;
  job.status.shards = 1;
  job.status.reason = "a_reason";
  job.status.message = "a message";
  wire::NodeReport& node = job.status.nodes.emplace_back();
  node.node = "h:1";
  node.tasks = 2;
  node.refused = 1;
  wire::RoundReport& round = job.rounds.emplace_back();
  round.round = 1;
  round.__set_validation_error(0.5);
  round.seconds = 0.25;
  round.aggregate = 0.1;
  round.validate = 0.2;
  wire::TaskReport& task = round.tasks.emplace_back();
  task.shard = 1;
  task.node = "h:1";
  task.transfer = 1;
  task.compute = 2;
  task.wait = 3;
  task.epochs = 4;
  task.loss = 5;
  task.attempts = 6;
  return job;
}

TEST(Report, TextResultContainsOnlyFinalError) {
  std::ostringstream out;
  write_result(out, reported_job(wire::JobState::SUCCEEDED), Format::kText);
  EXPECT_EQ(out.str(), "final validation error: 0.500000\n");
  std::ostringstream failed;
  write_result(failed, reported_job(wire::JobState::FAILED), Format::kText);
  EXPECT_EQ(failed.str(), "");
}

TEST(Report, JsonResultIsOneObject) {
  std::ostringstream out;
  write_result(out, reported_job(wire::JobState::FAILED), Format::kJson);
  const nlohmann::json result = nlohmann::json::parse(out.str());
  EXPECT_EQ(result.at("job_id"), "j");
  EXPECT_EQ(result.at("state"), "failed");
  EXPECT_EQ(result.at("reason"), "a_reason");
  EXPECT_EQ(result.at("validation_error"), 0.5);
  EXPECT_EQ(result.at("rounds").at(0).at("seconds"), 0.25);
  EXPECT_EQ(result.at("nodes").at(0).at("refused"), 1);
  EXPECT_TRUE(result.at("parameters_sha256").is_null());
}

TEST(Report, JsonResultHasTheCurvesOfAnImageNetwork) {
  FollowedJob job = reported_job(wire::JobState::SUCCEEDED);
  job.status.kind = "cnn";
  job.rounds[0].tasks[0].curve = {wire::to_wire(ml::EpochMetrics{1, 2, 0.5, 3, 0.75})};
  std::ostringstream out;
  write_result(out, job, Format::kJson);
  EXPECT_EQ(
      nlohmann::json::parse(out.str()).at("epochs").at(0).dump(),
      R"({"accuracy":0.5,"epoch":1,"loss":2.0,"training_accuracy":0.25,"validation_loss":3.0})");
}

TEST(Report, NamesTheModelThatFineTuningKept) {
  EXPECT_EQ(fine_tuning_text({{"frozen_error", 0.2}, {"fine_tuned_error", 0.1}}),
            "validation error: frozen 0.2, fine-tuned 0.1; kept the fine-tuned model");
  EXPECT_EQ(fine_tuning_text({{"frozen_auc", 0.9}, {"fine_tuned_auc", 0.8}}),
            "validation auc: frozen 0.9, fine-tuned 0.8; kept the frozen model");
  EXPECT_EQ(fine_tuning_text({{"frozen_error", 0},
                              {"fine_tuned_error", 0},
                              {"frozen_log_loss", 0.2},
                              {"fine_tuned_log_loss", 0.1}}),
            "validation log_loss: frozen 0.2, fine-tuned 0.1; kept the fine-tuned model");
  EXPECT_EQ(fine_tuning_text({{"accuracy", 0.9}}), "");
}

TEST(Report, RoundsThatWereNotValidatedHaveNoError) {
  FollowedJob job = reported_job(wire::JobState::SUCCEEDED);
  job.rounds.insert(job.rounds.begin(), job.rounds.front());
  job.rounds.front().__isset.validation_error = false;
  job.rounds.back().round = 2;
  std::ostringstream out;
  write_result(out, job, Format::kJson);
  const nlohmann::json result = nlohmann::json::parse(out.str());
  EXPECT_TRUE(result.at("rounds").at(0).at("validation_error").is_null());
  EXPECT_EQ(result.at("rounds").at(1).at("validation_error"), 0.5);
  EXPECT_EQ(result.at("validation_error"), 0.5);
}

/// A job of two rounds of which the first is the best so far.
FollowedJob stopped_early() {
  FollowedJob job = reported_job(wire::JobState::SUCCEEDED);
  job.rounds.push_back(job.rounds.front());
  job.rounds.back().round = 2;
  job.rounds.back().validation_error = 0.75;
  job.status.__set_best_round(1);
  return job;
}

TEST(Report, EarlyStoppingReportsBestRound) {
  const FollowedJob job = stopped_early();
  EXPECT_EQ(result_round(job), &job.rounds.front());
  std::ostringstream text;
  write_result(text, job, Format::kText);
  EXPECT_EQ(text.str(), "best round: 1\nfinal validation error: 0.500000\n");
  std::ostringstream out;
  write_result(out, job, Format::kJson);
  const nlohmann::json result = nlohmann::json::parse(out.str());
  EXPECT_EQ(result.at("validation_error"), 0.5);
  EXPECT_EQ(result.at("best_round"), 1);
  EXPECT_EQ(result.at("rounds").size(), 2U);
}

TEST(Report, ReportsLastRoundByDefault) {
  FollowedJob job = stopped_early();
  job.status.best_round = 0;
  job.status.__isset.best_round = false;
  EXPECT_EQ(result_round(job), &job.rounds.back());
  std::ostringstream out;
  write_result(out, job, Format::kJson);
  const nlohmann::json result = nlohmann::json::parse(out.str());
  EXPECT_EQ(result.at("validation_error"), 0.75);
  EXPECT_FALSE(result.contains("best_round"));
  job.rounds.clear();
  EXPECT_EQ(result_round(job), nullptr);
}

TEST(Report, TimingCsvHasRowPerRoundAndTask) {
  EXPECT_EQ(
      timing_csv(reported_job(wire::JobState::SUCCEEDED).rounds),
      "row,round,shard,node,seconds,transfer,compute,wait,aggregate,validate,epochs,loss,attempts\n"
      "round,1,,,0.250000,1.000000,2.000000,3.000000,0.100000,0.200000,,,\n"
      "task,1,1,h:1,6.000000,1.000000,2.000000,3.000000,,,4,5.000000,6\n");
}

TEST(Report, TimingCsvQuotesNodeNames) {
  wire::RoundReport round;
  round.round = 1;
  round.tasks.resize(1);
  round.tasks[0].shard = 1;
  round.tasks[0].node = "a,\"b\"\n:1";
  EXPECT_NE(timing_csv({round}).find("\ntask,1,1,\"a,\"\"b\"\"\\x0a:1\",0"), std::string::npos)
      << timing_csv({round});
}

}  // namespace
}  // namespace gradmill::client
