#include "client/commands/training_command.h"

#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/durable_file.h"
#include "base/error.h"
#include "base/program/exit_code.h"
#include "client/commands/job_following.h"
#include "client/fake_coordinator.h"
#include "model/evaluation/trained_model.h"
#include "model/formats/model_file.h"
#include "model/formats/small_model.h"

namespace gradmill::client {
namespace {

class TrainingCommandTest : public testing::Test {
 protected:
  TrainingCommandTest() {
    std::string name = (std::filesystem::temp_directory_path() / "gradmill-test-XXXXXX").string();
    directory_ = ::mkdtemp(name.data());
    write("train_1.txt", "0,7,0\n2,7,1\n");
    write("train_2.txt", "4,7,1\n");
    write("validate_1.txt", "1000,7,0\n");
    request_.coordinators = {Address{"host", 1}};
    request_.tables = {directory_.string()};
    request_.job = "j";
    set({{"task", "classification"},  // Too few rows to infer the task.
         {"rounds", "3"},
         {"hidden", "2"},
         {"learning_rate", "0.1"},
         {"epochs", "1"}});
    weights_ = make_blob(std::string(std::size_t{12} * sizeof(float), '\0'));
    link_.make_model = [this] {
      const JobSpecification& job = link_.specification;
      return evaluation::trained_model(job, {}, evaluation::trained_members(job, {&weights_, 1}));
    };
    link_.responses = {ended(wire::JobState::SUCCEEDED, 3)};
  }
  ~TrainingCommandTest() override { std::filesystem::remove_all(directory_); }
  TrainingCommandTest(const TrainingCommandTest&) = delete;
  TrainingCommandTest& operator=(const TrainingCommandTest&) = delete;

  /// Adds or replaces training options.
  void set(OptionValues values) {
    values.insert(request_.values.begin(), request_.values.end());
    static_cast<pipeline::TrainingOptions&>(request_) = pipeline::parse_training_options(values);
  }

  void write(const std::string& name, const std::string& content) const {
    std::ofstream(directory_ / name, std::ios::binary) << content;
  }
  std::string path(const std::string& name) const { return (directory_ / name).string(); }

  /// Returns a job that ended after `rounds` rounds, with validation errors 1/2, 1/3, ...
  wire::JobStatus ended(wire::JobState::type state, std::int32_t rounds) const {
    wire::JobStatus status;
    status.job_id = "j";
    status.revision = 1;
    status.state = state;
    status.rounds = 3;
    status.shards = 2;
    for (std::int32_t round = 1; round <= rounds; ++round) {
      wire::RoundReport& report = status.finished.emplace_back();
      report.round = round;
      report.__set_validation_error(1.0 / (round + 1));
    }
    status.reason = state == wire::JobState::SUCCEEDED ? "succeeded" : "diverged";
    status.message = "the end";
    status.__set_parameters_sha256(wire::to_wire(weights_.ref.digest));
    status.parameters_bytes = static_cast<std::int64_t>(weights_.ref.bytes);
    return status;
  }

  int run() {
    out_.str("");
    err_.str("");
    return client::run(request_, link_.client(), {out_, err_, 0, interrupted_});
  }
  std::string refusal() {
    try {
      static_cast<void>(run());
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
      EXPECT_EQ(link_.submits, 0);
      return error.what();
    }
    return "accepted";
  }
  formats::ModelFile model(const std::string& name) const {
    return formats::decode_model(read_file(path(name), 1 << 20), name);
  }

  std::filesystem::path directory_;
  TrainRequest request_;
  FakeCoordinator link_;
  Blob weights_;
  std::ostringstream out_;
  std::ostringstream err_;
  std::atomic<bool> interrupted_ = false;
};

TEST_F(TrainingCommandTest, TheWholeRecipeIsSubmitted) {
  set({{"hidden", "3,2"},
       {"server_optimizer", "momentum"},
       {"server_momentum", "0.6"},
       {"early_stop", "2"}});
  EXPECT_EQ(run(), 0);
  EXPECT_EQ(link_.submitted_id, "j");
  EXPECT_EQ(link_.submits, 2);
  const JobSpecification& job = link_.specification;
  EXPECT_EQ(job.rounds()->rule.topology.units, (std::vector<std::uint32_t>{2, 3, 2, 2}));
  EXPECT_EQ(job.rounds()->rounds, 3U);
  EXPECT_EQ(job.rounds()->early_stop, 2U);
  EXPECT_EQ(job.rounds()->server.optimizer, ml::ServerOptimizer::kMomentum);
  EXPECT_EQ(job.rounds()->server.momentum, 0.6);
  EXPECT_TRUE(job.rounds()->rule.standardization.empty());
  EXPECT_EQ(out_.str(), "final validation error: 0.250000\n");
}

TEST_F(TrainingCommandTest, RejectsTargetsWhoseSquaresUnderflowOrOverflow) {
  set({{"task", "regression"}, {"targets", "2"}});
  write("train_1.txt", "1,0,1e-200\n2,1e-300,0\n");
  write("train_2.txt", "1,1,-3e-200\n");
  write("validate_1.txt", "1,1,1\n");
  EXPECT_EQ(refusal(), "the largest target in column '3' is below 1e-100; rescale the targets");
  write("train_2.txt", "1,1,-1.5e308\n");
  EXPECT_EQ(refusal(),
            "column '3' has -1.5e+308 in row 3, but targets must not exceed 1e100 in magnitude; "
            "remove the value if it marks missing data, or rescale the targets");
  write("train_2.txt", "1,1,0.5\n");
  EXPECT_EQ(refusal(), "accepted");
  write("train_1.txt", "1,0,0\n");
  write("train_2.txt", "2,0,0\n");
  EXPECT_EQ(refusal(), "accepted") << "they are constant";
}

TEST_F(TrainingCommandTest, ReportsRegisteredVersion) {
  link_.responses.back().__set_registered("letters@2");
  EXPECT_EQ(run(), 0);
  EXPECT_NE(err_.str().find("\nregistered as letters@2\n"), std::string::npos) << err_.str();
  EXPECT_EQ(out_.str(), "final validation error: 0.250000\n");
}

// Without the hint, a user who reuses a directory name would predict with someone else's model.
TEST_F(TrainingCommandTest, ReportsWhenModelNameRefersToOlderVersion) {
  link_.responses.back().__set_registered("letters@2");
  link_.responses.back().champion = 2;
  EXPECT_EQ(run(), 0);
  EXPECT_EQ(err_.str().find("still refers to"), std::string::npos) << err_.str();
  err_.str("");
  link_.responses.back().champion = 1;
  EXPECT_EQ(run(), 0);
  EXPECT_NE(err_.str().find("\nletters still refers to version 1; to switch: "
                            "gradmill model promote letters@2\n"),
            std::string::npos)
      << err_.str();
}

TEST_F(TrainingCommandTest, ShellQuotesSuggestedCommand) {
  link_.responses.back().__set_registered("bob's $(sales)@2");
  link_.responses.back().champion = 1;
  EXPECT_EQ(run(), 0);
  EXPECT_NE(err_.str().find(R"(gradmill model promote 'bob'\''s $(sales)@2')"), std::string::npos)
      << err_.str();
}

TEST_F(TrainingCommandTest, DoesNotOverwriteInputFiles) {
  request_.output = path("train_1.txt");
  EXPECT_THROW(static_cast<void>(run()), Error);
  request_.output = path("model.safetensors");
  std::filesystem::create_symlink(path("train_1.txt"), path("link.csv"));
  for (const std::string& timing : {path("link.csv"), request_.output}) {
    request_.timing = timing;
    EXPECT_THROW(static_cast<void>(run()), Error) << timing;
  }
  EXPECT_EQ(link_.submits, 0);
}

// Hours of training must not be lost because one output file cannot be written.
TEST_F(TrainingCommandTest, UnwritableOutputDoesNotAffectOtherOutputs) {
  request_.timing = path("gone/timing.csv");
  request_.output = path("model.safetensors");
  std::filesystem::create_directory(path("gone"));
  link_.before_end = [&] { std::filesystem::remove(path("gone")); };
  EXPECT_EQ(run(), program::kJobFailed);
  EXPECT_EQ(out_.str(), "final validation error: 0.250000\n");
  EXPECT_TRUE(std::filesystem::exists(request_.output)) << err_.str();
  EXPECT_NE(err_.str().find("gone/timing.csv"), std::string::npos) << err_.str();
}

TEST_F(TrainingCommandTest, WarnsAboutDuplicateFiles) {
  EXPECT_EQ(run(), 0);
  EXPECT_EQ(err_.str().find("same rows"), std::string::npos) << err_.str();
  std::filesystem::create_symlink(path("train_1.txt"), path("train_3.txt"));
  write("train_4.txt", "4,7,1\r\n");
  EXPECT_EQ(run(), 0);
  EXPECT_NE(err_.str().find("warning: train_3.txt has the same rows as train_1.txt, so they "
                            "count twice; other duplicate files: 1\n"),
            std::string::npos)
      << err_.str();
}

TEST_F(TrainingCommandTest, ValidatesSpecificationBeforeSubmitting) {
  set({{"hidden", "2,2"}, {"activation", "ml-py"}});
  EXPECT_EQ(refusal(), "activation ml-py requires exactly one hidden layer");
  set({{"hidden", "20000,20000"}, {"activation", "relu"}});
  EXPECT_NE(refusal().find("more than 100000000 parameters"), std::string::npos);
}

TEST_F(TrainingCommandTest, StandardizationUsesOnlyTrainingShards) {
  set({{"standardize", "true"}});
  EXPECT_EQ(run(), 0);
  const ml::Standardization& found = link_.specification.rounds()->rule.standardization;
  EXPECT_EQ(found.mean, (std::vector<double>{2, 7}));
  EXPECT_EQ(found.deviation, (std::vector<double>{std::sqrt(8.0 / 3), 1}));
}

TEST_F(TrainingCommandTest, EarlyStoppingSavesBestRound) {
  set({{"early_stop", "1"}});
  request_.output = path("m.safetensors");
  wire::JobStatus status = ended(wire::JobState::SUCCEEDED, 3);
  status.__set_best_round(2);
  link_.responses = {status};
  EXPECT_EQ(run(), 0);
  EXPECT_EQ(formats::parameters_of(model("m.safetensors")), *weights_.bytes);
  EXPECT_EQ(out_.str(), "best round: 2\nfinal validation error: 0.333333\n");
}

TEST_F(TrainingCommandTest, FailedJobSavesLastGoodWeights) {
  request_.output = path("m.safetensors");
  link_.responses = {ended(wire::JobState::FAILED, 2)};
  EXPECT_EQ(run(), 1);
  EXPECT_EQ(out_.str(), "");
  EXPECT_TRUE(err_.str().ends_with(
      "gradmill: job j failed: the end\ngradmill: the weights of round 2 were saved to " +
      path("m.safetensors") + '\n'))
      << err_.str();
  EXPECT_EQ(formats::parameters_of(model("m.safetensors")), *weights_.bytes);
}

TEST_F(TrainingCommandTest, FailedJobDoesNotOverwriteModel) {
  request_.output = path("m.safetensors");
  EXPECT_EQ(run(), 0);
  weights_ = make_blob(std::string(weights_.ref.bytes, '\1'));
  link_.responses = {ended(wire::JobState::FAILED, 2)};
  EXPECT_EQ(run(), 1);
  EXPECT_NE(formats::parameters_of(model("m.safetensors")), *weights_.bytes);
  EXPECT_EQ(formats::parameters_of(model("m.partial.safetensors")), *weights_.bytes);
  EXPECT_TRUE(err_.str().ends_with(" were saved to " + path("m.partial.safetensors") + '\n'))
      << err_.str();
}

TEST_F(TrainingCommandTest, AFailedJobWithoutWeightsLeavesNoFile) {
  request_.output = path("m.safetensors");
  link_.responses = {ended(wire::JobState::FAILED, 0)};
  EXPECT_EQ(run(), 1);
  EXPECT_FALSE(std::filesystem::exists(path("m.safetensors")));
  link_.responses = {ended(wire::JobState::FAILED, 1)};
  link_.before_fetch = [this] { link_.blobs.clear(); };
  EXPECT_EQ(run(), 1);
  EXPECT_FALSE(std::filesystem::exists(path("m.safetensors")));
  EXPECT_NE(err_.str().find("the weights of round 1 could not be saved: the blob is gone"),
            std::string::npos)
      << err_.str();
}

TEST_F(TrainingCommandTest, DoesNotSaveTheModelOfAnotherJobWithItsId) {
  request_.output = path("m.safetensors");
  link_.responses.front().parameters_sha256 = wire::to_wire(sha256("other weights"));
  EXPECT_EQ(run(), program::kJobFailed);
  EXPECT_FALSE(std::filesystem::exists(request_.output));
}

TEST_F(TrainingCommandTest, JobFollowShowsTheSameResult) {
  wire::JobStatus status = ended(wire::JobState::SUCCEEDED, 3);
  status.__set_best_round(1);
  link_.responses = {status};
  FollowJobRequest request;
  request.job = "j";
  request.format = Format::kJson;
  EXPECT_EQ(client::run(request, link_.client(), {out_, err_, 0, interrupted_}), 0);
  const nlohmann::json result = nlohmann::json::parse(out_.str());
  EXPECT_EQ(result.at("best_round"), 1);
  EXPECT_EQ(result.at("validation_error"), 0.5);
}

TEST_F(TrainingCommandTest, ReceivesSeveralRoundsPerResponse) {
  wire::JobStatus running = ended(wire::JobState::SUCCEEDED, 2);
  running.state = wire::JobState::RUNNING;
  running.revision = 5;
  link_.responses = {running, ended(wire::JobState::SUCCEEDED, 3)};
  EXPECT_EQ(run(), 0);
  ASSERT_EQ(link_.queries.size(), 3U);
  EXPECT_EQ(link_.queries[1].revision, 5);
  EXPECT_EQ(link_.queries[1].rounds_known, 2);
  EXPECT_GT(link_.queries[1].gather_ms, 0);
}

TEST_F(TrainingCommandTest, WithoutWaitTheJobIsOnlySubmitted) {
  request_.wait = false;
  EXPECT_EQ(run(), 0);
  EXPECT_EQ(out_.str(), "j\n");
  EXPECT_TRUE(link_.queries.empty());
  request_.format = Format::kJson;
  EXPECT_EQ(run(), 0);
  EXPECT_EQ(nlohmann::json::parse(out_.str()).at("job_id"), "j");
}

TEST_F(TrainingCommandTest, RejectsReservedJobIds) {
  for (const char* const id : {"latest", "all"}) {
    request_.job = id;
    EXPECT_EQ(refusal(), std::string("the job id '") + id + "' is reserved");
  }
}

TEST_F(TrainingCommandTest, LostSubmitResponseReportsJobId) {
  link_.loses_submission = true;
  for (const bool reached : {false, true}) {
    link_.is_reached = reached;
    try {
      static_cast<void>(run());
      FAIL() << "the job was submitted";
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kUnreachable);
      EXPECT_EQ(std::string(error.what()),
                reached ? "no answer; the job may have been accepted: see gradmill job show j"
                        : "no answer");
    }
  }
}

TEST_F(TrainingCommandTest, AJobThatTheCoordinatorForgotIsNotFound) {
  link_.gone = true;
  try {
    static_cast<void>(run());
    FAIL() << "the job was followed";
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kNotFound);
    EXPECT_EQ(std::string(error.what()),
              "job j no longer exists: it was deleted or expired (--keep-jobs), or the "
              "coordinator at host:1 restarted without its state");
  }
}

TEST_F(TrainingCommandTest, ExpiredJobErrorNamesRegisteredVersion) {
  static_cast<void>(run());
  link_.gone = true;
  wire::ModelSummary& version = link_.all_models.emplace_back();
  version.model = "m";
  version.version = 3;
  version.job_id = "j";
  const auto follow = [&] { static_cast<void>(run()); };
  EXPECT_THAT(follow, testing::ThrowsMessage<Error>(testing::HasSubstr("restarted without")))
      << "another job had the id";
  link_.model_details.job_digest = wire::to_wire(job_digest(link_.specification));
  EXPECT_THAT(follow, testing::ThrowsMessage<Error>(testing::HasSubstr("model export m@3")));
}

TEST_F(TrainingCommandTest, SubmitRetriesShareIdempotencyKey) {
  static_cast<void>(run());
  ASSERT_GT(link_.submits, 1);
  EXPECT_THAT(link_.submission_calls, testing::ElementsAre(testing::Not("")));
}

TEST_F(TrainingCommandTest, ConnectionLossReportsJobId) {
  link_.is_lost = true;
  try {
    static_cast<void>(run());
    FAIL() << "the job was followed";
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kUnreachable);
    EXPECT_EQ(std::string(error.what()),
              "connection refused; job j was accepted and continues when the coordinator is back: "
              "gradmill job "
              "follow j");
  }
}

TEST_F(TrainingCommandTest, ErrorsAfterSubmissionStateThatJobWasAccepted) {
  for (const ErrorCode code : {ErrorCode::kUnavailable, ErrorCode::kFailed}) {
    link_.before_end = [&] { throw Error(code, "the coordinator is stopping"); };
    try {
      static_cast<void>(run());
      FAIL() << "the job was followed";
    } catch (const Error& error) {
      EXPECT_NE(std::string(error.what()).find("job j was accepted"), std::string::npos)
          << error.what();
    }
  }
  request_.wait = false;
  out_.setstate(std::ios::badbit);
  static_cast<void>(run());
  EXPECT_NE(err_.str().find("job j was accepted"), std::string::npos) << err_.str();
}

TEST_F(TrainingCommandTest, InterruptedDownloadExplainsHowToFetchModel) {
  request_.output = path("model.safetensors");
  link_.before_fetch = [&] {
    interrupted_ = true;
    throw Error(ErrorCode::kUnavailable, "interrupted");
  };
  EXPECT_THAT([&] { return run(); },
              testing::ThrowsMessage<Error>(testing::HasSubstr("job output j --output FILE")));
}

TEST_F(TrainingCommandTest, InterruptDetachesFromRunningJob) {
  interrupted_ = true;
  EXPECT_EQ(run(), 130);
  EXPECT_EQ(out_.str(), "");
  EXPECT_NE(err_.str().find("gradmill job follow j --coordinator host:1"), std::string::npos);
}

}  // namespace
}  // namespace gradmill::client
