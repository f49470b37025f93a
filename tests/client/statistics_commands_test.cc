#include <array>
#include <atomic>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "client/commands/commands.h"
#include "client/fake_coordinator.h"
#include "client/report/formatting.h"

namespace gradmill::client {
namespace {

wire::DurationStatistics durations(const std::array<double, 6>& seconds) {
  wire::DurationStatistics all;
  all.__set_mean(seconds[0]);
  all.__set_sd(seconds[1]);
  all.__set_p50(seconds[2]);
  all.__set_p90(seconds[3]);
  all.__set_p95(seconds[4]);
  all.__set_p99(seconds[5]);
  return all;
}

wire::QueryStatistics queries() {
  wire::QueryStatistics all;
  all.queries = 42;
  all.rows = 4200;
  all.seconds = 4;
  all.queries_per_second = 12.5;
  all.rows_per_second = 1250;
  all.queue_seconds = durations({0.0012, 0.00034, 0.001, 0.002, 0.003, 0.004});
  all.compute_seconds = durations({1.25e-6, 1e-7, 9e-7, 2e-6, 3e-6, 4e-6});
  all.total_seconds = durations({0.5, 0, 0.5, 1, 1.5, 100});
  return all;
}

class StatisticsCommands : public testing::Test {
 protected:
  int run(const std::vector<std::string>& words) {
    out_.str("");
    link_.calls.clear();
    return client::run(request_of(words), link_.client(), {out_, err_, 0, interrupted_});
  }
  nlohmann::json json() const { return nlohmann::json::parse(out_.str()); }

  FakeCoordinator link_;
  std::ostringstream out_;
  std::ostringstream err_;
  std::atomic<bool> interrupted_ = false;
};

TEST_F(StatisticsCommands, JobStatsPrintTableOrJson) {
  link_.statistics_of_job.state = wire::JobState::RUNNING;
  link_.statistics_of_job.kind = "prediction";
  link_.statistics_of_job.__set_tasks(queries());
  link_.summaries.emplace_back().job_id = "j";
  EXPECT_EQ(run({"job", "stats", "latest"}), 0);
  EXPECT_EQ(link_.calls, (std::vector<std::string>{"jobs 1", "job statistics j"}));
  EXPECT_EQ(out_.str(),
            "job j, running: 42 batches, 4200 rows in 4.00 s\n"
            "1050.0 rows per second overall (10.5 batches/s), "
            "1250.0 over the last 10 s (12.5 batches/s)\n"
            "TIME        MEAN      SD      P50      P90      P95      P99\n"
            "queue    1.20 ms  340 us  1.00 ms  2.00 ms  3.00 ms  4.00 ms\n"
            "compute  1.25 us  100 ns   900 ns  2.00 us  3.00 us  4.00 us\n"
            "total     500 ms    0 ns   500 ms   1.00 s   1.50 s    100 s\n");
  EXPECT_EQ(run({"job", "stats", "j", "--format", "json"}), 0);
  EXPECT_EQ(json().at("job_id"), "j");
  EXPECT_EQ(json().at("kind"), "prediction");
  EXPECT_EQ(json().at("state"), "running");
  const nlohmann::json tasks = json().at("tasks");
  EXPECT_EQ(tasks.at("queries"), 42);
  EXPECT_EQ(tasks.at("rows"), 4200);
  EXPECT_EQ(tasks.at("queries_per_second"), 12.5);
  EXPECT_EQ(tasks.at("queue_seconds").at("sd"), 0.00034);
  EXPECT_EQ(tasks.at("total_seconds").at("p99"), 100);
}

TEST_F(StatisticsCommands, EndedJobOmitsCurrentRate) {
  link_.statistics_of_job.state = wire::JobState::SUCCEEDED;
  link_.statistics_of_job.kind = "training";
  link_.statistics_of_job.__set_tasks(queries());
  EXPECT_EQ(run({"job", "stats", "j"}), 0);
  EXPECT_EQ(out_.str().find("job j, succeeded: 42 tasks, 4200 rows in 4.00 s\n"
                            "1050.0 rows per second overall (10.5 tasks/s)\n"),
            0U)
      << out_.str();
  link_.statistics_of_job.__isset.tasks = false;
  EXPECT_EQ(run({"job", "stats", "j"}), 0);
  EXPECT_EQ(out_.str(), "job j, succeeded: - (no statistics were recorded)\n");
  EXPECT_EQ(run({"job", "stats", "j", "--format", "json"}), 0);
  EXPECT_TRUE(json().at("tasks").is_null());
}

TEST_F(StatisticsCommands, ModelStatsSeparateOnlineAndBatchPredictions) {
  link_.statistics_of_model.model = "m";
  link_.statistics_of_model.version = 3;
  link_.statistics_of_model.requests = queries();
  EXPECT_EQ(run({"model", "stats", "m@champion"}), 0);
  EXPECT_EQ(link_.calls, std::vector<std::string>{"model statistics m@champion"});
  EXPECT_EQ(out_.str().find("model m@3, online predictions: 42 requests, 4200 rows in "), 0U)
      << out_.str();
  EXPECT_NE(out_.str().find("\nmodel m@3, prediction jobs: none so far\n"), std::string::npos)
      << out_.str();
  EXPECT_NE(err_.str().find("gradmill serve are not included"), std::string::npos);
  EXPECT_EQ(run({"model", "stats", "m", "--format", "json"}), 0);
  EXPECT_EQ(json().at("model"), "m");
  EXPECT_EQ(json().at("version"), 3);
  EXPECT_EQ(json().at("requests").at("compute_seconds").at("p50"), 9e-7);
  EXPECT_TRUE(json().at("batches").at("compute_seconds").at("p50").is_null());
}

TEST_F(StatisticsCommands, CoordinatorStatusOmitsZeroCounts) {
  link_.coordinator_status.version = "1.2";
  link_.coordinator_status.uptime_seconds = 7200;
  link_.coordinator_status.policy = "random";
  link_.coordinator_status.epoch = 3;
  link_.coordinator_status.stored_bytes = 1'500'000;
  link_.coordinator_status.space = {{"files", 1'500'000}, {"jobs", 0}, {"database", 1200}};
  link_.coordinator_status.jobs = {{"failed", 0}, {"running", 2}, {"succeeded", 5}};
  link_.coordinator_status.nodes = {{"alive", 0}};
  EXPECT_EQ(run({"coordinator", "show"}), 0);
  EXPECT_EQ(out_.str(),
            "version:          1.2\n"
            "uptime:           2.0 h\n"
            "policy:           random\n"
            "epoch:            3\n"
            "blob store size:  1.5 MB\n"
            "space used:       database 1.2 kB, files 1.5 MB\n"
            "jobs:             2 running, 5 succeeded\n"
            "nodes:            -\n");
}

TEST(DurationText, ChoosesUnitByMagnitude) {
  EXPECT_EQ(duration_text(0), "0 ns");
  EXPECT_EQ(duration_text(17e-9), "17 ns");
  EXPECT_EQ(duration_text(999.4e-9), "999 ns");
  EXPECT_EQ(duration_text(999.6e-9), "1.00 us");
  EXPECT_EQ(duration_text(12.34e-6), "12.3 us");
  EXPECT_EQ(duration_text(99.96e-6), "100 us");
  EXPECT_EQ(duration_text(0.0123), "12.3 ms");
  EXPECT_EQ(duration_text(0.9996), "1.00 s");
  EXPECT_EQ(duration_text(12'345), "12345 s");
}

}  // namespace
}  // namespace gradmill::client
