// What the coordinator itself does for one job holds up no other, and every change has one outcome.
#include <array>
#include <chrono>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <wire/coordinator_types.h>

#include "coordinator/service/service_fixture.h"
#include "protocol/not_durable.h"

namespace gradmill::coordinator {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class SharesTest : public ServiceTest {
 protected:
  /// A job that trains for a moment and validates for long: some 50,000 rows a second.
  JobSpecification validating(std::uint32_t rows) {
    JobSpecification job = specification_;
    job.training().rule.topology.units = {3, 500, 500, 3};  // Its weights go with the offer.
    job.training().rule.optimizer = ml::Optimizer::kSgd;
    job.training().rule.batch_size = 4;
    job.training().rule.epochs = 0;
    job.training().rule.steps_per_round = 1;
    job.training().rounds = 2;
    ml::Shard shard;
    shard.rows = rows;
    shard.features = 3;
    shard.classes = 1;
    shard.values = std::vector<std::uint8_t>(std::size_t{3} * rows, 1);
    shard.labels.assign(rows, 0);
    blobs_.push_back(make_blob(formats::encode_shard(shard)));
    job.training().validation = {blobs_.back().ref};
    return job;
  }

  [[nodiscard]] wire::JobStatus now(const std::string& id) {
    return coordinator_->jobs().follow({.job = id}, milliseconds(0));
  }

  /// Waits until the job, which does not end before, is as `is_so` says.
  template <class Condition>
  void await(const std::string& id, const Condition& is_so) {
    for (wire::JobStatus status = now(id); !is_so(status);) {
      ASSERT_FALSE(has_ended(status.state)) << status.message;
      status = coordinator_->jobs().follow(
          {.job = id, .version = static_cast<std::uint64_t>(status.revision)}, seconds(1));
    }
  }
  void await_round(const std::string& id, std::int32_t round) {
    await(id, [=](const wire::JobStatus& status) { return status.round >= round; });
  }

  void cancel(const std::string& id) {
    static_cast<void>(coordinator_->jobs().control(id, JobCommand::kCancel, seconds(10)));
    EXPECT_EQ(finish(id).state, wire::JobState::CANCELLED);
  }
  /// Returns when the job "large" has done its round, and is measured for its version.
  void begin_version_of_large() {
    start("load-balancing", {{0, Fault::kNone}});
    JobSpecification large = validating(100'000);
    large.training().rounds = 1;
    for (const Blob& blob : blobs_) {
      coordinator_->blobs().put(blob);
    }
    ASSERT_THAT(coordinator_->submissions().submit("large", large, {.model = "large"}), IsEmpty());
    await("large", [](const wire::JobStatus& status) { return !status.finished.empty(); });
  }
};

TEST_F(SharesTest, ASmallJobFinishesWhileALargeOneValidatesItsFirstRound) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("large", validating(2'000'000));
  await_round("large", 2);
  submit("small", specification_);
  EXPECT_EQ(finish("small").state, wire::JobState::SUCCEEDED);
  EXPECT_THAT(now("large").finished, IsEmpty());
  cancel("large");
  // What was not validated yet is nobody's work any more, which takes a moment to be noticed.
  const auto end = std::chrono::steady_clock::now() + seconds(10);
  while (coordinator_->jobs().list(0).size() == 2 && std::chrono::steady_clock::now() < end) {
    try {
      coordinator_->removal().remove("large");
    } catch (const Error&) {
      std::this_thread::yield();
    }
  }
  EXPECT_THAT(coordinator_->jobs().list(0), SizeIs(1));
}

TEST_F(SharesTest, ChangesAreDurableWhileTheVersionOfALargeModelIsMade) {
  ASSERT_NO_FATAL_FAILURE(begin_version_of_large());
  coordinator_->set_scheduling(SchedulingMode::kLocal);
  EXPECT_EQ(now("large").state, wire::JobState::RUNNING);
  EXPECT_THAT(coordinator_->models().champions(), IsEmpty());
  EXPECT_EQ(finish("large").registered, "large@1");
  EXPECT_EQ(coordinator_->models().details("large").confusion.counts.at(0).rows, 100'000);
}

TEST_F(SharesTest, AJobObeysWhileItsVersionIsMade) {
  ASSERT_NO_FATAL_FAILURE(begin_version_of_large());
  constexpr std::chrono::seconds kPatience{60};
  ASSERT_EQ(coordinator_->jobs().control("large", JobCommand::kPause, kPatience).state,
            wire::JobState::PAUSED);
  EXPECT_THAT(coordinator_->models().champions(), IsEmpty());
  coordinator_->jobs().control("large", JobCommand::kResume, std::chrono::seconds(0));
  EXPECT_EQ(finish("large").registered, "large@1");
  EXPECT_EQ(coordinator_->models().details("large").confusion.counts.at(0).rows, 100'000);
}

TEST_F(SharesTest, ChangesAreDurableWhileManyJobsAreDeleted) {
  start("load-balancing", {{0, Fault::kNone}});
  constexpr std::size_t kJobs = 40;
  specification_.training().rounds = 1;
  for (std::size_t job = 0; job < kJobs; ++job) {
    submit(std::to_string(job), specification_);
    static_cast<void>(finish(std::to_string(job)));
  }
  store_->slowness = milliseconds(20);
  std::future<wire::CollectGarbageResponse> garbage = std::async(std::launch::async, [&] {
    return coordinator_->removal().collect_garbage(false, Retention{.jobs = 0});
  });
  while (coordinator_->jobs().list(0).size() == kJobs) {
    std::this_thread::yield();
  }
  coordinator_->set_scheduling(SchedulingMode::kLocal);
  EXPECT_GT(coordinator_->jobs().list(0).size(), kJobs / 3);
  const wire::CollectGarbageResponse removed = garbage.get();
  EXPECT_THAT(removed.jobs, SizeIs(kJobs)) << "one answer for all";
  EXPECT_THAT(removed.files, SizeIs(kJobs));
  EXPECT_FALSE(removed.unfinished);
}

TEST_F(SharesTest, GarbageThatIsGoneIsToldThoughTheRestCannotGo) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("job", specification_);
  static_cast<void>(finish("job"));
  ASSERT_TRUE(coordinator_->jobs().logs("job", 0, seconds(10)).ended);
  store_->committed = [this] { store_->unavailable = true; };
  const Retention none{.jobs = 0};
  const wire::CollectGarbageResponse removed = coordinator_->removal().collect_garbage(false, none);
  EXPECT_THAT(removed.jobs, SizeIs(1));
  EXPECT_THAT(removed.files, IsEmpty());
  EXPECT_TRUE(removed.unfinished);
  EXPECT_THROW(static_cast<void>(coordinator_->removal().collect_garbage(false, none)), Error);
}

TEST_F(SharesTest, TheLogOfAnEndedJobCanBeReadWhileNothingBecomesDurable) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("job", specification_);
  static_cast<void>(finish("job"));
  store_->held = true;  // Its last event, which is not urgent, waits to be written.
  const wire::JobLogsResponse log = coordinator_->jobs().logs("job", 0, milliseconds(0));
  EXPECT_FALSE(log.ended);
  store_->release();
  EXPECT_TRUE(coordinator_->jobs().logs("job", 0, seconds(10)).ended);
}

TEST_F(SharesTest, ASubmissionThatIsSlowToBeDurableIsAskedForAgainAndIsOneJob) {
  start("load-balancing", {{0, Fault::kNone}});
  ASSERT_THAT(coordinator_->submissions().submit("job", specification_), testing::Not(IsEmpty()));
  for (const Blob& blob : blobs_) {
    coordinator_->blobs().put(blob);
  }
  store_->held = true;
  EXPECT_THROW(static_cast<void>(coordinator_->submissions().submit("job", specification_)),
               NotDurableYet);
  EXPECT_THAT(now("job").finished, IsEmpty());
  store_->release();
  EXPECT_THAT(coordinator_->submissions().submit("job", specification_), IsEmpty());
  EXPECT_EQ(finish("job").state, wire::JobState::SUCCEEDED);
  EXPECT_THAT(coordinator_->jobs().list(0), SizeIs(1));
}

TEST_F(SharesTest, ACallThatIsMadeAgainWhileItIsCommittedIsNotToldThatNothingWasChanged) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("job", specification_);
  static_cast<void>(finish("job"));
  ASSERT_TRUE(coordinator_->jobs().logs("job", 0, seconds(10)).ended);
  store_->held = true;
  const auto remove = [&](const char* call) -> std::string {
    try {
      coordinator_->removal().remove("job", call);
    } catch (const Error& error) {
      return error.what();
    }
    return "done";
  };
  // One of the two gets into the store, and stays there.
  std::array tries = {std::async(std::launch::async, remove, "call"),
                      std::async(std::launch::async, remove, "call")};
  std::size_t later = 0;
  while (tries.at(later).wait_for(milliseconds(10)) == std::future_status::timeout) {
    later = 1 - later;
  }
  EXPECT_THAT(tries.at(later).get(), HasSubstr("accepted, but not durable yet"));
  EXPECT_THAT(remove("another"), HasSubstr("changed nothing"));
  store_->release();
  EXPECT_EQ(tries.at(1 - later).get(), "done");
  EXPECT_EQ(remove("call"), "done");
  EXPECT_THAT(coordinator_->jobs().list(0), IsEmpty());
}

TEST_F(SharesTest, ASubmissionThatIsMadeAgainWaitsForTheTryWhoseDataAreBeingWritten) {
  start("load-balancing", {{0, Fault::kNone}});
  for (const Blob& blob : blobs_) {
    coordinator_->blobs().put(blob);
  }
  const auto try_once = [&] { return coordinator_->submissions().submit("job", specification_); };
  store_->held_lookups = true;
  auto first = std::async(std::launch::async, try_once);
  store_->lookups.wait(0);
  auto second = std::async(std::launch::async, try_once);
  EXPECT_EQ(second.wait_for(seconds(20)), std::future_status::ready);
  store_->held_lookups = false;
  store_->held_lookups.notify_all();
  EXPECT_THROW(second.get(), NotDurableYet);
  EXPECT_THAT(first.get(), IsEmpty());
  EXPECT_THAT(try_once(), IsEmpty());
  EXPECT_EQ(store_->lookups, 1);
}

TEST_F(SharesTest, ASubmissionThatTheLastCommitMakesDurableIsAccepted) {
  start("load-balancing", {{0, Fault::kNone}});
  for (const Blob& blob : blobs_) {
    coordinator_->blobs().put(blob);
  }
  store_->held = true;
  EXPECT_THROW(static_cast<void>(coordinator_->submissions().submit("job", specification_)),
               NotDurableYet);
  auto stop = std::async(std::launch::async, [&] { coordinator_->stop(); });
  EXPECT_THROW(
      for (;; std::this_thread::yield()) { coordinator_->check_serving(); }, Error);
  auto again = std::async(std::launch::async, [&] {
    return coordinator_->submissions().submit("job", specification_);
  });
  store_->release();
  EXPECT_THAT(again.get(), IsEmpty());
}

TEST_F(SharesTest, WhatTheStoreRefusesHasNotHappenedAndNeverWill) {
  start("load-balancing", {{0, Fault::kNone}});
  JobSpecification endless = specification_;
  endless.training().rounds = 1'000'000;
  submit("job", endless);
  await_round("job", 2);
  store_->full = true;
  await("job", [](const wire::JobStatus& status) { return !status.notice.empty(); });
  const auto is_refused = [](const auto& change) {
    try {
      change();
    } catch (const NotDurableYet&) {
      return false;
    } catch (const Error& error) {
      return error.code() == ErrorCode::kFailed;
    }
    return false;
  };
  EXPECT_TRUE(is_refused([&] { coordinator_->set_scheduling(SchedulingMode::kLocal); }));
  EXPECT_TRUE(is_refused(
      [&] { static_cast<void>(coordinator_->submissions().submit("new", specification_)); }));
  EXPECT_TRUE(is_refused([&] { coordinator_->membership().remove_node({"node", 1}, seconds(1)); }));
  store_->full = false;
  cancel("job");
  start_coordinator("load-balancing", {{"node", 1}});
  EXPECT_EQ(coordinator_->scheduling(), SchedulingMode::kGlobal);
  EXPECT_THAT(coordinator_->jobs().list(0), SizeIs(1));
  EXPECT_FALSE(coordinator_->membership().nodes().at(0).state == wire::NodeState::LEFT);
}

}  // namespace
}  // namespace gradmill::coordinator
