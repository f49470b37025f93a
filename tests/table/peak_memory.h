// Measures peak memory usage in tests.
#pragma once

#include <malloc.h>

#include <cstddef>
#include <fstream>
#include <string>

namespace gradmill::table {

/// Returns a memory field of /proc/self/status, such as "VmHWM:", in bytes.
inline std::size_t process_status_bytes(const std::string& name) {
  std::ifstream status("/proc/self/status");
  for (std::string word; status >> word && word != name;) {
  }
  std::size_t kibibytes = 0;
  status >> kibibytes;
  return kibibytes << 10U;
}

/// Returns whether glibc's allocator is in use. Sanitizer allocators quarantine freed memory, which
/// makes peak measurements meaningless.
inline bool uses_glibc_allocator() {
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
  return false;
#else
  return true;
#endif
}

/// Runs `work` and returns the increase in the peak resident set size, in bytes.
inline double peak_memory_of(const auto& work) {
  // Release freed memory and reset the peak, so that earlier tests do not mask this measurement.
  ::malloc_trim(0);
  std::ofstream("/proc/self/clear_refs") << "5";
  const auto before = static_cast<double>(process_status_bytes("VmHWM:"));
  work();
  return static_cast<double>(process_status_bytes("VmHWM:")) - before;
}

}  // namespace gradmill::table
