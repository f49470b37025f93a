// A retried request must not undo what other clients have done since its first attempt.
#include <string>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <wire/coordinator_types.h>

#include "coordinator/service/service_fixture.h"

namespace gradmill::coordinator {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class RepeatedCalls : public ServiceTest {
 protected:
  RepeatedCalls() { start("load-balancing", {{0, Fault::kNone}}); }

  void train(const std::string& id, const std::string& model, std::uint64_t seed = 1) {
    specification_.rounds()->rule.seed = seed;
    for (const Blob& blob : blobs_) {
      coordinator_->blobs().put(blob);
    }
    ASSERT_TRUE(coordinator_->submissions().submit(id, specification_, {.model = model}).empty());
    ASSERT_EQ(finish(id).state, wire::JobState::SUCCEEDED);
  }
  /// Timestamps have millisecond resolution, and these calls take less.
  static void let_time_pass() { std::this_thread::sleep_for(milliseconds(1)); }
  /// Retries like a client, because a node may not have released the job yet.
  void remove_when_settled(const std::string& job) {
    for (const auto end = std::chrono::steady_clock::now() + seconds(30);; let_time_pass()) {
      try {
        coordinator_->removal().remove(job);
        return;
      } catch (const Error& error) {
        if (error.code() != ErrorCode::kUnavailable || std::chrono::steady_clock::now() > end) {
          throw;
        }
      }
    }
  }
  void restart() { start_coordinator("load-balancing", {{"node", 1}}); }
  [[nodiscard]] std::uint32_t champion() { return coordinator_->models().resolve("m")->version; }
};

TEST_F(RepeatedCalls, DoNotDeleteANewJobWithTheSameId) {
  train("nightly", "");
  coordinator_->removal().remove("nightly", "call");
  EXPECT_NO_THROW(coordinator_->removal().remove("nightly", "call")) << "it is done";
  EXPECT_THROW(coordinator_->removal().remove("nightly", "another"), Error);
  train("nightly", "");
  coordinator_->removal().remove("nightly", "call");
  EXPECT_NO_THROW(static_cast<void>(coordinator_->jobs().details("nightly")));
  restart();
  coordinator_->removal().remove("nightly", "call");
  EXPECT_NO_THROW(static_cast<void>(coordinator_->jobs().details("nightly")));
  coordinator_->removal().remove("nightly");
  EXPECT_THROW(static_cast<void>(coordinator_->jobs().details("nightly")), Error);
}

TEST_F(RepeatedCalls, DoNotCollectJobsThatEndedLater) {
  const auto collect = [&](const std::string& call) {
    return coordinator_->removal().collect_garbage(false, Retention{.jobs = 0}, call);
  };
  train("old", "");
  EXPECT_EQ(collect("call").jobs.size(), 1U);
  EXPECT_FALSE(collect("call").unfinished);
  train("new", "");
  EXPECT_TRUE(collect("call").jobs.empty());
  restart();
  EXPECT_TRUE(collect("call").unfinished);
  EXPECT_EQ(collect("another").jobs.size(), 1U);
}

TEST_F(RepeatedCalls, MatchAJobOnlyWithTheSameOptions) {
  train("nightly", "m");
  EXPECT_NO_THROW(static_cast<void>(
      coordinator_->submissions().submit("nightly", specification_, {.model = "m"})));
  EXPECT_THROW(static_cast<void>(
                   coordinator_->submissions().submit("nightly", specification_, {.model = "n"})),
               Error);
  EXPECT_THROW(static_cast<void>(coordinator_->submissions().submit(
                   "nightly", specification_, {.model = "m", .priority = {.level = 1}})),
               Error);
  restart();
  EXPECT_NO_THROW(static_cast<void>(
      coordinator_->submissions().submit("nightly", specification_, {.model = "m"})));
}

TEST_F(RepeatedCalls, DoNotResubmitADeletedJob) {
  const auto try_once = [&](const std::string& call) {
    for (const Blob& blob : blobs_) {
      coordinator_->blobs().put(blob);
    }
    EXPECT_TRUE(
        coordinator_->submissions().submit("mine", specification_, {.model = "m"}, call).empty());
  };
  try_once("call");
  ASSERT_EQ(finish("mine").state, wire::JobState::SUCCEEDED);
  try_once("finds it there");
  remove_when_settled("mine");
  try_once("call");
  try_once("finds it there");
  EXPECT_TRUE(coordinator_->jobs().list(0, {}).empty());
  restart();
  try_once("call");
  try_once("finds it there");
  EXPECT_TRUE(coordinator_->jobs().list(0, {}).empty());
  try_once("another");
  EXPECT_EQ(finish("mine").registered, "m@2");
}

TEST_F(RepeatedCalls, SeeAHigherRevisionAfterARestart) {
  train("job", "");
  const std::int64_t before = finish("job").revision;
  restart();
  EXPECT_GT(finish("job").revision, before);
}

TEST_F(RepeatedCalls, DoNotDeleteANewModelWithTheSameName) {
  train("a", "m");
  coordinator_->models().delete_model("m", "call");
  train("b", "m");
  coordinator_->models().delete_model("m", "call");
  EXPECT_EQ(coordinator_->models().versions("m").at(0).version, 2);
  restart();
  coordinator_->models().delete_model("m", "call");
  EXPECT_EQ(coordinator_->models().versions("m").at(0).version, 2);
  coordinator_->models().delete_version("m", 2, "call");
  EXPECT_EQ(coordinator_->models().versions("m").at(0).version, 2);
}

TEST_F(RepeatedCalls, DoNotUndoLaterPromotions) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    train("job" + std::to_string(seed), "m", seed);
  }
  coordinator_->models().promote("m@3", "champion", true);
  let_time_pass();
  const wire::AliasMove move = coordinator_->models().promote("m@2", "champion", true, "to 2");
  ASSERT_EQ(move.from_version, 3);
  let_time_pass();
  coordinator_->models().promote("m@1", "champion", true);
  let_time_pass();
  EXPECT_EQ(coordinator_->models().promote("m@2", "champion", true, "to 2"), move);
  EXPECT_EQ(champion(), 1U);
  const wire::AliasMove back = coordinator_->models().roll_back("m", "champion", 1, "back");
  coordinator_->models().promote("m@1", "other", true);
  EXPECT_EQ(coordinator_->models().roll_back("m", "champion", 1, "back"), back);
  restart();
  EXPECT_EQ(coordinator_->models().promote("m@2", "champion", true, "to 2"), move);
  EXPECT_EQ(coordinator_->models().roll_back("m", "champion", 1, "back"), back);
  EXPECT_EQ(champion(), back.to);
}

TEST_F(RepeatedCalls, DoNotUndoLaterSettings) {
  coordinator_->set_scheduling(SchedulingMode::kLocal, "local");
  coordinator_->set_scheduling(SchedulingMode::kGlobal, "global");
  coordinator_->set_scheduling(SchedulingMode::kLocal, "local");
  EXPECT_EQ(coordinator_->scheduling(), SchedulingMode::kGlobal);
  restart();
  coordinator_->set_scheduling(SchedulingMode::kLocal, "local");
  EXPECT_EQ(coordinator_->scheduling(), SchedulingMode::kGlobal);
  const Address node{"node", 1};
  coordinator_->membership().remove_node(node, seconds(5), "out");
  coordinator_->membership().add_node(node);
  coordinator_->membership().remove_node(node, milliseconds(0), "out");
  EXPECT_NE(coordinator_->membership().nodes().at(0).state, wire::NodeState::LEFT);
}

TEST_F(RepeatedCalls, RememberNoOpsAcrossARestart) {
  train("a", "m", 1);
  train("b", "m", 2);
  specification_.rounds()->rounds = 100'000;
  submit("job", specification_);
  const Address node{"node", 1};
  const auto ask_for_what_is = [&] {
    coordinator_->models().promote("m@1", "champion", true, "promote");
    coordinator_->set_scheduling(SchedulingMode::kGlobal, "global");
    coordinator_->membership().add_node(node, "add");
    coordinator_->jobs().control("job", JobCommand::kResume, seconds(5), "resume");
  };
  ask_for_what_is();
  coordinator_->models().promote("m@2", "champion", true);
  coordinator_->set_scheduling(SchedulingMode::kLocal);
  coordinator_->jobs().control("job", JobCommand::kPause, seconds(30));
  coordinator_->membership().remove_node(node, seconds(5));
  restart();
  ask_for_what_is();
  EXPECT_EQ(champion(), 2U);
  EXPECT_EQ(coordinator_->scheduling(), SchedulingMode::kLocal);
  EXPECT_EQ(coordinator_->membership().nodes().at(0).state, wire::NodeState::LEFT);
  EXPECT_EQ(coordinator_->jobs().details("job").status.state, wire::JobState::PAUSED);
}

TEST_F(RepeatedCalls, RememberOverlappingCommandsAcrossARestart) {
  specification_.rounds()->rounds = 100'000;
  submit("job", specification_);
  store_->held = true;
  coordinator_->jobs().control("job", JobCommand::kPause, milliseconds(0));
  coordinator_->jobs().control("job", JobCommand::kResume, milliseconds(0), "resume");
  store_->release();
  coordinator_->jobs().control("job", JobCommand::kResume, seconds(30));
  coordinator_->jobs().control("job", JobCommand::kPause, seconds(30));
  restart();
  EXPECT_EQ(coordinator_->jobs().control("job", JobCommand::kResume, seconds(5), "resume").state,
            wire::JobState::PAUSED);
}

TEST_F(RepeatedCalls, RememberSupersededCommandsAcrossARestart) {
  nodes_[0]->fault = Fault::kHangs;
  submit("job", specification_);
  nodes_[0]->is_hanging.wait(false);
  const auto control = [&](JobCommand command, const std::string& call) {
    return coordinator_->jobs().control("job", command, milliseconds(0), call);
  };
  control(JobCommand::kPause, "first");
  ASSERT_EQ(control(JobCommand::kPause, "second").pending_command, "pause");
  coordinator_->set_scheduling(SchedulingMode::kLocal);  // Waits for all earlier records.
  control(JobCommand::kResume, "resume");
  coordinator_->set_scheduling(SchedulingMode::kGlobal);
  restart();
  const wire::ControlJobResponse job = control(JobCommand::kPause, "second");
  EXPECT_NE(job.state, wire::JobState::PAUSED);
  EXPECT_EQ(job.pending_command, "");
}

TEST_F(RepeatedCalls, DoNotUndoLaterCommands) {
  specification_.rounds()->rounds = 100'000;
  submit("job", specification_);
  coordinator_->jobs().control("job", JobCommand::kPause, seconds(5), "pause");
  ASSERT_EQ(coordinator_->jobs().details("job").status.state, wire::JobState::PAUSED);
  coordinator_->jobs().control("job", JobCommand::kResume, seconds(5), "resume");
  EXPECT_NE(coordinator_->jobs().control("job", JobCommand::kPause, milliseconds(0), "pause").state,
            wire::JobState::PAUSED);
  coordinator_->jobs().control("job", JobCommand::kCancel, seconds(5), "cancel");
  ASSERT_EQ(finish("job").state, wire::JobState::CANCELLED);
  remove_when_settled("job");
  let_time_pass();
  submit("job", specification_);
  EXPECT_THROW(coordinator_->jobs().control("job", JobCommand::kCancel, milliseconds(0), "cancel"),
               Error);
  EXPECT_FALSE(has_ended(coordinator_->jobs().details("job").status.state));
}

}  // namespace
}  // namespace gradmill::coordinator
