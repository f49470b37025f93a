// Free disk space, and the part of it that bulk writes must leave.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "base/descriptor.h"
#include "base/error.h"

namespace gradmill {

/// The size of a file system, and its space that unprivileged users can still fill, in bytes.
struct DiskSpace {
  std::uint64_t size = 0;
  std::uint64_t available = 0;

  /// Returns the bytes that every process's bulk writes leave free. A store may be on the same
  /// disk, and even a deletion is a transaction that needs space.
  [[nodiscard]] std::uint64_t reserve() const {
    return std::min(std::uint64_t{128} << 20U, size / 4);
  }
  /// Returns whether writing `bytes` leaves the reserve.
  [[nodiscard]] bool fits(std::uint64_t bytes) const { return available >= bytes + reserve(); }
};

/// Measures the file system of a path or an open file. Returns nullopt if its size is unknown.
[[nodiscard]] std::optional<DiskSpace> disk_space(const std::string& path);
[[nodiscard]] std::optional<DiskSpace> disk_space(const Descriptor& file);

/// Returns false if writing `bytes` to a directory or an open file is known to use the reserve.
[[nodiscard]] bool has_space_for(const auto& target, std::uint64_t bytes) {
  const std::optional<DiskSpace> space = disk_space(target);
  return !space || space->fits(bytes);
}

/// A kFailed for lack of disk space. Unlike other failed writes, it has certainly had no effect.
class OutOfDiskSpace final : public Error {
 public:
  explicit OutOfDiskSpace(const Error& description) : Error(description) {}
};

}  // namespace gradmill
