// Detects resource leaks in a server.
#pragma once

#include <chrono>
#include <cstdint>
#include <thread>

#include <gtest/gtest.h>

#include "sanitized.h"
#include "system/cluster.h"
#include "system/raw_peer.h"

namespace gradmill::system_test {

inline constexpr std::int64_t kGrowthMax = 16 << 20;

/// The baseline resource usage to which a server must return.
class Base {
 public:
  explicit Base(int pid) : pid_(pid) {
    // The connection of the client that has just ended may still be there.
    EXPECT_TRUE(eventually([&] {
      before_ = usage_of(pid);
      std::this_thread::sleep_for(std::chrono::milliseconds(300));
      const Usage now = usage_of(pid);
      return now.threads == before_.threads && now.descriptors == before_.descriptors;
    }));
  }
  void expect() const {
    EXPECT_TRUE(eventually([&] {
      const Usage now = usage_of(pid_);
      return now.threads <= before_.threads && now.descriptors <= before_.descriptors;
    })) << usage_of(pid_).threads
        << " threads, before " << before_.threads << "; " << usage_of(pid_).descriptors
        << " descriptors, before " << before_.descriptors;
    if (!kSanitized) {
      EXPECT_LE(usage_of(pid_).resident_bytes - before_.resident_bytes, kGrowthMax);
    }
  }

 private:
  int pid_;
  Usage before_;
};

}  // namespace gradmill::system_test
