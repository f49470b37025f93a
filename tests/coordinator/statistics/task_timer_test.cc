#include "coordinator/statistics/task_timer.h"

#include <chrono>
#include <memory>

#include <gtest/gtest.h>

namespace gradmill::coordinator {
namespace {

class TaskTimerTest : public testing::Test {
 protected:
  static TimePoint at(int second) { return TimePoint{} + std::chrono::seconds(second); }

  void start(int ready, int now) {
    ++id_.attempt;
    const auto task = std::make_shared<const job::Task>(job::Task{.key = id_.key(), .rows = 50});
    timer_.attempt_started({0, {id_}, task, at(ready)}, at(now));
  }

  std::optional<QueryTiming> end(AttemptStatus status, double compute, int now) {
    return timer_.attempt_ended(id_, {status, "", {.compute_seconds = compute}}, at(now));
  }

  TaskId id_{"job", 1, 0, 0};
  TaskTimer timer_;
};

TEST_F(TaskTimerTest, SumsTheAttemptsOfAFitAndCountsFailuresAsQueueing) {
  start(0, 1);
  EXPECT_FALSE(end(AttemptStatus::kYielded, 8, 10));
  start(10, 10);
  EXPECT_FALSE(end(AttemptStatus::kConnectionLost, 0, 12));
  start(10, 13);
  const QueryTiming timing = end(AttemptStatus::kDone, 2, 16).value();
  EXPECT_EQ(to_seconds(timing.queue), 4);
  EXPECT_EQ(to_seconds(timing.compute), 10);
  EXPECT_EQ(to_seconds(timing.total), 16);
  EXPECT_EQ(timing.rows, 50U);
}

TEST_F(TaskTimerTest, CapsTheReportedComputeTime) {
  start(0, 1);
  EXPECT_EQ(to_seconds(end(AttemptStatus::kDone, 1e30, 3).value().compute), 2);
}

TEST_F(TaskTimerTest, IgnoresTheLateResultOfAnEndedJob) {
  start(0, 1);
  timer_.forget("job");
  EXPECT_FALSE(end(AttemptStatus::kDone, 1, 3));
}

}  // namespace
}  // namespace gradmill::coordinator
