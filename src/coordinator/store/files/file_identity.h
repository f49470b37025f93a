// Which file a name stands for, if any.
#pragma once

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

namespace gradmill::coordinator {

/// Tells a file from any other that is there at the same time. A value.
struct FileIdentity {
  std::uint64_t device = 0;
  std::uint64_t inode = 0;
  bool operator==(const FileIdentity&) const = default;
};

/// Nothing if there is no such file.
[[nodiscard]] std::optional<FileIdentity> identity_of(const std::string& path);
[[nodiscard]] std::optional<FileIdentity> identity_of(int fd);

/// Tells a file from its copies, wherever they are, also after the machine was started again; empty
/// if there is no such file.
[[nodiscard]] std::string birth_of(const std::string& path);

/// A std::system_error of the errno `why` that knows its file.
[[nodiscard]] std::filesystem::filesystem_error unreadable(const std::string& path, int why);

// The following throw unreadable() if the disk does not tell: what is taken for missing or damaged
// is given up.

/// Whether something, be it a broken link, has this name.
[[nodiscard]] bool is_there(const std::string& path);
/// Whether that is a folder, a regular file, or one of so many bytes, and no link to it.
[[nodiscard]] bool is_real_folder(const std::string& path);
[[nodiscard]] bool is_real_file(const std::string& path);
[[nodiscard]] bool is_file_of(const std::string& path, std::uint64_t bytes);
[[nodiscard]] inline bool is_empty_file(const std::string& path) { return is_file_of(path, 0); }
/// Nothing if that is no regular file.
[[nodiscard]] std::optional<std::uint64_t> bytes_of_real_file(const std::string& path);
/// Nothing if that is no regular file.
[[nodiscard]] std::optional<std::ifstream> open_real_file(const std::string& path);
/// Names of all that is in a folder; nothing if there is none, or of what a link leads to.
[[nodiscard]] std::vector<std::string> names_below(const std::string& folder);
/// `path` with the lowest number behind it that is free.
[[nodiscard]] std::string free_name(const std::string& path);

}  // namespace gradmill::coordinator
