#include "compute_node/worker/usage_meter.h"

#include <unistd.h>

#include <cstdint>
#include <fstream>

namespace gradmill::node {

void UsageMeter::sample(TimePoint now) {
  const double seconds = to_seconds(now - window_start_);
  if (seconds < 1) {
    return;
  }
  const std::clock_t cpu = std::clock();
  const double cpu_seconds = static_cast<double>(cpu - cpu_at_window_start_) / CLOCKS_PER_SEC;
  usage_.cpu_percent = 100 * cpu_seconds / seconds;
  window_start_ = now;
  cpu_at_window_start_ = cpu;
  read_memory();
}

void UsageMeter::read_memory() {
  std::uint64_t total_pages = 0;
  std::uint64_t resident_pages = 0;
  if (std::ifstream statm("/proc/self/statm"); statm >> total_pages >> resident_pages) {
    usage_.memory_bytes = resident_pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  }
}

}  // namespace gradmill::node
