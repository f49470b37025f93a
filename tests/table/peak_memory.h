// How much memory a piece of a test takes.
#pragma once

#include <malloc.h>

#include <cstddef>
#include <fstream>
#include <string>

namespace gradmill::table {

/// A figure of /proc/self/status, in bytes.
inline std::size_t memory_figure(const std::string& name) {
  std::ifstream status("/proc/self/status");
  for (std::string word; status >> word && word != name;) {
  }
  std::size_t kibibytes = 0;
  status >> kibibytes;
  return kibibytes << 10U;
}

/// Whether freed memory is free. Sanitizers have an allocator of their own, which holds it back.
inline bool has_plain_allocator() { return ::mallinfo2().arena > 0; }

/// The bytes by which `work` makes the process grow, at most.
inline double peak_memory_of(const auto& work) {
  // What earlier tests have freed, and their peak, would hide that of this one.
  ::malloc_trim(0);
  std::ofstream("/proc/self/clear_refs") << "5";
  const auto before = static_cast<double>(memory_figure("VmHWM:"));
  work();
  return static_cast<double>(memory_figure("VmHWM:")) - before;
}

}  // namespace gradmill::table
