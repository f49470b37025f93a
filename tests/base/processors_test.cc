#include "base/processors.h"

#include <sched.h>
#include <unistd.h>

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/memory_limit.h"

namespace gradmill {
namespace {

TEST(Processors, RespectTheAffinityMask) {
  std::jthread([] {
    cpu_set_t single_cpu;
    CPU_ZERO(&single_cpu);
    CPU_SET(static_cast<std::size_t>(::sched_getcpu()), &single_cpu);
    ASSERT_EQ(::sched_setaffinity(0, sizeof single_cpu, &single_cpu), 0);
    EXPECT_EQ(usable_processors(), 1);
  }).join();
}

TEST(Processors, RespectTheTightestCgroupQuota) {
  const auto root =
      std::filesystem::temp_directory_path() / ("gradmill-groups-" + std::to_string(::getpid()));
  std::filesystem::create_directories(root / "a/b");
  std::filesystem::create_directories(root / "cpu/old");
  std::ofstream(root / "a/b/cpu.max") << "max 100000\n";
  EXPECT_EQ(processor_quota(root, "/a/b"), std::nullopt);
  std::ofstream(root / "a/cpu.max") << "250000 100000\n";
  std::ofstream(root / "cpu.max") << "800000 100000\n";
  EXPECT_EQ(processor_quota(root, "/a/b"), 3);
  std::ofstream(root / "cpu/old/cpu.cfs_quota_us") << "200000\n";
  std::ofstream(root / "cpu/old/cpu.cfs_period_us") << "100000\n";
  EXPECT_EQ(processor_quota(root, "/old"), 2);
  std::filesystem::remove_all(root);
}

TEST(Memory, RespectsTheTightestCgroupLimit) {
  const auto root =
      std::filesystem::temp_directory_path() / ("gradmill-memory-" + std::to_string(::getpid()));
  std::filesystem::create_directories(root / "a/b");
  std::filesystem::create_directories(root / "memory/old");
  std::ofstream(root / "a/b/memory.max") << "max\n";
  EXPECT_EQ(memory_limit(root, "/a/b"), UINT64_MAX);
  std::ofstream(root / "a/memory.max") << "3000\n";
  std::ofstream(root / "memory.max") << "8000\n";
  EXPECT_EQ(memory_limit(root, "/a/b"), 3000);
  std::ofstream(root / "memory/old/memory.limit_in_bytes") << "2000\n";
  EXPECT_EQ(memory_limit(root, "/old"), 2000);
  std::filesystem::remove_all(root);
}

}  // namespace
}  // namespace gradmill
