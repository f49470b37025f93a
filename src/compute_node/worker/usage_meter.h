// Measures the CPU and memory use of this process and its workers.
#pragma once

#include "base/time.h"
#include "protocol/task.h"

namespace gradmill::node {

/// Not thread-safe.
class UsageMeter {
 public:
  explicit UsageMeter(TimePoint now) : window_start_(now) { measure(); }

  /// Updates usage(), unless the previous update was less than a second ago.
  void sample(TimePoint now);
  /// Returns the latest measurement, without NodeUsage::models.
  [[nodiscard]] const NodeUsage& usage() const { return usage_; }

 private:
  void measure();

  TimePoint window_start_;
  double cpu_seconds_ = 0;  // At the start of the window.
  NodeUsage usage_;
};

}  // namespace gradmill::node
