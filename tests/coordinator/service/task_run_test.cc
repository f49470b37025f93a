#include "coordinator/service/task_run.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <latch>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <variant>

#include <gtest/gtest.h>

#include "base/error.h"

namespace gradmill::coordinator {
namespace {

/// A node that has done its task already, whose delta is fetched as `get` says.
class DoneLink final : public NodeLink {
 public:
  Heartbeat heartbeat(std::span<const std::string> /*live*/) override { return {}; }
  TaskAnswer run_task(const TaskOffer& /*offer*/,
                      const Enclosure& /*enclosed*/,
                      std::chrono::milliseconds wait) override {
    offer_waits = wait;
    return answer;
  }
  TaskAnswer poll_task(const TaskId& /*task*/, std::chrono::milliseconds /*wait*/) override {
    return answer;
  }
  void cancel_task(const TaskId& /*task*/) override {}
  void put_blob(const Blob& /*blob*/) override { put(); }
  std::optional<Predictions> predict(const Digest& /*model*/,
                                     std::span<const RawRows> /*parts*/,
                                     std::chrono::milliseconds /*deadline*/) override {
    return {};
  }
  void put_model(const Blob& /*file*/) override {}
  Blob get_blob(const BlobRef& blob) override {
    ++fetched;
    return get(blob);
  }
  std::optional<wire::FaultState> set_faults(const FaultSettings& /*faults*/) override {
    return {};
  }
  std::optional<wire::FaultState> faults() override { return {}; }
  void interrupt() override {}
  [[nodiscard]] LinkBytes bytes() const override { return {}; }

  TaskAnswer answer;
  std::function<Blob(const BlobRef&)> get;
  std::function<void()> put = [] {};
  int fetched = 0;
  std::chrono::milliseconds offer_waits{};
};

class TaskRunTest : public testing::Test {
 protected:
  TaskRunTest() {
    offer_.id = {.job = "job", .round = 2, .shard = 0, .offer = 5};
    offer_.job = std::make_shared<const JobSpecification>();
    offer_.weights = make_blob(std::string(16, '\1'));
    link_.answer.task = offer_.id;
    link_.answer.state = TaskState::kDone;
    link_.answer.weights = offer_.weights.ref.digest;
    link_.answer.delta = delta_.ref;
    link_.get = [this](const BlobRef& /*blob*/) { return delta_; };
  }

  TaskOutcome run() {
    return run_task(link_,
                    offer_,
                    sent_,
                    {.taken = [] {},
                     .accepted = [] {},
                     .wanted = wanted_,
                     .load_shard = []() -> Blob { throw Error(ErrorCode::kNotFound, "lost"); }});
  }
  void expect_invalid(const std::string& why) {
    const TaskOutcome outcome = run();
    const auto* const failed = std::get_if<TaskFailed>(&outcome);
    ASSERT_NE(failed, nullptr);
    EXPECT_EQ(failed->reason, LossReason::kInvalidResult);
    EXPECT_EQ(failed->why, why);
  }

  Blob delta_ = make_blob(std::string(16, '\0'));
  TaskOffer offer_;
  DoneLink link_;
  SentBlobs sent_;
  std::function<bool()> wanted_ = [] { return true; };
};

TEST_F(TaskRunTest, FetchesTheDeltaByItsName) {
  const TaskOutcome outcome = run();
  const auto* const result = std::get_if<TaskResult>(&outcome);
  ASSERT_NE(result, nullptr);
  EXPECT_EQ(result->delta.ref, delta_.ref);
}

TEST_F(TaskRunTest, ALargeOfferHoldsNoRoomAtItsNodeWhileTheTaskRuns) {
  run();
  EXPECT_GT(link_.offer_waits.count(), 0) << "a small task takes one call";
  offer_.weights = make_blob(std::string(kInlineBytesMax, '\1'));
  run();
  EXPECT_EQ(link_.offer_waits.count(), 0);
}

TEST_F(TaskRunTest, BytesThatAreNotThoseOfTheirNameAreAnInvalidResult) {
  link_.get = [](const BlobRef& /*blob*/) -> Blob { throw invalid_input("its digest is wrong"); };
  expect_invalid("sent a delta that does not match its checksum");
  link_.get = [](const BlobRef& /*blob*/) { return make_blob(std::string(16, '\2')); };
  expect_invalid("sent a delta that does not match its checksum");
}

TEST_F(TaskRunTest, AConnectionThatBreaksOnTheWayIsALoss) {
  link_.get = [](const BlobRef& /*blob*/) -> Blob {
    throw Error(ErrorCode::kUnreachable, "connection reset");
  };
  const TaskOutcome outcome = run();
  const auto* const lost = std::get_if<TaskLost>(&outcome);
  ASSERT_NE(lost, nullptr);
  EXPECT_EQ(lost->reason, LossReason::kConnectionLost);
  EXPECT_EQ(lost->fault, "connection reset");
}

TEST_F(TaskRunTest, WantOfRoomHereIsNoFaultOfTheNode) {
  link_.get = [](const BlobRef& /*blob*/) -> Blob {
    throw OutOfResources("no room for a message: too many large ones at a time");
  };
  const TaskOutcome outcome = run();
  const auto* const lost = std::get_if<TaskLost>(&outcome);
  ASSERT_NE(lost, nullptr);
  EXPECT_EQ(lost->reason, LossReason::kOutOfMemory);
  EXPECT_FALSE(lost->fault);
}

TEST_F(TaskRunTest, AShardThatIsNoLongerHereIsNoFaultOfTheNode) {
  offer_.shard = make_blob("shard").ref;
  link_.answer.state = TaskState::kMissing;
  link_.answer.missing = {offer_.shard.digest};
  const TaskOutcome outcome = run();
  const auto* const lost = std::get_if<TaskLost>(&outcome);
  ASSERT_NE(lost, nullptr);
  EXPECT_FALSE(lost->fault);
}

TEST_F(TaskRunTest, NothingIsSentForATaskThatEndsBeforeItsBlobHasItsTurn) {
  offer_.weights = make_blob(std::string(kInlineBytesMax + 1, '\1'));
  link_.answer.state = TaskState::kMissing;
  link_.answer.missing = {offer_.weights.ref.digest};
  link_.put = [] { ADD_FAILURE() << "sent"; };
  wanted_ = [is_first = true]() mutable { return std::exchange(is_first, false); };
  const TaskOutcome outcome = run();
  const auto* const lost = std::get_if<TaskLost>(&outcome);
  ASSERT_NE(lost, nullptr);
  EXPECT_EQ(lost->reason, LossReason::kCancelled);
}

TEST_F(TaskRunTest, LargeWeightsGoToANodeOnceForAllItsSlotsOrAgainIfThatFails) {
  constexpr int kSlots = 6;
  offer_.weights = make_blob(std::string(kInlineBytesMax + 1, '\1'));
  std::latch all_lack_them(kSlots);
  std::atomic<int> puts = 0;
  std::atomic<int> delivered = 0;
  const auto slot = [&] {
    DoneLink link;
    link.answer = link_.answer;
    link.answer.state = TaskState::kMissing;
    link.answer.missing = {offer_.weights.ref.digest};
    link.put = [&] {
      std::this_thread::sleep_for(
          std::chrono::milliseconds(50));  // Nothing tells that others wait.
      if (++puts == 1) {
        throw Error(ErrorCode::kUnreachable, "connection reset");
      }
    };
    const auto taken = [&] {
      link.answer.state = TaskState::kRefused;  // The answer to the second offer.
      all_lack_them.arrive_and_wait();
    };
    const TaskOutcome outcome =
        run_task(link,
                 offer_,
                 sent_,
                 {.taken = taken, .accepted = {}, .wanted = [] { return true; }, .load_shard = {}});
    delivered += std::holds_alternative<TaskRefused>(outcome) ? 1 : 0;
  };
  {
    std::array<std::jthread, kSlots> slots;
    std::ranges::generate(slots, [&] { return std::jthread(slot); });
  }
  EXPECT_EQ(puts, 2);
  EXPECT_EQ(delivered, kSlots - 1);
  EXPECT_FALSE(sent_.put(offer_.weights.ref.digest, std::chrono::steady_clock::now(), [] {
    return false;
  })) << "a node that lacks them afterwards has lost them";
}

TEST_F(TaskRunTest, AnAnswerForAnotherRoundIsInvalidAndNothingIsFetchedForIt) {
  link_.answer.task.round = 1;
  expect_invalid("responded for the wrong task attempt");
  EXPECT_EQ(link_.fetched, 0);
}

TEST_F(TaskRunTest, ADeltaOfAnotherSizeIsInvalidBeforeItIsFetched) {
  link_.answer.delta.bytes = std::uint64_t{1} << 40U;
  expect_invalid("sent a delta of 1099511627776 bytes; the weights have 16");
  EXPECT_EQ(link_.fetched, 0);
}

}  // namespace
}  // namespace gradmill::coordinator
