// Measures this process together with its worker processes. All functions are thread-safe.
#pragma once

#include <cstdint>

#include <sys/types.h>

namespace gradmill::worker {

struct ProcessUsage {
  double cpu_seconds = 0;  ///< Includes the children that have ended.
  std::uint64_t resident_bytes = 0;
};

[[nodiscard]] ProcessUsage process_usage();

/// Add a running child to process_usage(), and remove it.
void track_child(pid_t id);
void untrack_child(pid_t id) noexcept;

}  // namespace gradmill::worker
