#include "client/report/profile.h"

#include <sstream>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "client/report/ensemble_profile.h"
#include "client/report/profile_table.h"

namespace gradmill::client {
namespace {

using testing::HasSubstr;

wire::TaskReport task(std::int32_t shard,
                      const std::string& node,
                      double compute,
                      double transfer) {
  wire::TaskReport report;
  report.shard = shard + 1;
  report.node = node;
  report.compute = compute;
  report.transfer = transfer;
  report.epochs = 2;
  return report;
}

wire::RoundReport round_of(std::int32_t number,
                           double seconds,
                           std::vector<wire::TaskReport> tasks) {
  wire::RoundReport round;
  round.round = number;
  round.seconds = seconds;
  round.tasks = std::move(tasks);
  return round;
}

wire::NodeReport node(const std::string& name, std::int64_t refused, std::int64_t failed) {
  wire::NodeReport report;
  report.node = name;
  report.refused = refused;
  report.failed = failed;
  return report;
}

wire::GetJobResponse job_of(std::vector<std::int64_t> shard_rows) {
  wire::GetJobResponse job;
  job.status.job_id = "j";
  job.shard_rows = std::move(shard_rows);
  return job;
}

TEST(Profile, OverlappingFitsAddUpToSlotTimeWithoutQueueing) {
  std::vector<wire::RoundReport> fits = {round_of(1, 10, {task(0, "a:1", 9, 1)}),
                                         round_of(2, 0, {task(1, "b:1", 9, 1)}),
                                         round_of(3, 10, {task(2, "a:1", 10, 0)})};
  fits[2].tasks[0].wait = 10;
  std::ostringstream text;
  write_ensemble_profile(text, "j", fits, Format::kText);
  EXPECT_THAT(text.str(), HasSubstr("BEST EPOCH"));
  EXPECT_THAT(text.str(),
              HasSubstr("  3  a:1            2  10.000   10.000     0.000\n"
                        "all  a:1            -       -   19.000     1.000\n"));
  EXPECT_THAT(
      text.str(),
      HasSubstr("28.00 s of compute + 2.00 s of transfer = 20.00 s elapsed x 1.50 busy slots"));
}

TEST(Profile, BreaksDownTotalNodeTime) {
  // Two nodes for two seconds: 1 + 0.5 of compute, 0.25 + 0.25 of transfer, 0.1 of averaging each.
  const wire::GetJobResponse job = job_of({100, 50});
  wire::RoundReport round = round_of(1, 2, {task(0, "a:1", 1, 0.25), task(1, "b:1", 0.5, 0.25)});
  round.aggregate = 0.1;
  round.validate = 0.7;
  const JobProfile profile = compute_profile(job, {}, {round});
  ASSERT_EQ(profile.nodes.size(), 2U);
  EXPECT_DOUBLE_EQ(profile.nodes[0].wait, 0.65);
  EXPECT_DOUBLE_EQ(profile.nodes[1].wait, 1.15);
  EXPECT_EQ(profile.rows, 300U);
  EXPECT_DOUBLE_EQ(profile.baseline_rate, 200);
  EXPECT_DOUBLE_EQ(profile.rate, 150);
  EXPECT_DOUBLE_EQ(profile.speedup(), 0.75);
  EXPECT_DOUBLE_EQ(profile.compute_share, 1.5 / 4);
  EXPECT_DOUBLE_EQ(profile.transfer_share, 0.5 / 4);
  EXPECT_DOUBLE_EQ(profile.wait_share, 1.8 / 4);
  EXPECT_DOUBLE_EQ(profile.aggregate_share, 0.2 / 4);
  EXPECT_DOUBLE_EQ(profile.validate, 0.7);
}

TEST(Profile, CountsNodeWithoutTasksAsWaiting) {
  const wire::GetJobResponse job = job_of({10});
  const JobProfile profile = compute_profile(
      job, {}, {round_of(1, 1, {task(0, "a:1", 1, 0)}), round_of(2, 3, {task(0, "b:1", 3, 0)})});
  EXPECT_DOUBLE_EQ(profile.nodes[0].wait, 3);
  EXPECT_DOUBLE_EQ(profile.nodes[1].wait, 1);
  EXPECT_DOUBLE_EQ(profile.speedup(), 1);
}

TEST(Profile, CountsRowsOfStepBasedJobs) {
  ml::TrainingConfig rule;
  rule.steps_per_round = 5;
  rule.batch_size = 16;
  EXPECT_EQ(compute_profile(job_of({1000}), rule, {round_of(1, 1, {task(0, "a:1", 1, 0)})}).rows,
            80U);
}

std::string advice(const wire::GetJobResponse& job, const std::vector<wire::RoundReport>& rounds) {
  return tuning_advice(compute_profile(job, {}, rounds), job);
}

TEST(Profile, AdviceAddressesLargestOverhead) {
  const wire::GetJobResponse two = job_of({10, 10});
  EXPECT_EQ(advice(two, {}), "No round has completed yet.");
  EXPECT_THAT(advice(two, {round_of(1, 2, {task(0, "a:1", 1, 0), task(1, "a:1", 1, 0)})}),
              HasSubstr("One node did all the work"));
  EXPECT_THAT(
      advice(two,
             {round_of(1, 0.01, {task(0, "a:1", 0.001, 0.009), task(1, "b:1", 0.001, 0.009)})}),
      HasSubstr("computes only 1.00 ms per round"));
  EXPECT_THAT(advice(two, {round_of(1, 1, {task(0, "a:1", 0.95, 0), task(1, "b:1", 0.95, 0)})}),
              HasSubstr("up to one for each of the 2 shards"));
  EXPECT_THAT(advice(two, {round_of(1, 1, {task(0, "a:1", 0.5, 0.4), task(1, "b:1", 0.5, 0.4)})}),
              HasSubstr("Transfer took 40 %"));
  wire::RoundReport averaged = round_of(1, 1, {task(0, "a:1", 0.5, 0), task(1, "b:1", 0.5, 0)});
  averaged.aggregate = 0.5;
  EXPECT_THAT(advice(two, {averaged}), HasSubstr("averaging took 50 %"));
}

TEST(Profile, AdviceExplainsIdleNodes) {
  EXPECT_THAT(
      advice(job_of({10}),
             {round_of(1, 1, {task(0, "a:1", 1, 0)}), round_of(2, 1, {task(0, "b:1", 1, 0)})}),
      HasSubstr("1 shard keeps no more than 1 of 2 nodes busy"));
  EXPECT_THAT(
      advice(job_of({10, 10, 10}),
             {round_of(1, 2, {task(0, "a:1", 1, 0), task(1, "a:1", 1, 0), task(2, "b:1", 1, 0)})}),
      HasSubstr("do not divide evenly among 2 nodes"));
  EXPECT_THAT(
      advice(job_of({10, 10}), {round_of(1, 2, {task(0, "a:1", 2, 0), task(1, "b:1", 1, 0)})}),
      HasSubstr("2.0 times as long"));
  EXPECT_THAT(
      advice(job_of({10, 10}), {round_of(1, 2, {task(0, "a:1", 1, 0), task(1, "b:1", 1, 0)})}),
      HasSubstr("other jobs"));
  wire::GetJobResponse job = job_of({10, 10});
  job.status.nodes = {node("a:1", 3, 1), node("b:1", 4, 2)};
  const std::vector<wire::RoundReport> rounds = {
      round_of(1, 2, {task(0, "a:1", 1, 0), task(1, "b:1", 1, 0)})};
  EXPECT_THAT(advice(job, rounds),
              HasSubstr("simulated load refused 7 task attempts, 4 of them at b:1"));
  job.status.nodes[1].refused = 0;
  job.status.nodes[1].failed = 6;
  EXPECT_THAT(advice(job, rounds), HasSubstr("7 tasks failed or were lost, 6 of them at b:1"));
}

TEST(ProfileTable, ShowsFirstAndLastRoundsAndAllInJson) {
  const wire::GetJobResponse job = job_of({10, 10});
  std::vector<wire::RoundReport> rounds;
  for (std::int32_t n = 1; n <= 30; ++n) {
    rounds.push_back(round_of(n, 1, {task(0, "a:1", 0.9, 0), task(1, "b:1", 0.9, 0.05)}));
  }
  const JobProfile profile = compute_profile(job, {}, rounds);
  std::ostringstream text;
  write_profile(text, job, profile, Format::kText);
  EXPECT_THAT(text.str(), HasSubstr("\n    5  coordinator"));
  EXPECT_THAT(text.str(), testing::Not(HasSubstr("\n    6  ")));
  EXPECT_THAT(text.str(), HasSubstr("\n   26  a:1"));
  EXPECT_THAT(text.str(), HasSubstr("speed-up 1.80 with 2 nodes"));
  std::ostringstream output;
  write_profile(output, job, profile, Format::kJson);
  const auto parsed = nlohmann::json::parse(output.str());
  EXPECT_EQ(parsed.at("rounds").size(), 30U);
  EXPECT_NEAR(parsed.at("speedup").get<double>(), 1.8, 1e-9);
  EXPECT_DOUBLE_EQ(parsed.at("rounds")[3].at("nodes")[1].at("transfer"), 0.05);
}

}  // namespace
}  // namespace gradmill::client
