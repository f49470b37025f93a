#include "ml/threads/parallel.h"

#include <omp.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <iterator>
#include <latch>
#include <new>
#include <numeric>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>
#include <sys/syscall.h>

#include "base/processors.h"
#include "ml/threads/parallelism_estimate.h"

namespace gradmill::ml {
namespace {

TEST(ParallelFor, CallsEachIndexOnce) {
  for (const std::size_t count : {0U, 1U, 2U, 7U, 64U}) {
    for (const int threads : {-1, 0, 1, 2, 3, 8}) {
      std::vector<std::atomic<int>> calls(count);
      parallel_for(count, threads, [&](std::size_t i, int /*worker*/) { ++calls[i]; });
      for (std::size_t i = 0; i < count; ++i) {
        EXPECT_EQ(calls[i], 1) << "index " << i << " of " << count << ", " << threads << " threads";
      }
    }
  }
}

std::set<pid_t> threads_of_this_process() {
  std::set<pid_t> threads;
  for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
    threads.insert(std::stoi(task.path().filename()));
  }
  return threads;
}

TEST(ParallelFor, NeedsNoMoreThreadsThanWereStarted) {
  start_workers(4);
  const std::size_t started = threads_of_this_process().size();
  for (const std::size_t count : {64U, 1U, 3U, 64U}) {
    parallel_for(count, 4, [](std::size_t, int) {});
    EXPECT_LE(threads_of_this_process().size(), started);
  }
}

TEST(ParallelFor, RunsNoTwoCallsOfAWorkerAtOnce) {
  constexpr int kThreads = 4;
  std::vector<std::atomic<int>> running(kThreads);
  std::atomic<int> overlaps = 0;
  parallel_for(2000, kThreads, [&](std::size_t /*i*/, int worker) {
    auto& calls = running[static_cast<std::size_t>(worker)];
    overlaps += calls.fetch_add(1);
    calls.fetch_sub(1);
  });
  EXPECT_EQ(overlaps, 0);
}

TEST(ParallelFor, KeepsConsecutiveLoopsSeparate) {
  with_team(3, [] {
    for (std::size_t loop = 0; loop < 5000; ++loop) {
      std::vector<std::size_t> values(1 + loop % 7);  // A late write would be a use after free.
      parallel_for(values.size(), 3, [&](std::size_t i, int /*worker*/) { values[i] += loop; });
      ASSERT_EQ(std::count(values.begin(), values.end(), loop), std::ssize(values)) << loop;
    }
  });
}

TEST(WithTeam, RunsAllLoopsInOneOpenMpRegion) {
  with_team(3, [] {
    EXPECT_EQ(omp_get_num_threads(), 3);
    parallel_for(1000, 3, [](std::size_t /*i*/, int worker) {
      EXPECT_EQ(omp_get_level(), 1);
      EXPECT_EQ(omp_get_thread_num(), worker);
    });
  });
}

TEST(CoarseParallelFor, RunsIterationsConcurrently) {
  std::latch all_started(3);
  std::array<int, 3> workers{};
  coarse_parallel_for(3, 3, [&](std::size_t i, int worker) {
    workers[i] = worker;
    all_started.arrive_and_wait();
  });
  std::ranges::sort(workers);
  EXPECT_EQ(workers, (std::array{0, 1, 2}));
}

TEST(CoarseParallelFor, StopsAtAnExceptionAndRethrowsIt) {
  std::atomic<int> calls = 0;
  const auto fail = [&](std::size_t /*i*/, int /*worker*/) {
    ++calls;
    throw std::bad_alloc();
  };
  EXPECT_THROW(coarse_parallel_for(100, 3, fail), std::bad_alloc);
  EXPECT_LE(calls, 3);
}

TEST(ParallelFor, ServesSeveralCallersAtOnce) {
  std::vector<std::jthread> callers;
  for (int caller = 0; caller < 4; ++caller) {
    callers.emplace_back([] {
      for (int loop = 0; loop < 500; ++loop) {
        std::array<int, 9> values{};
        parallel_for(values.size(), 3, [&](std::size_t i, int /*worker*/) { ++values[i]; });
        ASSERT_EQ(std::accumulate(values.begin(), values.end(), 0), 9);
      }
    });
  }
}

TEST(ParallelFor, RunsNestedLoopsSerially) {
  std::array<std::array<int, 5>, 4> workers{};
  parallel_for(workers.size(), 3, [&](std::size_t i, int /*worker*/) {
    const std::thread::id self = std::this_thread::get_id();
    parallel_for(5, 3, [&](std::size_t k, int worker) {
      workers[i][k] = std::this_thread::get_id() == self ? 1 + worker : -1;
    });
  });
  for (const auto& inner : workers) {
    EXPECT_EQ(inner, (std::array<int, 5>{1, 1, 1, 1, 1}));
  }
}

// The caller estimates the serial time of a loop from its own iterations.
TEST(ParallelFor, RunsTheFirstIterationOnTheCaller) {
  with_team(4, [] {
    for (int loop = 0; loop < 5000; ++loop) {
      std::array<int, 2> workers{};
      parallel_for(workers.size(), 4, [&](std::size_t i, int worker) { workers[i] = worker; });
      ASSERT_EQ(workers[0], 0) << loop;
    }
  });
}

#ifndef __SANITIZE_THREAD__  // ThreadSanitizer defers signals.

/// Suspends all other threads of this process, for at most 10 s.
class SuspendedThreads {
 public:
  SuspendedThreads() {
    EXPECT_EQ(::pipe(ends_.data()), 0);
    struct sigaction action{};
    action.sa_handler = [](int /*signal*/) {
      ++held_;
      pollfd released{ends_[0], POLLIN, 0};
      ::poll(&released, 1, 10'000);
      --held_;
    };
    ::sigaction(SIGUSR1, &action, &before_);
    std::set<pid_t> others = threads_of_this_process();
    others.erase(static_cast<pid_t>(::syscall(SYS_gettid)));
    for (const pid_t thread : others) {
      ::syscall(SYS_tgkill, ::getpid(), thread, SIGUSR1);
    }
    count_ = static_cast<int>(others.size());
    while (!all()) {
      // Threads of an earlier, larger OpenMP pool may exit without handling the signal.
      count_ = static_cast<int>(threads_of_this_process().size()) - 1;
      std::this_thread::yield();
    }
  }
  SuspendedThreads(const SuspendedThreads&) = delete;
  SuspendedThreads& operator=(const SuspendedThreads&) = delete;
  ~SuspendedThreads() {
    ::close(ends_[1]);
    while (held_ > 0) {
      std::this_thread::yield();
    }
    ::close(ends_[0]);
    ::sigaction(SIGUSR1, &before_, nullptr);
  }

  [[nodiscard]] bool all() const { return held_ == count_; }

 private:
  inline static std::array<int, 2> ends_{};
  inline static std::atomic<int> held_ = 0;
  int count_ = 0;
  struct sigaction before_{};
};

TEST(ParallelFor, DoesNotWaitForIdleWorkers) {
  with_team(3, [] {
    const SuspendedThreads held;
    for (int loop = 0; loop < 100; ++loop) {
      std::vector<int> workers(8, -1);
      parallel_for(workers.size(), 3, [&](std::size_t i, int worker) { workers[i] = worker; });
      EXPECT_EQ(workers, std::vector<int>(8, 0));
    }
    EXPECT_TRUE(held.all());
  });
}

#endif

/// Pins the calling thread, and the threads that it creates, to one core.
class OneProcessor {
 public:
  OneProcessor() {
    ::sched_getaffinity(0, sizeof before_, &before_);
    cpu_set_t single_cpu;
    CPU_ZERO(&single_cpu);
    CPU_SET(static_cast<std::size_t>(::sched_getcpu()), &single_cpu);
    EXPECT_EQ(::sched_setaffinity(0, sizeof single_cpu, &single_cpu), 0);
  }
  OneProcessor(const OneProcessor&) = delete;
  OneProcessor& operator=(const OneProcessor&) = delete;
  ~OneProcessor() { ::sched_setaffinity(0, sizeof before_, &before_); }

 private:
  cpu_set_t before_{};
};

TEST(ParallelFor, UsesFewPartsOnASingleCore) {
  std::jthread([] {
    const OneProcessor pinned;
    with_team(16, [] {
      EXPECT_EQ(useful_parts(16), 16);
      for (int loop = 0; loop < 2 * ParallelismEstimate::kLoops; ++loop) {
        parallel_for(16, 16, [](std::size_t, int) { EXPECT_EQ(useful_parts(16), 1); });
      }
      EXPECT_LE(useful_parts(16), 2);
    });
  });
}

TEST(ParallelFor, RunsSeriallyWhileOtherTeamsUseAllCores) {
  const int others = usable_processors() - 1;
  std::latch begun(others);
  std::latch done(1);
  std::vector<std::jthread> callers;
  callers.reserve(static_cast<std::size_t>(others));
  for (int n = 0; n < others; ++n) {
    callers.emplace_back([&] {
      parallel_for(2, 2, [&](std::size_t i, int /*worker*/) {
        if (i == 0) {
          begun.count_down();
          done.wait();
        }
      });
    });
  }
  begun.wait();
  parallel_for(20, 4, [](std::size_t, int worker) {
    EXPECT_EQ(worker, 0);
    std::this_thread::sleep_for(std::chrono::milliseconds(1));  // Long enough for a worker to wake.
  });
  done.count_down();
}

TEST(ParallelismEstimate, OutlastsShortLoopsAndGrowsAgainAtOnce) {
  ParallelismEstimate estimate(16);
  for (int loop = 1; loop < 10 * ParallelismEstimate::kLoops; ++loop) {
    estimate.add(loop % ParallelismEstimate::kLoops == 7 ? 8 : 1);
    EXPECT_GE(estimate.parts(), 16) << loop;
  }
  for (int loop = 0; loop < 2 * ParallelismEstimate::kLoops; ++loop) {
    estimate.add(1);
  }
  EXPECT_EQ(estimate.parts(), 2);
  for (int loop = 0; loop < 3; ++loop) {
    estimate.add(estimate.parts());
  }
  EXPECT_EQ(estimate.parts(), 16);
}

void move_to(pid_t thread, std::size_t processor) {
  cpu_set_t single_cpu;
  CPU_ZERO(&single_cpu);
  CPU_SET(processor, &single_cpu);
  EXPECT_EQ(::sched_setaffinity(thread, sizeof single_cpu, &single_cpu), 0);
}

TEST(ParallelFor, AWorkerOnTheCallersCoreWakesAnother) {
  cpu_set_t allowed;
  ::sched_getaffinity(0, sizeof allowed, &allowed);
  std::vector<std::size_t> processors;
  for (std::size_t k = 0; k < CPU_SETSIZE; ++k) {
    if (CPU_ISSET(k, &allowed)) {
      processors.push_back(k);
    }
  }
  if (usable_processors() < 2) {
    GTEST_SKIP() << "there is one processor";
  }
  // Either worker may be woken first.
  for (const std::size_t in_the_way : {0U, 1U}) {
    std::jthread([&] {
      start_workers(3);  // Counts the cores before this thread is pinned to one.
      std::array<pid_t, 2> helpers{};
      std::latch all_started(3);
      coarse_parallel_for(3, 3, [&](std::size_t /*i*/, int worker) {
        if (worker > 0) {
          helpers.at(static_cast<std::size_t>(worker - 1)) =
              static_cast<pid_t>(::syscall(SYS_gettid));
        }
        all_started.arrive_and_wait();
      });
      move_to(0, processors[0]);
      move_to(helpers[in_the_way], processors[0]);
      move_to(helpers[1 - in_the_way], processors[1]);
      with_team(3, [] {
        std::this_thread::sleep_for(
            std::chrono::milliseconds(10));  // Lets the workers fall asleep.
        std::atomic<bool> is_helped = false;
        parallel_for(2, 3, [&](std::size_t, int worker) {
          const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(10);
          is_helped = is_helped || worker > 0;
          while (!is_helped && std::chrono::steady_clock::now() < end) {
            std::this_thread::yield();
          }
        });
        EXPECT_TRUE(is_helped);
      });
    });
  }
}

TEST(ParallelFor, ThrowsWhatAWorkerThrows) {
  for (const int threads : {1, 3}) {
    EXPECT_THROW(parallel_for(9,
                              threads,
                              [](std::size_t i, int /*worker*/) {
                                if (i == 4) {
                                  throw std::bad_alloc();
                                }
                              }),
                 std::bad_alloc);
  }
}

}  // namespace
}  // namespace gradmill::ml
