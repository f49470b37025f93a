// Where bytes wait that would only fill the memory.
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

/// A file without a name in temporary_directory(), which goes with the process however that ends.
/// Thread-safe.
class SpillFile {
 public:
  SpillFile();

  /// Where the bytes now lie; nothing if the disk does not take them, or is nearly full.
  [[nodiscard]] std::optional<std::uint64_t> append(std::string_view bytes);
  /// Throws Error(kFailed).
  void read(std::uint64_t offset, std::span<char> to) const;
  [[nodiscard]] const Descriptor& descriptor() const { return file_; }

 private:
  Descriptor file_;
  std::uint64_t bytes_max_ = 0;  // beyond which the process would get a signal
  std::atomic<std::uint64_t> end_ = 0;
};

}  // namespace gradmill
