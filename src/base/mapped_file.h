// Shares large files without copying them.
#pragma once

#include <string>

#include "base/blob.h"
#include "base/descriptor.h"

namespace gradmill {

/// Maps a regular file read-only. Throws Error(kInvalidInput), naming `path`.
[[nodiscard]] SharedBytes map_file(const std::string& path);

/// Maps `size` bytes of an open file read-only. Only a file of 16 MiB or more stays open. Returns
/// null and sets errno on failure.
[[nodiscard]] SharedBytes map_descriptor(Descriptor file, std::size_t size);

/// Returns whether `bytes` is the mapping of a non-empty file.
[[nodiscard]] bool is_file_backed(const SharedBytes& bytes) noexcept;

/// Returns a read-only descriptor of a file that holds exactly `bytes`: the mapped file if it is
/// still open, and otherwise a copy in memory. Throws Error(kFailed).
[[nodiscard]] Descriptor descriptor_of(const SharedBytes& bytes);

}  // namespace gradmill
