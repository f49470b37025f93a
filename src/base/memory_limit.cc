#include "base/memory_limit.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string>

namespace gradmill {

std::uint64_t memory_limit(const std::filesystem::path& root, std::filesystem::path group) {
  std::uint64_t least = UINT64_MAX;
  for (group = group.relative_path();; group = group.parent_path()) {
    if (std::uint64_t bytes = 0;
        std::ifstream(root / group / "memory.max") >> bytes ||
        std::ifstream(root / "memory" / group / "memory.limit_in_bytes") >> bytes) {
      least = std::min(least, bytes);
    }
    if (group.empty()) {
      return least;
    }
  }
}

std::uint64_t usable_memory() {
  auto bytes = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
  std::ifstream groups("/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    if (line.starts_with("0::") || line.contains(":memory:")) {
      bytes = std::min(bytes, memory_limit("/sys/fs/cgroup", line.substr(line.find(":/") + 1)));
    }
  }
  return bytes;
}

}  // namespace gradmill
