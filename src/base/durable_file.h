// Files that appear whole or not at all.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include <sys/stat.h>

namespace gradmill {

/// What `name` stands for once its symbolic links are followed, though nothing need be there. Those
/// in /proc are not: they stand for open files. Nor are those that the system would not follow,
/// and those of other users in a folder such as /tmp.
[[nodiscard]] std::string without_links(const std::string& name);

/// Writes `parts`, one after the other, to the file `name`: temporary file in the same folder,
/// fsync, rename, fsync of the folder. A symbolic link stays one. A new file is open to others as
/// far as the umask lets it; one that was there keeps its mode and, as far as we may, its owner.
/// When any step fails it leaves whatever was there as it was, and throws an Error that names the
/// file: kFailed if the disk is full or broken, else kInvalidInput.
void write_file_durably(const std::string& name, std::span<const std::string_view> parts);

/// Why write_file_durably() could not write to `name` now; empty if it could. Tries what it does,
/// but for taking the name, and leaves nothing behind.
[[nodiscard]] std::string fault_of_writing(const std::string& name);

/// The whole of a regular file of at most `bytes_max`. Throws Error(kInvalidInput)
/// naming `path` if there is none, or it is no regular file, too large or unreadable.
[[nodiscard]] std::string read_file(const std::string& path, std::size_t bytes_max);

/// As read_file() without `check`, which may throw at what the opened file is.
[[nodiscard]] std::string read_file(const std::string& path,
                                    std::size_t bytes_max,
                                    const std::function<void(const struct stat&)>& check);

}  // namespace gradmill
