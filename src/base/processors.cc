#include "base/processors.h"

#include <sched.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <thread>

namespace gradmill {

std::optional<int> processor_quota(const std::filesystem::path& root, std::filesystem::path group) {
  std::optional<int> least;
  for (group = group.relative_path();; group = group.parent_path()) {
    long quota = 0;
    long period = 0;
    if (!(std::ifstream(root / group / "cpu.max") >> quota >> period)) {
      std::ifstream(root / "cpu" / group / "cpu.cfs_quota_us") >> quota;
      std::ifstream(root / "cpu" / group / "cpu.cfs_period_us") >> period;
    }
    if (quota > 0 && period > 0) {
      const auto processors = static_cast<int>((quota + period - 1) / period);
      least = std::min(processors, least.value_or(processors));
    }
    if (group.empty()) {
      return least;
    }
  }
}

int usable_processors() {
  cpu_set_t allowed;
  int processors = ::sched_getaffinity(0, sizeof allowed, &allowed) == 0
                       ? CPU_COUNT(&allowed)
                       : static_cast<int>(std::thread::hardware_concurrency());
  std::ifstream groups("/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    if (line.starts_with("0::") || line.contains(":cpu,") || line.contains(":cpu:")) {
      const std::string group = line.substr(line.find(":/") + 1);
      processors =
          std::min(processors, processor_quota("/sys/fs/cgroup", group).value_or(processors));
    }
  }
  return std::max(1, processors);
}

}  // namespace gradmill
