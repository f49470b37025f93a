// Keeps immutable data in memory while there is little of it, and on disk otherwise.
#pragma once

#include <cstddef>
#include <string>

#include "base/blob.h"

namespace gradmill {

/// The memory that the results of share_or_spill() may occupy in one process.
inline constexpr std::size_t kUnspilledBytesMax = std::size_t{64} << 20U;

/// Like share_bytes(), but beyond kUnspilledBytesMax moves the bytes to a mapped SpillFile, which
/// the kernel can page out. They stay in memory if the file cannot be written. The result is
/// aligned for double. Thread-safe.
[[nodiscard]] SharedBytes share_or_spill(std::string bytes);

}  // namespace gradmill
