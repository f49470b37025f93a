// How a node session recovers from failed calls.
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
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"
#include "coordinator/service/null_link.h"

namespace gradmill::coordinator {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// A node that hangs or refuses every attempt, and a recorder of its session's events.
class Scene final : public NodeEvents {
 public:
  void heartbeat(NodeId /*node*/, const Heartbeat& /*beat*/) override {
    const std::lock_guard lock(mutex_);
    ++heartbeats_;
    changed_.notify_all();
  }
  void heartbeat_missed(NodeId /*node*/, const std::string& why) override { ADD_FAILURE() << why; }
  void node_gone(NodeId /*node*/, const std::string& why) override { ADD_FAILURE() << why; }
  void found_no_node(NodeId /*node*/, const std::string& what) override { ADD_FAILURE() << what; }
  void attempt_running(NodeId /*node*/,
                       const TaskId& /*task*/,
                       ml::FitProgress /*progress*/) override {}
  void attempt_ended(NodeId /*node*/, const TaskId& task, AttemptOutcome outcome) override {
    const std::lock_guard lock(mutex_);
    ended_.emplace_back(task, std::move(outcome));
    changed_.notify_all();
  }
  [[nodiscard]] Blob load(const BlobRef& /*ref*/) override { return make_blob("shard"); }

  /// Simulates a task call. A silent node blocks it until it is interrupted.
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
  /// Returns the attempts that were cancelled on the node.
  [[nodiscard]] std::vector<TaskId> cancelled() {
    const std::lock_guard lock(mutex_);
    return cancelled_;
  }
  std::atomic<std::uint32_t> slots = 1;
  std::atomic<bool> leaving = false;
  std::atomic<int> outages = 0;  ///< Each breaks all existing connections.

  void be_silent(bool silent) { note(silent_, silent); }

  [[nodiscard]] bool has_heartbeats(int heartbeats) {
    return wait([&] { return heartbeats_ >= heartbeats; });
  }
  [[nodiscard]] bool has_calls(int calls) {
    return wait([&] { return calls_ == calls; });
  }
  /// Waits until this many attempts have ended.
  [[nodiscard]] bool have_ended(std::size_t attempts) {
    const bool have = wait([&] { return ended_.size() == attempts; });
    const std::lock_guard lock(mutex_);
    ended_.clear();
    return have;
  }
  /// Waits for the next outcome, which must belong to `task`.
  [[nodiscard]] std::optional<AttemptOutcome> outcome_of(const TaskId& task) {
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
  int heartbeats_ = 0;
  bool silent_ = false;
  int calls_ = 0;
  std::deque<std::pair<TaskId, AttemptOutcome>> ended_;
  std::vector<TaskId> cancelled_;
};

class SceneLink final : public NullLink {
 public:
  explicit SceneLink(Scene& scene) : scene_(scene) {}
  Heartbeat heartbeat() override {
    return {.hello = {.incarnation = "x", .kernel_id = "y", .slots = scene_.slots},
            .leaving = scene_.leaving};
  }
  TaskResponse run_task(const TaskRequest& request, milliseconds /*wait*/) override {
    scene_.call(interrupted_);
    if (outages_ != scene_.outages) {
      outages_ = scene_.outages;
      throw Error(ErrorCode::kUnreachable, "no response in time");
    }
    return {.task = request.id, .state = TaskState::kRefused};
  }
  void cancel_task(const TaskId& task) override { scene_.cancel(task); }
  void interrupt() override { scene_.interrupt(interrupted_); }
  [[nodiscard]] LinkBytes bytes() const override { return {.sent = 1, .received = 2}; }

 private:
  Scene& scene_;
  int outages_ = scene_.outages;
  bool interrupted_ = false;  // Guarded by the scene's lock.
};

class NodeSessionTest : public testing::Test {
 protected:
  void SetUp() override {
    session_.start();
    ASSERT_TRUE(scene_.has_heartbeats(1));
  }
  TaskId start_attempt(std::uint64_t number, std::uint32_t shard = 0) {
    TaskId id = {"job", 1, shard, number};
    session_.start_attempt({.request = {.id = id}, .task = std::make_shared<job::Task>()});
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

class NodeSessionOfLeavingNode : public NodeSessionTest {
 protected:
  NodeSessionOfLeavingNode() { scene_.leaving = true; }
};

TEST_F(NodeSessionOfLeavingNode, AcknowledgesItWithoutWaitingForTheInterval) {
  EXPECT_TRUE(scene_.has_heartbeats(2));
}

class NodeSessionOfSlots : public NodeSessionTest {
 protected:
  NodeSessionOfSlots() { scene_.slots = 8; }
};

TEST_F(NodeSessionOfSlots, ConnectionsFromBeforeAnOutageAreNotTriedOneByOne) {
  ++scene_.outages;
  int lost = 0;
  for (std::uint32_t shard = 0; shard < 32; ++shard) {
    const std::optional<AttemptOutcome> outcome = scene_.outcome_of(start_attempt(1, shard));
    ASSERT_TRUE(outcome);
    lost += outcome->status == AttemptStatus::kConnectionLost ? 1 : 0;
  }
  EXPECT_EQ(lost, 1);
}

TEST_F(NodeSessionOfSlots, CancelsAllOrphansOnceBeforeTheNextAttempt) {
  scene_.be_silent(true);
  for (std::uint32_t shard = 0; shard < 8; ++shard) {
    start_attempt(1, shard);
  }
  ASSERT_TRUE(scene_.has_calls(8));
  session_.abort_calls();
  ASSERT_TRUE(scene_.have_ended(8));
  scene_.be_silent(false);
  for (const std::uint64_t attempt : {2U, 3U}) {
    ASSERT_TRUE(scene_.outcome_of(start_attempt(attempt)));
    EXPECT_EQ(scene_.cancelled().size(), 8U);
  }
}

class NodeSessionOfHugeNode : public NodeSessionTest {
 protected:
  NodeSessionOfHugeNode() { scene_.slots = 1'000'000; }
};

TEST_F(NodeSessionOfHugeNode, OpensSixtyFourSlotsAtMost) {
  EXPECT_EQ(session_.bytes().sent, 65U) << "one byte per link, including the heartbeat link";
}

TEST_F(NodeSessionTest, ACallToANodeThatFailedEndsAtOnceAndTheNodeGetsWorkAgain) {
  scene_.be_silent(true);
  const TaskId lost = start_attempt(1);
  ASSERT_TRUE(scene_.has_calls(1));
  session_.cancel(lost);
  session_.abort_calls();
  const std::optional<AttemptOutcome> outcome = scene_.outcome_of(lost);
  ASSERT_TRUE(outcome);
  EXPECT_EQ(outcome->status, AttemptStatus::kCancelled) << "the node is not blamed twice";
  scene_.be_silent(false);
  const std::optional<AttemptOutcome> next = scene_.outcome_of(start_attempt(1, 1));
  ASSERT_TRUE(next);
  EXPECT_EQ(next->status, AttemptStatus::kRefused) << "the node has responded";
  EXPECT_EQ(scene_.cancelled(), std::vector{lost}) << "it may still have been at work on it";
}

TEST_F(NodeSessionTest, AnInterruptBetweenTwoCallsHitsNeither) {
  ASSERT_TRUE(scene_.outcome_of(start_attempt(1)));
  session_.abort_calls();
  session_.abort_calls();
  const std::optional<AttemptOutcome> next = scene_.outcome_of(start_attempt(2));
  ASSERT_TRUE(next);
  EXPECT_EQ(next->status, AttemptStatus::kRefused);
  EXPECT_EQ(session_.bytes().sent, 3U) << "heartbeats, the old connection and the new one";
}

}  // namespace
}  // namespace gradmill::coordinator
