// What a node's session does when calls to the node are in vain.
#include "coordinator/service/node_session.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"

namespace gradmill::coordinator {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// A node that is silent or refuses what it is offered, and what its session tells of it.
class Scene final : public NodeEvents {
 public:
  void heartbeat(NodeId /*node*/, const Heartbeat& /*beat*/) override { note(serves_, true); }
  void heartbeat_missed(NodeId /*node*/, const std::string& why) override { ADD_FAILURE() << why; }
  void node_gone(NodeId /*node*/, const std::string& why, Duration /*took*/) override {
    ADD_FAILURE() << why;
  }
  void found_no_node(NodeId /*node*/, const std::string& what, Duration /*took*/) override {
    ADD_FAILURE() << what;
  }
  void task_taken(const TaskId& /*task*/) override {}
  void task_accepted(const TaskId& /*task*/) override {}
  void keep(TaskResult& /*result*/) override {}
  void task_ended(NodeId /*node*/, const TaskId& task, TaskOutcome outcome) override {
    const std::lock_guard lock(mutex_);
    ended_.emplace_back(task, std::move(outcome));
    changed_.notify_all();
  }
  [[nodiscard]] std::vector<std::string> live_jobs() override { return {}; }
  [[nodiscard]] Blob load_input(const std::string& /*job*/, const BlobRef& /*ref*/) override {
    return make_blob("shard");
  }

  /// A call about a task: answers at once, or not before the connection is interrupted.
  void call(const bool& interrupted) {
    std::unique_lock lock(mutex_);
    ++calls_;
    changed_.notify_all();
    changed_.wait(lock, [&] { return interrupted || !silent_; });
    if (interrupted) {
      throw Error(ErrorCode::kUnavailable, "the call was interrupted");
    }
  }
  void interrupt(bool& interrupted) { note(interrupted, true); }
  void cancel(const TaskId& task) {
    const std::lock_guard lock(mutex_);
    cancelled_.push_back(task);
  }
  /// Offers that the node was told to end.
  [[nodiscard]] std::vector<TaskId> cancelled() {
    const std::lock_guard lock(mutex_);
    return cancelled_;
  }
  std::atomic<std::uint32_t> slots = 1;
  std::atomic<bool> is_busy = false;
  std::atomic<bool> lacks_memory = false;  ///< For the shard that it asks for.
  std::atomic<int> outages = 0;            ///< Each breaks the connections that there are.

  void be_silent(bool silent) { note(silent_, silent); }

  [[nodiscard]] bool serves() {
    return wait([this] { return serves_; });
  }
  [[nodiscard]] bool has_calls(int calls) {
    return wait([&] { return calls_ == calls; });
  }
  /// Waits for the ends of so many offers, whatever became of them.
  [[nodiscard]] bool have_ended(std::size_t offers) {
    const bool have = wait([&] { return ended_.size() == offers; });
    const std::lock_guard lock(mutex_);
    ended_.clear();
    return have;
  }
  /// What became of the offer that ended next.
  [[nodiscard]] std::optional<TaskOutcome> outcome_of(const TaskId& task) {
    if (!wait([this] { return !ended_.empty(); })) {
      return std::nullopt;
    }
    const std::lock_guard lock(mutex_);
    auto [ended, outcome] = std::move(ended_.front());
    ended_.pop_front();
    EXPECT_EQ(ended, task);
    return std::move(outcome);
  }

 private:
  void note(bool& flag, bool value) {
    const std::lock_guard lock(mutex_);
    flag = value;
    changed_.notify_all();
  }
  template <class Condition>
  [[nodiscard]] bool wait(const Condition& condition) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, seconds(20), condition);
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  bool serves_ = false;
  bool silent_ = false;
  int calls_ = 0;
  std::deque<std::pair<TaskId, TaskOutcome>> ended_;
  std::vector<TaskId> cancelled_;
};

class SceneLink final : public NodeLink {
 public:
  explicit SceneLink(Scene& scene) : scene_(scene) {}
  Heartbeat heartbeat(std::span<const std::string> /*live*/) override {
    return {.hello = {.incarnation = "x", .kernel_id = "y", .slots = scene_.slots}};
  }
  TaskAnswer run_task(const TaskOffer& offer,
                      const Enclosure& /*enclosed*/,
                      milliseconds /*wait*/) override {
    scene_.call(interrupted_);
    if (outages_ != scene_.outages) {
      outages_ = scene_.outages;
      throw Error(ErrorCode::kUnreachable, "no answer in time");
    }
    TaskAnswer answer;
    answer.task = offer.id;
    answer.state = scene_.is_busy ? TaskState::kBusy : TaskState::kRefused;
    if (scene_.lacks_memory) {
      answer.state = TaskState::kMissing;
      answer.missing = {sha256("shard")};
    }
    return answer;
  }
  TaskAnswer poll_task(const TaskId& /*task*/, milliseconds /*wait*/) override { return {}; }
  void cancel_task(const TaskId& task) override { scene_.cancel(task); }
  void put_blob(const Blob& /*blob*/) override { throw PeerOutOfMemory("out of memory"); }
  Blob get_blob(const BlobRef& /*blob*/) override { return {}; }
  std::optional<Predictions> predict(const Digest& /*model*/,
                                     std::span<const RawRows> /*parts*/,
                                     milliseconds /*deadline*/) override {
    return {};
  }
  void put_model(const Blob& /*file*/) override {}
  std::optional<wire::FaultState> set_faults(const FaultSettings& /*faults*/) override {
    return {};
  }
  std::optional<wire::FaultState> faults() override { return {}; }
  void interrupt() override { scene_.interrupt(interrupted_); }
  [[nodiscard]] LinkBytes bytes() const override { return {.sent = 1, .received = 2}; }

 private:
  Scene& scene_;
  int outages_ = scene_.outages;
  bool interrupted_ = false;  // for good; the scene's lock guards it
};

class NodeSessionTest : public testing::Test {
 protected:
  void SetUp() override {
    session_.start();
    ASSERT_TRUE(scene_.serves());
  }
  TaskId offer(std::uint64_t number, std::uint32_t shard = 0) {
    TaskOffer offer;
    offer.id = {.job = "job", .round = 1, .shard = shard, .offer = number};
    offer.job = std::make_shared<const JobSpecification>();
    offer.shard = make_blob("shard").ref;
    offer.weights = make_blob("weights");
    const TaskId id = offer.id;
    session_.offer(std::move(offer));
    return id;
  }

  Scene scene_;
  NodeSession session_{
      0,
      {"node", 1},
      std::chrono::hours(1),
      [this](const Address& /*address*/) { return std::make_unique<SceneLink>(scene_); },
      scene_};
};

class NodeSessionOfSlots : public NodeSessionTest {
 protected:
  NodeSessionOfSlots() { scene_.slots = 8; }
};

TEST_F(NodeSessionOfSlots, ConnectionsFromBeforeAnOutageAreNotTriedOneByOne) {
  ++scene_.outages;
  int lost = 0;
  for (std::uint32_t shard = 0; shard < 32; ++shard) {
    const std::optional<TaskOutcome> outcome = scene_.outcome_of(offer(1, shard));
    ASSERT_TRUE(outcome);
    lost += std::holds_alternative<TaskLost>(*outcome) ? 1 : 0;
  }
  EXPECT_EQ(lost, 1);
}

/// All slots of the node are at work on shards 0 to 7, and the calls about them are lost.
class NodeSessionAfterLostCalls : public NodeSessionOfSlots {
 protected:
  void SetUp() override {
    NodeSessionOfSlots::SetUp();
    scene_.be_silent(true);
    for (std::uint32_t shard = 0; shard < 8; ++shard) {
      offer(1, shard);
    }
    ASSERT_TRUE(scene_.has_calls(8));
    session_.end_calls();
    ASSERT_TRUE(scene_.have_ended(8));
  }
};

TEST_F(NodeSessionAfterLostCalls, TasksGoOnThereInWhateverOrderTheyComeBack) {
  scene_.be_silent(false);
  for (const std::uint32_t shard : {5U, 2U, 7U, 0U, 3U, 6U, 1U, 4U}) {
    ASSERT_TRUE(scene_.outcome_of(offer(2, shard)));
  }
  EXPECT_EQ(scene_.cancelled(), std::vector<TaskId>{});
}

TEST_F(NodeSessionAfterLostCalls, OtherTasksTakeNoMoreSlotsOfThemThanTheyNeed) {
  scene_.be_silent(false);
  for (std::uint32_t shard = 8; shard < 40; ++shard) {
    ASSERT_TRUE(scene_.outcome_of(offer(1, shard)));
  }
  EXPECT_EQ(scene_.cancelled().size(), 1U) << "one after the other";
  scene_.be_silent(true);
  for (std::uint32_t shard = 40; shard < 43; ++shard) {
    offer(1, shard);
  }
  ASSERT_TRUE(scene_.has_calls(8 + 32 + 3));
  EXPECT_EQ(scene_.cancelled().size(), 3U) << "side by side";
}

TEST_F(NodeSessionAfterLostCalls, OneEndsWheneverTheNodeHasNoRoomThoughSlotsSeemFree) {
  scene_.be_silent(false);
  ASSERT_TRUE(scene_.outcome_of(offer(2, 0)));
  scene_.is_busy = true;
  for (std::uint32_t shard = 8; shard < 20; ++shard) {
    ASSERT_TRUE(scene_.outcome_of(offer(1, shard)));
    EXPECT_EQ(scene_.cancelled().size(), std::min(shard - 7, 7U));
  }
}

TEST_F(NodeSessionTest, ATaskFailsWhoseBlobsTheNodeHasNoMemoryToReceive) {
  scene_.lacks_memory = true;
  const TaskId task = offer(1);
  const std::optional<TaskOutcome> outcome = scene_.outcome_of(task);
  ASSERT_TRUE(outcome && std::holds_alternative<TaskFailed>(*outcome)) << "lost ones never end";
  EXPECT_EQ(std::get<TaskFailed>(*outcome).reason, LossReason::kNodeError);
  EXPECT_EQ(scene_.cancelled(), std::vector{task});
}

TEST_F(NodeSessionTest, ACallToANodeThatFailedEndsAtOnceAndTheNodeGetsWorkAgain) {
  scene_.be_silent(true);
  const TaskId lost = offer(1);
  ASSERT_TRUE(scene_.has_calls(1));
  session_.cancel(lost);
  session_.end_calls();
  const std::optional<TaskOutcome> outcome = scene_.outcome_of(lost);
  ASSERT_TRUE(outcome);
  const auto* const end = std::get_if<TaskLost>(&*outcome);
  ASSERT_NE(end, nullptr);
  EXPECT_EQ(end->fault, std::nullopt) << "the node is not blamed twice";
  scene_.be_silent(false);
  const std::optional<TaskOutcome> next = scene_.outcome_of(offer(1, 1));
  ASSERT_TRUE(next);
  EXPECT_TRUE(std::holds_alternative<TaskRefused>(*next)) << "it has answered";
  EXPECT_EQ(scene_.cancelled(), std::vector{lost}) << "it may still have been at work on it";
}

TEST_F(NodeSessionTest, ATaskThatComesBackToItsNodeMayGoOnThere) {
  scene_.be_silent(true);
  const TaskId lost = offer(1);
  ASSERT_TRUE(scene_.has_calls(1));
  session_.cancel(lost);
  session_.end_calls();
  ASSERT_TRUE(scene_.outcome_of(lost));
  scene_.be_silent(false);
  ASSERT_TRUE(scene_.outcome_of(offer(2)));
  EXPECT_EQ(scene_.cancelled(), std::vector<TaskId>{});
}

TEST_F(NodeSessionTest, AnInterruptBetweenTwoCallsHitsNeither) {
  ASSERT_TRUE(scene_.outcome_of(offer(1)));
  session_.end_calls();
  session_.end_calls();
  const std::optional<TaskOutcome> next = scene_.outcome_of(offer(2));
  ASSERT_TRUE(next);
  EXPECT_TRUE(std::holds_alternative<TaskRefused>(*next));
  EXPECT_EQ(session_.bytes().sent, 3U) << "heartbeats, the old connection and the new one";
}

}  // namespace
}  // namespace gradmill::coordinator
