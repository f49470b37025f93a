#include "compute_node/membership/joiner.h"

#include <atomic>
#include <future>

#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

#include "base/error.h"

namespace gradmill::node {
namespace {

using std::chrono::seconds;

/// A coordinator that refuses the first announcements, or lets them hang.
struct FakeCoordinator {
  std::atomic<int> calls{0};
  int failures = 0;
  bool hangs = false;
  bool accepts = true;
  std::promise<Announcement> announced;
};

class FakeLink final : public JoinLink {
 public:
  explicit FakeLink(FakeCoordinator& coordinator) : coordinator_(coordinator) {}

  JoinResult join(const Announcement& announcement) override {
    const int call = ++coordinator_.calls;
    if (coordinator_.hangs) {
      coordinator_.announced.set_value(announcement);
      interrupted_.wait(false);
      throw Error(ErrorCode::kUnavailable, "interrupted");
    }
    if (call <= coordinator_.failures) {
      throw Error(ErrorCode::kUnreachable, "not yet");
    }
    if (call == coordinator_.failures + 1) {
      coordinator_.announced.set_value(announcement);
    }
    return {.accepted = coordinator_.accepts, .message = {}, .coordinator = "c"};
  }
  void interrupt() override {
    interrupted_ = true;
    interrupted_.notify_all();
  }

 private:
  FakeCoordinator& coordinator_;
  std::atomic<bool> interrupted_{false};
};

class JoinerTest : public testing::Test {
 protected:
  JoinerTest() { spdlog::set_level(spdlog::level::off); }
  ~JoinerTest() override { spdlog::set_level(spdlog::level::info); }

  std::unique_ptr<Joiner> join() {
    Announcement announcement;
    announcement.address = {"node", 7};
    announcement.incarnation = "start";
    return std::make_unique<Joiner>(
        std::vector<Address>{{"c", 1}},
        announcement,
        [this](const Address&) { return std::make_unique<FakeLink>(coordinator_); },
        [this](const std::string& coordinator) {
          planned_after_call_ = coordinator_.calls > 0;
          planned_after_call_.notify_all();
          EXPECT_TRUE(coordinator.empty() || coordinator == "c");
          return std::chrono::steady_clock::now();
        });
  }
  FakeCoordinator coordinator_;
  std::atomic<bool> planned_after_call_ = false;
};

TEST_F(JoinerTest, AnnouncesUntilItIsAcknowledged) {
  coordinator_.failures = 1;
  auto announced = coordinator_.announced.get_future();
  const std::unique_ptr<Joiner> joiner = join();
  const Announcement announcement = announced.get();
  EXPECT_EQ(announcement.address.text(), "node:7");
  EXPECT_EQ(announcement.incarnation, "start");
  EXPECT_TRUE(joiner->stop(seconds(10)));
  EXPECT_EQ(coordinator_.calls, 2);
}

TEST_F(JoinerTest, StopsDuringACall) {
  coordinator_.hangs = true;
  auto announced = coordinator_.announced.get_future();
  const std::unique_ptr<Joiner> joiner = join();
  announced.wait();
  EXPECT_TRUE(joiner->stop(seconds(10)));
}

TEST_F(JoinerTest, StopsDuringAPause) {
  coordinator_.accepts = false;  // The pause after a refusal is longer than the wait of stop().
  const std::unique_ptr<Joiner> joiner = join();
  planned_after_call_.wait(false);  // The joiner holds its lock from then until the pause.
  EXPECT_TRUE(joiner->stop(seconds(10)));
}

}  // namespace
}  // namespace gradmill::node
