// Finds out whether data is on disk.
#pragma once

#include <cstdint>
#include <fstream>
#include <string>

namespace gradmill {

/// Returns whether `address` lies in the mapping of an unnamed file.
inline bool is_in_temporary_file(const void* address) {
  const auto at = reinterpret_cast<std::uintptr_t>(address);
  std::ifstream maps("/proc/self/maps");
  for (std::string line; std::getline(maps, line);) {
    if (std::stoull(line, nullptr, 16) <= at &&
        at < std::stoull(line.substr(line.find('-') + 1), nullptr, 16)) {
      return line.ends_with("(deleted)");
    }
  }
  return false;
}

}  // namespace gradmill
