// Measures the CPU and memory use of this process.
#pragma once

#include <ctime>

#include "base/time.h"
#include "protocol/task.h"

namespace gradmill::node {

/// Not thread-safe.
class UsageMeter {
 public:
  explicit UsageMeter(TimePoint now) : window_start_(now) { read_memory(); }

  /// Updates usage(), unless the previous update was less than a second ago.
  void sample(TimePoint now);
  /// Returns the latest measurement, without NodeUsage::models.
  [[nodiscard]] const NodeUsage& usage() const { return usage_; }

 private:
  void read_memory();

  TimePoint window_start_;
  std::clock_t cpu_at_window_start_ = std::clock();
  NodeUsage usage_;
};

}  // namespace gradmill::node
