#include "client/commands/job_commands.h"

#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <sstream>
#include <string>
#include <utility>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/durable_file.h"
#include "client/commands/commands.h"
#include "client/fake_coordinator.h"
#include "model/formats/model_file.h"
#include "model/formats/small_model.h"
#include "wide_tables.h"

namespace gradmill::client {
namespace {

constexpr std::int64_t kSubmitted = 1'700'000'000'000;

wire::JobSummary summary(const std::string& id) {
  wire::JobSummary job;
  job.job_id = id;
  job.kind = "training";
  job.state = wire::JobState::RUNNING;
  job.weight = 1;
  job.work_done = job.round = 3;
  job.work_total = job.rounds = 10;
  job.work_unit = "rounds";
  job.shards = 11;
  job.__set_validation_error(0.25);
  job.submitted = kSubmitted;
  return job;
}

wire::ControlJobResponse control_response(wire::JobState::type state, const std::string& asked) {
  wire::ControlJobResponse job;
  job.state = state;
  job.pending_command = asked;
  return job;
}

class JobCommandsTest : public testing::Test {
 protected:
  JobCommandsTest() { link_.summaries = {summary("newest"), summary("older")}; }

  int run(const std::vector<std::string>& words) { return run(request_of(words)); }
  int run(const Request& request) {
    out_.str("");
    err_.str("");
    link_.calls.clear();
    return client::run(request, link_.client(), {out_, err_, 0, interrupted_});
  }
  /// Runs the request and returns the code and message of the error that it throws.
  std::pair<ErrorCode, std::string> failure(const Request& request) {
    try {
      static_cast<void>(run(request));
    } catch (const Error& error) {
      return {error.code(), error.what()};
    }
    return {ErrorCode::kCancelled, "no error"};
  }
  nlohmann::json json() const { return nlohmann::json::parse(out_.str()); }

  static ControlJobRequest control(JobCommand command) {
    ControlJobRequest request;
    request.job = "j";
    request.command = command;
    return request;
  }

  FakeCoordinator link_;
  std::ostringstream out_;
  std::ostringstream err_;
  std::atomic<bool> interrupted_ = false;
};

TEST_F(JobCommandsTest, ListFiltersByStateBeforeTheLimit) {
  link_.summaries[1].state = wire::JobState::FAILED;
  EXPECT_EQ(run({"job", "list", "--state", "failed", "--limit", "1", "--format", "json"}), 0);
  ASSERT_EQ(json().size(), 1U);
  EXPECT_EQ(json()[0].at("job_id"), "older");
}

TEST_F(JobCommandsTest, ListShowsTheQueryRateAndTheTimeLeft) {
  link_.summaries[0].rows_per_second = 640;
  link_.summaries[0].__set_seconds_left(42);
  EXPECT_EQ(run({"job", "list"}), 0);
  EXPECT_NE(out_.str().find("640.0  42 s"), std::string::npos) << out_.str();
}

TEST_F(JobCommandsTest, ListShowsProgressWithinASingleFit) {
  link_.summaries[0].kind = "cnn";
  link_.summaries[0].work_unit = "";
  link_.summaries[0].progress = 0.375;
  EXPECT_EQ(run({"job", "list"}), 0);
  EXPECT_NE(out_.str().find(" 37 %"), std::string::npos) << out_.str();
}

TEST_F(JobCommandsTest, ListPrintsTableOrJsonArray) {
  const WideTables wide;
  link_.summaries[0].metric = {{"auc", 0.25}};
  link_.summaries[0].priority = -5;
  link_.summaries[0].weight = 7;
  link_.summaries[1].state = wire::JobState::FAILED;
  link_.summaries[1].__isset.validation_error = false;
  link_.summaries[1].reason = "diverged";
  link_.summaries[1].ended = kSubmitted + 1234;
  link_.summaries[1].__set_seconds(1.234);
  link_.summaries[1].tasks = 33;
  EXPECT_EQ(run({"job", "list"}), 0);
  EXPECT_EQ(link_.calls, std::vector<std::string>{"jobs 20"});
  std::istringstream lines(out_.str());
  std::string line;
  std::getline(lines, line);
  EXPECT_EQ(
      line.find("JOB     KIND      STATE    PRIORITY  WEIGHT  DONE  SHARDS  TASKS  SCORE       "
                "MODEL  SUBMITTED"),
      0U)
      << line;
  std::getline(lines, line);
  EXPECT_EQ(
      line.find("newest  training  running        -5       7  3/10      11      0  auc 0.2500  "
                "-      2023-11-1"),
      0U)
      << line;
  std::getline(lines, line);
  EXPECT_EQ(
      line.find("older   training  failed          0       1  3/10      11     33  -           "
                "-      2023-11-1"),
      0U)
      << line;
  EXPECT_TRUE(line.ends_with("  1.2 s       -     -  diverged  -     -")) << line;

  EXPECT_EQ(run({"job", "ls", "--limit", "1", "--format", "json"}), 0);
  EXPECT_EQ(json().size(), 1U);
  EXPECT_EQ(json()[0].at("job_id"), "newest");
  EXPECT_EQ(json()[0].at("kind"), "training");
  EXPECT_EQ(json()[0].at("state"), "running");
  EXPECT_EQ(json()[0].at("round"), 3);
  EXPECT_EQ(json()[0].at("validation_error"), 0.25);
  EXPECT_EQ(json()[0].at("submitted"), "2023-11-14T22:13:20.000Z");
  EXPECT_TRUE(json()[0].at("ended").is_null());
  EXPECT_TRUE(json()[0].at("seconds").is_null());
  EXPECT_EQ(json()[0].at("tasks"), 0);
}

TEST_F(JobCommandsTest, EmptyListPrintsHeaderOrEmptyArray) {
  link_.summaries.clear();
  EXPECT_EQ(run({"job", "list", "--limit", "0"}), 0);
  EXPECT_EQ(link_.calls, std::vector<std::string>{"jobs 0"});
  EXPECT_EQ(out_.str().find("JOB  KIND"), 0U);
  EXPECT_EQ(run({"job", "list", "--format", "json"}), 0);
  EXPECT_EQ(json(), nlohmann::json::array());
}

TEST_F(JobCommandsTest, SchedulingIsShownOrSet) {
  SchedulingRequest request;
  EXPECT_EQ(run(request), 0);
  EXPECT_EQ(out_.str(), "scheduling: global\n");
  EXPECT_EQ(link_.calls, std::vector<std::string>{"scheduling"});
  request.mode = SchedulingMode::kLocal;
  request.format = Format::kJson;
  EXPECT_EQ(run(request), 0);
  EXPECT_EQ(link_.calls, std::vector<std::string>{"schedule local"});
  EXPECT_EQ(json().at("scheduling"), "local");
}

TEST_F(JobCommandsTest, ExplainPrintsEveryNode) {
  link_.explanation.state = wire::JobState::RUNNING;
  link_.explanation.scheduling = wire::SchedulingMode::LOCAL;
  link_.explanation.waiting = 2;
  link_.explanation.kind = "training";
  link_.explanation.nodes.resize(2);
  link_.explanation.nodes[0].node = "a:1";
  link_.explanation.nodes[0].attempts = 1;
  link_.explanation.nodes[0].queued = 3;
  link_.explanation.nodes[0].tasks = 7;
  link_.explanation.nodes[0].__set_recent_share(0.75);
  link_.explanation.nodes[0].message = "has 1 task at work";
  link_.explanation.nodes[1].node = "b:1";
  link_.explanation.nodes[1].reason = "other_jobs_node";
  link_.explanation.nodes[1].message = "it belongs to job k (local scheduling)";
  EXPECT_EQ(run({"job", "show", "--explain", "j"}), 0);
  EXPECT_EQ(link_.calls, std::vector<std::string>{"explain j"});
  EXPECT_NE(out_.str().find("job j: running, scheduling local, 2 tasks queued"), std::string::npos);
  EXPECT_NE(out_.str().find("75 %  has 1 task at work"), std::string::npos) << out_.str();
  EXPECT_NE(out_.str().find("other_jobs_node: it belongs to job k"), std::string::npos);
  EXPECT_EQ(run({"job", "show", "--explain", "j", "--format", "json"}), 0);
  EXPECT_EQ(json().at("kind"), "training");
  EXPECT_EQ(json().at("nodes")[0].at("queued"), 3);
  EXPECT_EQ(json().at("nodes")[0].at("recent_share"), 0.75);
  EXPECT_TRUE(json().at("nodes")[1].at("recent_share").is_null());
  EXPECT_EQ(json().at("nodes")[1].at("reason"), "other_jobs_node");
}

TEST_F(JobCommandsTest, LatestIsTheNewestJob) {
  EXPECT_EQ(run({"job", "show", "latest"}), 0);
  EXPECT_EQ(link_.calls, (std::vector<std::string>{"jobs 1", "job newest"}));
  link_.summaries.clear();
  EXPECT_EQ(failure(request_of({"job", "show", "latest"})),
            std::pair(ErrorCode::kNotFound, std::string("there are no jobs yet")));
}

TEST_F(JobCommandsTest, ShowPrintsStatusAndSpecification) {
  link_.details.status.job_id = "j";
  link_.details.status.state = wire::JobState::PAUSED;
  link_.details.status.pending_command = "pause";
  link_.details.status.rounds = 9;
  link_.details.status.submitted = kSubmitted;
  link_.details.status.nodes.resize(1);
  link_.details.status.nodes[0].node = "h:1";
  link_.details.status.nodes[0].tasks = 5;
  JobSpecification& job = link_.details.specification;
  job.rounds()->rule.topology.units = {16, 24, 26};
  job.rounds()->rule.learning_rate = 0.5;
  job.rounds()->rule.epochs = 2;
  job.shards.assign(3, {sha256("one"), 1});
  EXPECT_EQ(run({"job", "show", "j"}), 0);
  for (const char* const line : {"state:                 paused\n",
                                 "requested:             pause\n",
                                 "topology:              16-24-26\n",
                                 "node:                  h:1: 5 tasks, 0 refused, 0 failed\n",
                                 "learning-rate:         0.5\n"}) {
    EXPECT_NE(out_.str().find(line), std::string::npos) << line << out_.str();
  }
  EXPECT_EQ(run({"job", "show", "j", "--format", "json"}), 0);
  EXPECT_EQ(json().at("state"), "paused");
  EXPECT_EQ(json().at("pending_command"), "pause");
  EXPECT_TRUE(json().at("parameters_sha256").is_null());
  EXPECT_EQ(json().at("specification").at("learning_rate"), 0.5);
  EXPECT_EQ(json().at("specification").at("optimizer"), "gd");
  EXPECT_EQ(json().at("specification").at("training_sha256")[0], sha256("one").hex());
}

TEST_F(JobCommandsTest, CancelAndPauseWaitForAcknowledgement) {
  link_.controls = {control_response(wire::JobState::RUNNING, "cancel"),
                    control_response(wire::JobState::CANCELLED, "cancel"),
                    control_response(wire::JobState::CANCELLED, "")};
  EXPECT_EQ(run(control(JobCommand::kCancel)), 0);
  EXPECT_EQ(link_.calls, std::vector<std::string>(3, "control j 0 1000"));
  EXPECT_EQ(link_.call_ids.size(), 1U);
  EXPECT_EQ(out_.str(), "job j: cancelled\n");
  link_.controls = {control_response(wire::JobState::RUNNING, "pause"),
                    control_response(wire::JobState::PAUSED, "")};
  ControlJobRequest pause = control(JobCommand::kPause);
  pause.format = Format::kJson;
  EXPECT_EQ(run(pause), 0);
  EXPECT_EQ(link_.calls.size(), 2U);
  EXPECT_EQ(json(),
            (nlohmann::json{{"job_id", "j"}, {"state", "paused"}, {"pending_command", ""}}));
}

TEST_F(JobCommandsTest, ResumeIsOneCall) {
  link_.controls = {control_response(wire::JobState::PENDING, "")};
  EXPECT_EQ(run(control(JobCommand::kResume)), 0);
  EXPECT_EQ(out_.str(), "job j: pending\n");
  EXPECT_EQ(link_.calls, std::vector<std::string>{"control j 2 1000"});
}

TEST_F(JobCommandsTest, AcknowledgementTimeoutNamesBusyNodes) {
  link_.controls = {control_response(wire::JobState::RUNNING, "pause")};
  link_.all_nodes.resize(2);
  link_.all_nodes[0].node = "h:1";
  link_.all_nodes[0].state = wire::NodeState::SUSPECT;
  link_.all_nodes[0].running = 2;
  link_.all_nodes[1].node = "h:2";
  EXPECT_EQ(failure(control(JobCommand::kPause)),
            std::pair(ErrorCode::kFailed,
                      std::string("job j: pause was requested but not acknowledged by all nodes "
                                  "after 30 s; nodes with tasks: h:1 (suspect)")));
  EXPECT_EQ(link_.calls.size(), 31U) << "30 polls and one status query";
}

TEST_F(JobCommandsTest, ReportsSupersededCommand) {
  link_.controls = {control_response(wire::JobState::RUNNING, "pause"),
                    control_response(wire::JobState::RUNNING, "")};
  EXPECT_EQ(failure(control(JobCommand::kPause)),
            std::pair(ErrorCode::kFailed,
                      std::string("job j is running: a later command superseded this one")));
}

TEST_F(JobCommandsTest, ResumeSucceedsIfJobFinishesBeforeResponse) {
  link_.controls = {control_response(wire::JobState::SUCCEEDED, "")};
  EXPECT_EQ(run(control(JobCommand::kResume)), 0);
  EXPECT_EQ(out_.str(), "job j: succeeded\n");
}

TEST_F(JobCommandsTest, RejectsCancelAndPauseOfEndedJob) {
  link_.controls = {control_response(wire::JobState::SUCCEEDED, "")};
  for (const JobCommand command : {JobCommand::kCancel, JobCommand::kPause}) {
    EXPECT_EQ(
        failure(control(command)),
        std::pair(ErrorCode::kInvalidInput, std::string("job j has already ended: succeeded")));
    EXPECT_EQ(out_.str(), "") << "the error says it all";
  }
  link_.controls = {control_response(wire::JobState::CANCELLED, "")};
  EXPECT_EQ(failure(control(JobCommand::kPause)).first, ErrorCode::kInvalidInput);
}

TEST_F(JobCommandsTest, InterruptDetachesWhileAwaitingAcknowledgement) {
  interrupted_ = true;
  link_.controls = {control_response(wire::JobState::RUNNING, "cancel")};
  EXPECT_EQ(run(control(JobCommand::kCancel)), 130);
  EXPECT_EQ(out_.str(), "");
}

TEST_F(JobCommandsTest, InterruptDuringCallReportsThatCommandContinues) {
  link_.before_control = [&] {
    interrupted_ = true;
    throw Error(ErrorCode::kUnavailable, "the call was interrupted");
  };
  EXPECT_EQ(run(control(JobCommand::kCancel)), 130);
  EXPECT_EQ(err_.str(), "gradmill: detached; the coordinator will still cancel job j\n");
}

TEST_F(JobCommandsTest, DeletesAJob) {
  DeleteJobRequest request;
  request.job = "latest";
  EXPECT_EQ(run(request), 0);
  EXPECT_EQ(link_.calls, (std::vector<std::string>{"jobs 1", "remove newest"}));
  EXPECT_EQ(out_.str(), "job newest: deleted\n");
  request.format = Format::kJson;
  EXPECT_EQ(run(request), 0);
  EXPECT_EQ(json().at("deleted"), true);
}

TEST_F(JobCommandsTest, GcListsDeletedItemsAndTotals) {
  link_.garbage.jobs = {"a", "b"};
  link_.garbage.files = {"f"};
  link_.garbage.versions = {"m@1"};
  link_.garbage.bytes = 1234;
  link_.garbage.stored_bytes = 5'600'000;
  CollectGarbageRequest request;
  EXPECT_EQ(run(request), 0);
  EXPECT_EQ(out_.str(),
            "job a\njob b\nversion m@1\ndeleted 2 jobs and 1 version, freeing 1.2 kB of 5.6 MB\n");
  EXPECT_EQ(link_.calls, std::vector<std::string>{"collect"});
  request.dry_run = true;
  request.rule = {.jobs = 3, .age = std::chrono::milliseconds(5)};
  EXPECT_EQ(run(request), 0);
  EXPECT_TRUE(
      out_.str().ends_with("would delete 2 jobs and 1 version, freeing 1.2 kB of 5.6 MB\n"));
  EXPECT_EQ(link_.calls, std::vector<std::string>{"collect dry 3 5"});
  request.format = Format::kJson;
  EXPECT_EQ(run(request), 0);
  EXPECT_EQ(json(),
            (nlohmann::json{{"dry_run", true},
                            {"jobs", {"a", "b"}},
                            {"files", {"f"}},
                            {"bytes", 1234},
                            {"versions", {"m@1"}},
                            {"more_versions", 0},
                            {"released_jobs", 0},
                            {"unfetched_jobs", 0},
                            {"problem", nullptr},
                            {"more_jobs", 0},
                            {"more_files", 0},
                            {"stored_bytes", 5'600'000},
                            {"unfinished", false}}));
}

wire::JobEvent event(std::int64_t sequence) {
  wire::JobEvent entry;
  entry.sequence = sequence;
  entry.time = kSubmitted + 7;
  entry.level = "info";
  entry.event = "round_finished";
  return entry;
}

wire::JobEvent warning(std::int64_t sequence) {
  wire::JobEvent entry = event(sequence);
  entry.level = "warning";
  entry.event = "task_failed";
  entry.__set_round(2);
  entry.__set_shard(1);
  entry.__set_attempt(9);
  entry.__set_node("h:1");
  entry.__set_reason("connection_lost");
  entry.__set_message("no\nanswer");
  return entry;
}

wire::JobLogsResponse log_of(const std::vector<wire::JobEvent>& events, bool ended) {
  wire::JobLogsResponse log;
  log.events = events;
  log.ended = ended;
  return log;
}

TEST_F(JobCommandsTest, LogsPrintOneLinePerEvent) {
  link_.log = {log_of({event(1), warning(4)}, false), log_of({}, false)};
  JobLogsRequest request;
  request.job = "j";
  EXPECT_EQ(run(request), 0);
  EXPECT_EQ(link_.calls, (std::vector<std::string>{"logs j 0 0", "logs j 4 0"}));
  EXPECT_NE(out_.str().find(" info round_finished\n"), std::string::npos) << out_.str();
  EXPECT_NE(out_.str().find(" warning task_failed round 2 shard 1 attempt 9 node h:1 reason "
                            "connection_lost: no\\x0aanswer\n"),
            std::string::npos)
      << out_.str();
}

TEST_F(JobCommandsTest, LogsPrintJsonArrayOrJsonLines) {
  JobLogsRequest request;
  request.job = "j";
  request.format = Format::kJson;
  link_.log = {log_of({event(1), warning(2)}, true)};
  EXPECT_EQ(run(request), 0);
  ASSERT_EQ(json().size(), 2U);
  EXPECT_EQ(json()[0],
            (nlohmann::json{{"sequence", 1},
                            {"time", "2023-11-14T22:13:20.007Z"},
                            {"level", "info"},
                            {"event", "round_finished"}}));
  EXPECT_EQ(json()[1].at("shard"), 1);
  request.follow = true;
  link_.log = {log_of({event(1)}, false), log_of({}, false), log_of({warning(2)}, true)};
  EXPECT_EQ(run(request), 0);
  EXPECT_EQ(link_.calls,
            (std::vector<std::string>{"logs j 0 1000", "logs j 1 1000", "logs j 1 1000"}));
  std::istringstream lines(out_.str());
  std::string line;
  std::getline(lines, line);
  EXPECT_EQ(nlohmann::json::parse(line).at("sequence"), 1);
  std::getline(lines, line);
  EXPECT_EQ(nlohmann::json::parse(line).at("sequence"), 2);
}

class JobOutputTest : public JobCommandsTest {
 protected:
  JobOutputTest() {
    std::string name = (std::filesystem::temp_directory_path() / "gradmill-test-XXXXXX").string();
    directory_ = ::mkdtemp(name.data());
    request_.job = "j";
    request_.output = (directory_ / "m.safetensors").string();
    link_.make_model = [] { return formats::zero_model({2, 2, 2}); };
    link_.job_model.round = 2;
    link_.job_model.__set_validation_error(0.25);
    wire::JobStatus& status = link_.details.status;
    status.job_id = "j";
    status.state = wire::JobState::SUCCEEDED;
  }
  ~JobOutputTest() override { std::filesystem::remove_all(directory_); }
  JobOutputTest(const JobOutputTest&) = delete;
  JobOutputTest& operator=(const JobOutputTest&) = delete;

  std::filesystem::path directory_;
  JobOutputRequest request_;
};

TEST_F(JobOutputTest, SavesModelOfFinalRound) {
  EXPECT_EQ(run(request_), 0);
  EXPECT_EQ(out_.str(), "saved the weights of round 2 to " + request_.output + '\n');
  EXPECT_EQ(read_file(request_.output, 1 << 20), formats::file_bytes(link_.make_model()));
  request_.format = Format::kJson;
  EXPECT_EQ(run(request_), 0);
  EXPECT_EQ(json().at("round"), 2);
  EXPECT_EQ(json().at("validation_error"), 0.25);
}

TEST_F(JobOutputTest, SavesLastGoodWeightsOfFailedJob) {
  link_.details.status.state = wire::JobState::FAILED;
  link_.details.status.message = "why";
  EXPECT_EQ(run(request_), 0);
  EXPECT_EQ(err_.str(), "gradmill: job j failed: why\n");
}

TEST_F(JobOutputTest, CancelledJobDoesNotOverwriteModel) {
  EXPECT_EQ(run(request_), 0);
  link_.details.status.state = wire::JobState::CANCELLED;
  EXPECT_EQ(run(request_), 0);
  EXPECT_TRUE(out_.str().ends_with(".partial.safetensors\n")) << out_.str();
}

TEST_F(JobOutputTest, RequiresEndedJobCompletedRoundAndValidPath) {
  link_.details.status.state = wire::JobState::PAUSED;
  EXPECT_EQ(
      failure(request_),
      std::pair(ErrorCode::kInvalidInput,
                std::string("job j is paused and has no result yet; wait for it with: gradmill "
                            "job follow j; or cancel it to get the partially trained model")));
  link_.details.status.state = wire::JobState::CANCELLED;
  link_.make_model = nullptr;
  EXPECT_EQ(failure(request_).first, ErrorCode::kNotFound);
  request_.output = "/nonexistent/m.safetensors";
  EXPECT_EQ(failure(request_).first, ErrorCode::kInvalidInput);
  request_.output = (directory_ / "m").string();
  EXPECT_EQ(failure(request_),
            std::pair(ErrorCode::kInvalidInput,
                      "--output: " + request_.output +
                          ": a model file must end in .safetensors or .onnx"));
  EXPECT_EQ(link_.calls, std::vector<std::string>{"job j"}) << "only the job is looked up";
}

// Otherwise the reports and weights of the two jobs would be mixed.
TEST_F(JobCommandsTest, FollowDetectsReusedJobId) {
  wire::JobStatus running;
  running.state = wire::JobState::RUNNING;
  running.submitted = kSubmitted;
  wire::JobStatus other = running;
  other.state = wire::JobState::SUCCEEDED;
  other.submitted = kSubmitted + 1;
  link_.responses = {running, other};
  FollowJobRequest request;
  request.job = "j";
  EXPECT_EQ(
      failure(request),
      std::pair(ErrorCode::kNotFound, std::string("job j was deleted and its id was reused")));
}

}  // namespace
}  // namespace gradmill::client
