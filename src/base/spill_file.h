// Temporary disk storage for data that would otherwise occupy memory.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/descriptor.h"

namespace gradmill {

/// Returns $TMPDIR, or else /var/tmp, because /tmp is often a memory file system.
[[nodiscard]] std::string temporary_directory();

/// An anonymous file in temporary_directory(), which disappears even if the process crashes.
/// Thread-safe.
class SpillFile {
 public:
  SpillFile();

  /// Returns the offset of the bytes, or nullopt if the write fails or the disk is nearly full.
  [[nodiscard]] std::optional<std::uint64_t> append(std::string_view bytes);
  /// Throws Error(kFailed).
  void read(std::uint64_t offset, std::span<char> to) const;
  [[nodiscard]] const Descriptor& descriptor() const { return file_; }

 private:
  Descriptor file_;
  std::uint64_t bytes_max_ = 0;  // Exceeding this size would raise SIGXFSZ.
  std::atomic<std::uint64_t> end_ = 0;
};

}  // namespace gradmill
