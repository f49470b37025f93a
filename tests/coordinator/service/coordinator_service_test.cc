// The coordinator with real threads and real workers, but without sockets.

#include <algorithm>
#include <chrono>
#include <limits>
#include <optional>
#include <sstream>
#include <string>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <wire/coordinator_types.h>

#include "base/error.h"
#include "base/event_log.h"
#include "coordinator/service/service_fixture.h"

namespace gradmill::coordinator {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST_F(ServiceTest, WeightsAreIndependentOfPolicyAndFaults) {
  std::optional<BlobRef> expected;
  const std::vector<std::vector<std::pair<double, Fault>>> clusters = {
      {{0, Fault::kNone}},
      {{0, Fault::kNone}, {0.5, Fault::kNone}, {0, Fault::kDead}},
      {{0.2, Fault::kNone}, {0, Fault::kBreaksEveryThirdCall}},
      {{0, Fault::kReturnsNonsense}, {0, Fault::kNone}}};
  for (const auto& cluster : clusters) {
    for (const char* const policy : {"random", "load-balancing", "round-robin"}) {
      reset();
      start(policy, cluster);
      submit("job", specification_);
      const wire::JobStatus status = finish("job");
      ASSERT_EQ(status.state, wire::JobState::SUCCEEDED) << status.message;
      EXPECT_EQ(status.finished.size(), 3U);
      std::int64_t tasks = 0;
      for (const wire::NodeReport& node : status.nodes) {
        tasks += node.tasks;
      }
      EXPECT_EQ(tasks, 21);
      expected = expected.value_or(result_of(status));
      EXPECT_EQ(result_of(status), *expected) << policy;
      EXPECT_EQ(coordinator_->results().get_blob(result_of(status)).ref, result_of(status));
    }
  }
}

TEST_F(ServiceTest, DetailsAndListAgreeOnTheLastFinishedRound) {
  start("load-balancing", {{0, Fault::kNone}});
  JobSpecification endless = specification_;
  endless.rounds()->rule.epochs = ml::kEpochsMax;
  endless.rounds()->rule.min_loss_change = 0;
  submit("running", endless);
  EXPECT_EQ(coordinator_->jobs().details("running").status.round, 0);
  EXPECT_EQ(coordinator_->jobs().list(1)[0].round, 0);
  static_cast<void>(coordinator_->jobs().control("running", JobCommand::kCancel, seconds(5)));
  submit("ended", specification_);
  ASSERT_EQ(finish("ended").state, wire::JobState::SUCCEEDED);
  EXPECT_EQ(coordinator_->jobs().details("ended").status.round, 3);
  EXPECT_EQ(coordinator_->jobs().list(1)[0].round, 3);
}

TEST_F(ServiceTest, RateLimitsRoundsOnlyInTheProcessLog) {
  start_log("coordinator");
  testing::internal::CaptureStderr();
  start("load-balancing", {{0, Fault::kNone}});
  specification_.rounds()->rounds = 20;
  submit("job", specification_);
  ASSERT_EQ(finish("job").state, wire::JobState::SUCCEEDED);
  EXPECT_TRUE(coordinator_->jobs().logs("job", 0, seconds(1)).ended);  // All events are durable.
  coordinator_.reset();
  const std::string log = testing::internal::GetCapturedStderr();
  std::size_t rounds = 0;
  bool follows_a_round = false;  // Any other event resets the rate limit.
  std::istringstream lines(log);
  for (std::string line; std::getline(lines, line);) {
    const bool is_round = line.find(" round_finished ") != std::string::npos;
    EXPECT_FALSE(is_round && follows_a_round) << log;
    follows_a_round = is_round;
    rounds += is_round ? 1 : 0;
  }
  EXPECT_GE(rounds, 1U) << log;
  EXPECT_LT(rounds, 5U) << log;
  EXPECT_NE(log.find(" succeeded "), std::string::npos) << log;
  const std::vector<JobEvent> events = store_->events("job", 0, 100);
  EXPECT_EQ(std::count_if(events.begin(),
                          events.end(),
                          [](const JobEvent& event) { return event.event == "round_finished"; }),
            20);
}

TEST_F(ServiceTest, RejectsInvalidResultsUntilTheNodeRecovers) {
  start("round-robin", {{0, Fault::kNone}});
  submit("expected", specification_);
  const BlobRef expected = result_of(finish("expected"));
  for (const Fault fault : {Fault::kReturnsNonsense,
                            Fault::kReturnsInfinity,
                            Fault::kReturnsTooMuch,
                            Fault::kFlipsABit,
                            Fault::kReturnsTheRoundBefore}) {
    SCOPED_TRACE(static_cast<int>(fault));
    reset();
    start("round-robin", {{0, fault}, {0, Fault::kNone}});
    submit("job", specification_);
    const wire::JobStatus status = finish("job");
    ASSERT_EQ(status.state, wire::JobState::SUCCEEDED) << status.message;
    EXPECT_EQ(result_of(status), expected);
    const auto end = std::chrono::steady_clock::now() + seconds(60);
    // The other node may finish a job before this node's first heartbeat.
    for (int more = 0; coordinator_->membership().nodes()[0].failed == 0 &&
                       std::chrono::steady_clock::now() < end;
         ++more) {
      const std::string job = "more-" + std::to_string(more);
      submit(job, specification_);
      EXPECT_EQ(result_of(finish(job)), expected);
    }
    const wire::NodeStatus wrong = coordinator_->membership().nodes()[0];
    EXPECT_EQ(wrong.tasks, 0U);
    EXPECT_GT(wrong.failed, 0U);
    nodes_[0]->fault = Fault::kNone;
    for (int again = 0;
         coordinator_->membership().nodes()[0].tasks == 0 && std::chrono::steady_clock::now() < end;
         ++again) {
      const std::string job = "again-" + std::to_string(again);
      submit(job, specification_);
      EXPECT_EQ(result_of(finish(job)), expected);
    }
    EXPECT_GT(coordinator_->membership().nodes()[0].tasks, 0U);
  }
}

TEST_F(ServiceTest, FailsAJobThatGetsOnlyInvalidResults) {
  start("round-robin", {{0, Fault::kReturnsNonsense}});
  submit("job", specification_);
  const wire::JobStatus status = finish("job");
  EXPECT_EQ(status.state, wire::JobState::FAILED);
  EXPECT_EQ(status.reason, "shard_failed") << status.message;
  EXPECT_NE(status.message.find("node:1"), std::string::npos) << status.message;
}

TEST_F(ServiceTest, AFailedJobHasTheMessageOfItsTask) {
  start("round-robin", {{0, Fault::kFailsTasks}});
  submit("job", specification_);
  const std::string message = finish("job").message;
  EXPECT_TRUE(message.ends_with("node:1: the batch does not fit in memory")) << message;
}

TEST_F(ServiceTest, ServerOptimizerIsIndependentOfFaults) {
  specification_.rounds()->server = {ml::ServerOptimizer::kMomentum, 0.1, 0.9};
  specification_.rounds()->rounds = 12;
  std::optional<BlobRef> expected;
  for (const Fault fault : {Fault::kNone, Fault::kDead, Fault::kBreaksEveryThirdCall}) {
    reset();
    start("load-balancing", {{0, fault}, {0, Fault::kNone}});
    for (const char* const id : {"job", "again"}) {
      submit(id, specification_);
      const wire::JobStatus status = finish(id);
      ASSERT_EQ(status.state, wire::JobState::SUCCEEDED) << status.message;
      expected = expected.value_or(result_of(status));
      EXPECT_EQ(result_of(status), *expected);
    }
  }
}

TEST_F(ServiceTest, ValidatesEveryNthAndTheLastRound) {
  start("load-balancing", {{0, Fault::kNone}, {0, Fault::kNone}});
  specification_.rounds()->rounds = 5;
  submit("every", specification_);
  const wire::JobStatus all = finish("every");
  specification_.rounds()->validate_every = 2;
  submit("some", specification_);
  const wire::JobStatus some = finish("some");
  ASSERT_EQ(some.state, wire::JobState::SUCCEEDED) << some.message;
  EXPECT_EQ(result_of(some), result_of(all));
  ASSERT_EQ(some.finished.size(), 5U);
  for (const wire::RoundReport& round : some.finished) {
    const wire::RoundReport& same = all.finished.at(static_cast<std::size_t>(round.round) - 1);
    EXPECT_EQ(round.__isset.validation_error, round.round % 2 == 0 || round.round == 5);
    EXPECT_EQ(round.validation_error, round.__isset.validation_error ? same.validation_error : 0);
  }
}

TEST_F(ServiceTest, EarlyStopReturnsTheBestRound) {
  start("load-balancing", {{0, Fault::kNone}, {0, Fault::kNone}});
  specification_.rounds()->rule.learning_rate = 0.02;  // Far too large: the error rises and falls.
  specification_.rounds()->rounds = 60;
  submit("every", specification_);
  const wire::JobStatus all = finish("every");
  ASSERT_EQ(all.state, wire::JobState::SUCCEEDED) << all.message;
  EXPECT_FALSE(all.__isset.best_round);
  std::size_t best = 0;
  std::size_t last = 0;
  while (last + 1 < all.finished.size() && last - best < 3) {
    ++last;
    best = all.finished[last].validation_error < all.finished[best].validation_error ? last : best;
  }
  specification_.rounds()->early_stop = 3;
  submit("early", specification_);
  const wire::JobStatus early = finish("early");
  ASSERT_EQ(early.state, wire::JobState::SUCCEEDED) << early.message;
  EXPECT_EQ(early.finished.size(), last + 1);
  EXPECT_EQ(early.best_round, static_cast<std::int32_t>(best + 1));
  EXPECT_EQ(coordinator_->results().get_blob(result_of(early)).ref, result_of(early));
  specification_.rounds()->early_stop = 0;
  specification_.rounds()->rounds = static_cast<std::uint32_t>(early.best_round);
  submit("best", specification_);
  EXPECT_EQ(result_of(finish("best")), result_of(early));
}

TEST_F(ServiceTest, ADivergingJobKeepsItsLastGoodWeights) {
  for (const bool two : {false, true}) {
    reset();
    std::vector<std::pair<double, Fault>> nodes(two ? 2 : 1, {0, Fault::kNone});
    start("load-balancing", nodes);
    JobSpecification good = specification_;
    good.rounds()->rule.learning_rate = 1e30;
    good.rounds()->rule.epochs = 1;
    good.rounds()->rounds = 1;
    submit("good", good);
    const wire::JobStatus before = finish("good");
    ASSERT_EQ(before.state, wire::JobState::SUCCEEDED) << before.message;
    good.rounds()->rounds = 9;
    submit("job", good);
    const wire::JobStatus status = finish("job");
    EXPECT_EQ(status.state, wire::JobState::FAILED);
    EXPECT_EQ(status.reason, "diverged") << status.message;
    EXPECT_NE(status.message.find("smaller learning rate"), std::string::npos) << status.message;
    EXPECT_EQ(coordinator_->results().get_blob(result_of(status)).ref, result_of(status));
    for (const wire::NodeReport& node : status.nodes) {
      EXPECT_EQ(node.failed, 0);
    }
  }
}

TEST_F(ServiceTest, WithoutNodesTheJobFailsAfterTheTimeout) {
  options_.scheduler.capacity_timeout = seconds(1);
  start("random", {{0, Fault::kDead}});
  submit("job", specification_);
  const wire::JobStatus status = finish("job");
  EXPECT_EQ(status.reason, "no_capacity") << status.message;
  EXPECT_NE(status.message.find("node:1 broke"), std::string::npos) << status.message;
}

TEST_F(ServiceTest, ANodeWithAnotherKernelGetsNoTask) {
  options_.scheduler.capacity_timeout = seconds(1);
  start("random", {{0, Fault::kOtherKernel}});
  submit("job", specification_);
  const wire::JobStatus status = finish("job");
  EXPECT_EQ(status.reason, "no_capacity") << status.message;
  EXPECT_NE(status.message.find("its kernel 'another' may not be bit-identical"), std::string::npos)
      << status.message;
}

TEST_F(ServiceTest, QueuesAndCancelsJobs) {
  options_.scheduler.running_jobs_max = 1;
  start("load-balancing", {{0, Fault::kNone}});
  JobSpecification endless = specification_;
  endless.rounds()->rule.epochs = ml::kEpochsMax;
  endless.rounds()->rule.min_loss_change = 0;
  submit("first", endless);
  submit("second", endless);
  EXPECT_EQ(coordinator_->jobs().follow({.job = "second"}, milliseconds(0)).ahead, 1);
  EXPECT_EQ(coordinator_->jobs().control("first", JobCommand::kCancel, seconds(5)).state,
            wire::JobState::CANCELLED);
  EXPECT_EQ(finish("first").reason, "cancelled");
  EXPECT_EQ(coordinator_->jobs().control("second", JobCommand::kCancel, seconds(5)).state,
            wire::JobState::CANCELLED);
}

TEST_F(ServiceTest, RefusesJobsBeyondItsLimits) {
  options_.jobs_max = 1;
  start("load-balancing", {{0, Fault::kNone}});
  JobSpecification endless = specification_;
  endless.rounds()->rule.epochs = ml::kEpochsMax;
  endless.rounds()->rule.min_loss_change = 0;
  submit("first", endless);
  const auto code_of = [&](const JobSpecification& specification) {
    try {
      static_cast<void>(coordinator_->submissions().submit("second", specification));
    } catch (const Error& error) {
      return error.code();
    }
    return ErrorCode::kFailed;
  };
  EXPECT_EQ(code_of(specification_), ErrorCode::kUnavailable);
  EXPECT_TRUE(coordinator_->submissions().submit("first", endless).empty())
      << "it is there already";
  static_cast<void>(coordinator_->jobs().control("first", JobCommand::kCancel, seconds(5)));
  submit("second", specification_);
  EXPECT_EQ(finish("second").reason, "succeeded");
}

TEST_F(ServiceTest, FollowBatchesUpdatesButReportsTheEndAtOnce) {
  using Clock = std::chrono::steady_clock;
  start("load-balancing", {{0, Fault::kNone}});
  JobSpecification endless = specification_;
  endless.rounds()->rule.epochs = ml::kEpochsMax;
  endless.rounds()->rule.min_loss_change = 0;
  submit("job", endless);
  JobQuery query{.job = "job", .gather = seconds(60)};
  query.version =
      static_cast<std::uint64_t>(coordinator_->jobs().follow(query, seconds(1)).revision);
  query.gather = milliseconds(50);
  const Clock::time_point start = Clock::now();
  static_cast<void>(coordinator_->jobs().follow(query, milliseconds(100)));
  EXPECT_GE(Clock::now() - start, milliseconds(50));
  query.gather = std::chrono::hours(1);
  std::thread canceller(
      [&] { coordinator_->jobs().control("job", JobCommand::kCancel, seconds(5)); });
  EXPECT_TRUE(has_ended(coordinator_->jobs().follow(query, query.gather).state));
  canceller.join();
}

TEST_F(ServiceTest, RejectsConflictingIdsAndInvalidSpecifications) {
  start("random", {{0, Fault::kNone}});
  submit("job", specification_);
  EXPECT_TRUE(coordinator_->submissions().submit("job", specification_).empty());
  JobSpecification other = specification_;
  other.rounds()->rounds = 4;
  EXPECT_THROW(static_cast<void>(coordinator_->submissions().submit("job", other)), Error);
  EXPECT_THROW(static_cast<void>(coordinator_->submissions().submit("bad id", specification_)),
               Error);
  const auto refuses = [&](const auto& invalidate) {
    JobSpecification wrong = specification_;
    invalidate(wrong);
    EXPECT_THROW(static_cast<void>(coordinator_->submissions().submit("new", wrong)), Error);
  };
  const double nan = std::numeric_limits<double>::quiet_NaN();
  refuses([](JobSpecification& job) { job.rounds()->rule.learning_rate = -1; });
  refuses([](JobSpecification& job) { job.rounds()->rule.epochs = 0; });
  refuses([](JobSpecification& job) { job.rounds()->rule.steps_per_round = 1; });
  refuses([](JobSpecification& job) { job.rounds()->rule.batch_size = 16; });
  refuses([](JobSpecification& job) { job.rounds()->rule.optimizer = ml::Optimizer::kSgd; });
  refuses([](JobSpecification& job) { job.rounds()->rule.momentum = 1; });
  refuses([&](JobSpecification& job) { job.rounds()->rule.momentum = nan; });
  refuses([](JobSpecification& job) { job.rounds()->rule.weight_decay = -1; });
  refuses([&](JobSpecification& job) { job.rounds()->rule.label_smoothing = nan; });
  refuses([](JobSpecification& job) { job.rounds()->rule.standardization.mean = {0, 0, 0}; });
  refuses(
      [](JobSpecification& job) { job.rounds()->rule.standardization = {{0, 0, 0}, {1, 1, 0}}; });
  refuses([](JobSpecification& job) { job.rounds()->server.learning_rate = 0; });
  refuses([](JobSpecification& job) { job.rounds()->server.momentum = 0.5; });
  refuses(
      [](JobSpecification& job) { job.rounds()->server = {ml::ServerOptimizer::kMomentum, 1, 1}; });
  EXPECT_THROW(static_cast<void>(coordinator_->jobs().follow({.job = "nobody"}, milliseconds(0))),
               Error);
  EXPECT_THROW(
      static_cast<void>(coordinator_->jobs().control("nobody", JobCommand::kCancel, seconds(1))),
      Error);
}

TEST_F(ServiceTest, NamesAShardThatDoesNotMatchTheModel) {
  start("random", {{0, Fault::kNone}});
  for (const Blob& blob : blobs_) {
    coordinator_->blobs().put(blob);
  }
  JobSpecification wrong = specification_;
  wrong.rounds()->rule.topology.units = {4, 4, 3};
  try {
    static_cast<void>(coordinator_->submissions().submit("job", wrong));
    FAIL();
  } catch (const Error& error) {
    EXPECT_NE(std::string(error.what()).find("shard 1 has 3 features"), std::string::npos);
  }
}

TEST_F(ServiceTest, RunsAJobOnlyOnTheRequestedNodes) {
  start("round-robin", {{0, Fault::kNone}, {0, Fault::kNone}});
  submit("job", specification_, {.nodes = {"node:2"}});
  const wire::JobStatus status = finish("job");
  EXPECT_EQ(status.nodes.at(0).tasks, 0);
  EXPECT_EQ(status.nodes.at(1).tasks, 21);
  EXPECT_THAT(coordinator_->jobs().details("job").nodes, testing::ElementsAre("node:2"));
  EXPECT_THROW(submit("job", specification_), Error) << "the same id with other nodes";
}

TEST_F(ServiceTest, RejectsAnUnknownNodeBeforeTheUpload) {
  start("round-robin", {{0, Fault::kNone}});
  const SubmitOptions options{.nodes = {"node:1", "gpu"}};
  const auto attempt = [&] {
    return coordinator_->submissions().submit("job", specification_, options);
  };
  EXPECT_THAT(attempt,
              testing::Throws<Error>(testing::Property(&Error::code, ErrorCode::kNotFound)));
  EXPECT_THAT(attempt, testing::ThrowsMessage<Error>(testing::HasSubstr("no node named 'gpu'")));
}

}  // namespace
}  // namespace gradmill::coordinator
