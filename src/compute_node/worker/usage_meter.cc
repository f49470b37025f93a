#include "compute_node/worker/usage_meter.h"

#include <algorithm>

#include "worker/process_usage.h"

namespace gradmill::node {

void UsageMeter::sample(TimePoint now) {
  const double seconds = to_seconds(now - window_start_);
  if (seconds < 1) {
    return;
  }
  const double previous = cpu_seconds_;
  measure();
  usage_.cpu_percent = 100 * (cpu_seconds_ - previous) / seconds;
  window_start_ = now;
}

void UsageMeter::measure() {
  const worker::ProcessUsage current = worker::process_usage();
  cpu_seconds_ = std::max(cpu_seconds_, current.cpu_seconds);  // It dips while a child is reaped.
  usage_.memory_bytes = current.resident_bytes;
}

}  // namespace gradmill::node
