// Atomic file writes and bounded file reads.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include <sys/stat.h>

namespace gradmill {

/// Resolves symbolic links; the target need not exist. Does not follow links in /proc, links that
/// the kernel would not follow, or other users' links in shared directories such as /tmp.
[[nodiscard]] std::string without_links(const std::string& name);

/// Atomically writes the concatenation of `parts`: temporary file, fsync, rename, fsync of the
/// directory. Follows symbolic links. A new file's mode respects the umask; a replaced file keeps
/// its mode and, if permitted, its owner.
///
/// On failure the old file is unchanged. Throws Error(kFailed) for a full or faulty disk, and
/// Error(kInvalidInput) otherwise.
void write_file_durably(const std::string& name, std::span<const std::string_view> parts);

/// Receives the next bytes of a file.
using PartWriter = std::function<void(std::string_view)>;

/// Like write_file_durably(), with the parts that `produce` writes. Passes on what that throws.
void produce_file_durably(const std::string& name,
                          const std::function<void(const PartWriter&)>& produce);

/// Performs a dry run of write_file_durably(). Returns why it would fail, or an empty string.
[[nodiscard]] std::string fault_of_writing(const std::string& name);

/// Reads a whole file. Throws Error(kInvalidInput) if it is missing, unreadable, not a regular file
/// or larger than `bytes_max`.
[[nodiscard]] std::string read_file(const std::string& path, std::size_t bytes_max);

/// As above, but first calls `check`, which may reject the open file by throwing.
[[nodiscard]] std::string read_file(const std::string& path,
                                    std::size_t bytes_max,
                                    const std::function<void(const struct stat&)>& check);

}  // namespace gradmill
