#include "coordinator/service/sliced_work.h"

#include <array>
#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <thread>

#include <gtest/gtest.h>

namespace gradmill::coordinator {
namespace {

using std::chrono::seconds;

/// Work that is done when its time comes.
class Signal {
 public:
  [[nodiscard]] SlicedWork::Parts work() const {
    return [promise = promise_] {
      promise->set_value();
      return false;
    };
  }
  [[nodiscard]] bool comes() { return future_.wait_for(seconds(30)) == std::future_status::ready; }

 private:
  const std::shared_ptr<std::promise<void>> promise_ = std::make_shared<std::promise<void>>();
  std::future<void> future_ = promise_->get_future();
};

SlicedWork::Parts endless() {
  return [] { return true; };
}

TEST(SlicedWork, ShortWorkIsDoneBesideSuchAsNeverEnds) {
  SlicedWork work;
  work.start();
  work.add(1, {}, endless());
  for (JobNumber job = 2; job < 6; ++job) {
    Signal done;
    work.add(job, {}, done.work());
    EXPECT_TRUE(done.comes());
  }
}

TEST(SlicedWork, AJobOfTheHighestPriorityDoesNotStopTheOthers) {
  SlicedWork work;
  work.start();
  work.add(1, {.level = 100, .weight = 1000}, endless());
  work.add(2, {.level = 100, .weight = 1000}, endless());
  for (int repeat = 0; repeat < 3; ++repeat) {
    Signal done;
    work.add(3, {.level = -100, .weight = 1}, done.work());
    EXPECT_TRUE(done.comes());
  }
}

TEST(SlicedWork, PartsThatTakeLongHoldUpTheirOwnJobsAlone) {
  std::promise<void> release;
  const std::shared_future<void> released = release.get_future();
  std::atomic<int> overtaken = 0;
  SlicedWork work;
  work.start(2);
  std::array<Signal, 2> begun;
  std::array<Signal, 2> ended;
  for (JobNumber job = 0; job < 2; ++job) {
    work.add(job + 1, {}, [released, begin = begun.at(job).work()] {
      begin();
      released.wait();
      return false;
    });
    work.add(job + 1, {}, [&, end = ended.at(job).work()] {
      overtaken += released.wait_for(seconds(0)) == std::future_status::ready ? 0 : 1;
      return end();
    });
    EXPECT_TRUE(begun.at(job).comes());
  }
  Signal done;
  work.add(3, {}, done.work());
  EXPECT_TRUE(done.comes());
  release.set_value();
  EXPECT_TRUE(ended[0].comes() && ended[1].comes());
  EXPECT_EQ(overtaken, 0);
}

TEST(SlicedWork, TimeGoesByWeight) {
  std::atomic<int> heavy = 0;
  std::atomic<int> light = 0;
  const auto counted = [](std::atomic<int>& parts) {
    return [&parts] {
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
      ++parts;
      return true;
    };
  };
  SlicedWork work;  // It ends before what its work counts in.
  work.add(1, {.level = 0, .weight = 1}, counted(light));
  work.add(2, {.level = 0, .weight = 10}, counted(heavy));
  work.start();
  while (light < 50) {
    std::this_thread::yield();
  }
  // Three to one: each fourth turn goes to whoever has waited for longest, which is always light.
  EXPECT_GT(2 * heavy, 3 * light);
}

TEST(SlicedWork, OfOneJobStaysInOrder) {
  std::string order;
  Signal last;
  int parts = 3;
  SlicedWork work;
  work.add(1, {}, [&] {
    order += 'a';
    return --parts > 0;
  });
  work.add(1, {}, [&] {
    order += 'b';
    return false;
  });
  work.add(1, {}, last.work());
  work.forget(1);
  work.start();
  EXPECT_TRUE(last.comes()) << "also what came before the job was forgotten";
  EXPECT_EQ(order, "aaab");
}

}  // namespace
}  // namespace gradmill::coordinator
