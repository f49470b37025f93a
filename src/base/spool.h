// Holds a long sequence of byte strings for one later pass, mostly on disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/spill_file.h"

namespace gradmill {

/// Keeps its first megabytes in memory, and the rest in a SpillFile unless the disk is nearly full.
/// Not thread-safe.
class Spool {
 public:
  void append(std::string_view part);

  /// Calls `visit` with each part in order. Throws like SpillFile::read().
  void replay(const std::function<void(std::string_view)>& visit) const;

 private:
  struct Part {
    std::string bytes;  // Empty if the part is in the file.
    std::optional<std::uint64_t> offset;
    std::size_t size = 0;
  };

  std::vector<Part> parts_;
  std::size_t memory_bytes_ = 0;
  std::unique_ptr<SpillFile> file_;
};

}  // namespace gradmill
