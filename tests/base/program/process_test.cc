#include "base/program/process.h"

#include <malloc.h>

#include <cstdio>
#include <cstdlib>
#include <latch>
#include <string_view>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "base/program/scoped_variable.h"
#include "sanitized.h"

namespace gradmill::program {
namespace {

int count_arenas() {
  char* report = nullptr;
  std::size_t size = 0;
  std::FILE* const stream = ::open_memstream(&report, &size);
  ::malloc_info(0, stream);
  static_cast<void>(std::fclose(stream));
  int arenas = 0;
  for (std::size_t at = 0; at < size; ++at) {
    arenas += std::string_view(report, size).substr(at).starts_with("<heap ") ? 1 : 0;
  }
  std::free(report);
  return arenas;
}

/// Sets the limit, allocates in six concurrent threads, and exits with the number of arenas.
[[noreturn]] void exit_with_arenas(int limit) {
  limit_malloc_arenas(limit);
  constexpr int kThreads = 6;
  std::vector<std::vector<char>> buffers(kThreads);
  std::latch allocated(kThreads);
  {
    std::vector<std::jthread> threads;
    for (std::vector<char>& buffer : buffers) {
      threads.emplace_back([&allocated, &buffer] {
        buffer.resize(4096);
        allocated.arrive_and_wait();
      });
    }
  }
  std::_Exit(count_arenas());
}

class MallocArenasDeathTest : public testing::Test {
  void SetUp() override {
    if (kSanitized) {
      GTEST_SKIP() << "sanitizers replace glibc's allocator";
    }
    GTEST_FLAG_SET(death_test_style, "threadsafe");  // Starts a process without earlier arenas.
  }
};

TEST_F(MallocArenasDeathTest, ThreadsShareTheAllowedArenas) {
  const ScopedVariable variable("MALLOC_ARENA_MAX", nullptr);
  EXPECT_EXIT(exit_with_arenas(2), testing::ExitedWithCode(2), "");
}

TEST_F(MallocArenasDeathTest, EnvironmentTakesPrecedence) {
  const ScopedVariable variable("MALLOC_ARENA_MAX", "3");
  EXPECT_EXIT(exit_with_arenas(2), testing::ExitedWithCode(3), "");
}

}  // namespace
}  // namespace gradmill::program
