// Requests that overlap with slow work or slow commits.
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

class ConcurrencyTest : public ServiceTest {
 protected:
  [[nodiscard]] wire::JobStatus now(const std::string& id) {
    return coordinator_->jobs().follow({.job = id}, milliseconds(0));
  }

  void cancel(const std::string& id) {
    static_cast<void>(coordinator_->jobs().control(id, JobCommand::kCancel, seconds(10)));
    EXPECT_EQ(finish(id).state, wire::JobState::CANCELLED);
  }
  /// Returns once the finalization of a job is blocked on reading its weights from the store.
  void block_finalization() {
    store_->blob_reads = 0;
    store_->held_blobs = true;
    submit("slow", specification_, {.model = "m"});
    await_status("slow",
                 [this](const wire::JobStatus& /*status*/) { return store_->blob_reads > 0; });
  }
};

TEST_F(ConcurrencyTest, OtherJobsFinishWhileAModelVersionIsBuilt) {
  start("load-balancing", {{0, Fault::kNone}});
  JobSpecification quick = specification_;
  quick.rounds()->rule.seed = 7;
  submit("caches-the-weights", quick);
  finish("caches-the-weights");
  block_finalization();
  submit("quick", quick);
  EXPECT_EQ(finish("quick").state, wire::JobState::SUCCEEDED);
  EXPECT_EQ(now("slow").state, wire::JobState::RUNNING);
  EXPECT_THAT(coordinator_->models().champions(), IsEmpty());
  store_->release_blobs();
  EXPECT_EQ(finish("slow").registered, "m@1");
}

TEST_F(ConcurrencyTest, RegistersTheModelOnceAfterARestartDuringFinalization) {
  start("load-balancing", {{0, Fault::kNone}});
  block_finalization();
  std::jthread stopper([&] { coordinator_->stop(); });
  EXPECT_THROW(finish("slow"), Error) << "the shutdown ends the long poll";
  store_->release_blobs();
  stopper.join();
  start_coordinator("load-balancing", {{"node", 1}});
  EXPECT_EQ(finish("slow").registered, "m@1");
  EXPECT_THAT(coordinator_->models().details("m@1").errors, SizeIs(3));
}

TEST_F(ConcurrencyTest, ChangesAreDurableWhileManyJobsAreDeleted) {
  start("load-balancing", {{0, Fault::kNone}});
  constexpr std::size_t kJobs = 40;
  specification_.rounds()->rounds = 1;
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
  EXPECT_THAT(removed.jobs, SizeIs(kJobs)) << "all callers get the same response";
  EXPECT_THAT(removed.files, SizeIs(kJobs));
  EXPECT_FALSE(removed.unfinished);
}

TEST_F(ConcurrencyTest, ReportsAPartialGarbageCollection) {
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

TEST_F(ConcurrencyTest, ServesTheEventLogWhileCommitsAreBlocked) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("job", specification_);
  static_cast<void>(finish("job"));
  store_->held = true;  // Its last event, which is not urgent, waits to be written.
  const wire::JobLogsResponse log = coordinator_->jobs().logs("job", 0, milliseconds(0));
  EXPECT_FALSE(log.ended);
  store_->release();
  EXPECT_TRUE(coordinator_->jobs().logs("job", 0, seconds(10)).ended);
}

TEST_F(ConcurrencyTest, RetryingASlowSubmissionCreatesOneJob) {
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

TEST_F(ConcurrencyTest, ARetryDuringItsOwnCommitIsReportedAsAccepted) {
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
  // One of the two attempts blocks in the store.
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

TEST_F(ConcurrencyTest, ARetriedSubmissionWaitsForTheFirstAttempt) {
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

TEST_F(ConcurrencyTest, ASubmissionThatTheLastCommitMakesDurableIsAccepted) {
  start("load-balancing", {{0, Fault::kNone}});
  for (const Blob& blob : blobs_) {
    coordinator_->blobs().put(blob);
  }
  store_->held = true;
  EXPECT_THROW(static_cast<void>(coordinator_->submissions().submit("job", specification_)),
               NotDurableYet);
  auto stop = std::async(std::launch::async, [&] { coordinator_->stop(); });
  EXPECT_THROW(for (;; std::this_thread::yield()) { coordinator_->check_serving(); }, Error);
  auto again = std::async(std::launch::async, [&] {
    return coordinator_->submissions().submit("job", specification_);
  });
  store_->release();
  EXPECT_THAT(again.get(), IsEmpty());
}

TEST_F(ConcurrencyTest, RejectedChangesNeverTakeEffect) {
  start("load-balancing", {{0, Fault::kNone}});
  JobSpecification endless = specification_;
  endless.rounds()->rounds = 1'000'000;
  submit("job", endless);
  await_status("job", [](const wire::JobStatus& status) { return status.round >= 2; });
  store_->full = true;
  await_status("job", [](const wire::JobStatus& status) { return !status.notice.empty(); });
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
