#include "coordinator/store/files/file_identity.h"

#include <fcntl.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include <sys/stat.h>

namespace gradmill::coordinator {
namespace {

/// Of the name itself, be it a link; nothing if it leads nowhere.
std::optional<struct stat> status_at(const std::string& path) {
  struct stat status {};
  if (::lstat(path.c_str(), &status) == 0) {
    return status;
  }
  const int why = errno;
  if (why == ENOENT || why == ENOTDIR || why == ELOOP || why == ENAMETOOLONG || why == EACCES) {
    return std::nullopt;
  }
  throw unreadable(path, why);
}

}  // namespace

std::optional<FileIdentity> identity_of(const std::string& path) {
  struct stat status {};
  return ::stat(path.c_str(), &status) == 0
             ? std::optional(FileIdentity{status.st_dev, status.st_ino})
             : std::nullopt;
}

std::optional<FileIdentity> identity_of(int fd) {
  struct stat status {};
  return ::fstat(fd, &status) == 0 ? std::optional(FileIdentity{status.st_dev, status.st_ino})
                                   : std::nullopt;
}

std::string birth_of(const std::string& path) {
  struct statx status {};
  if (::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, STATX_INO | STATX_BTIME, &status) != 0) {
    return "";
  }
  std::string birth = std::to_string(status.stx_ino);
  if ((status.stx_mask & STATX_BTIME) != 0) {  // Not every file system knows it.
    birth += '-' + std::to_string(status.stx_btime.tv_sec) + '-' +
             std::to_string(status.stx_btime.tv_nsec);
  }
  return birth;
}

std::filesystem::filesystem_error unreadable(const std::string& path, int why) {
  return {"cannot be read", path, std::error_code(why, std::generic_category())};
}

bool is_there(const std::string& path) { return status_at(path).has_value(); }

bool is_real_folder(const std::string& path) {
  const auto status = status_at(path);
  return status && S_ISDIR(status->st_mode);
}

std::optional<std::uint64_t> bytes_of_real_file(const std::string& path) {
  const auto status = status_at(path);
  return status && S_ISREG(status->st_mode)
             ? std::optional(static_cast<std::uint64_t>(status->st_size))
             : std::nullopt;
}

bool is_real_file(const std::string& path) { return bytes_of_real_file(path).has_value(); }

bool is_file_of(const std::string& path, std::uint64_t bytes) {
  return bytes_of_real_file(path) == bytes;
}

std::optional<std::ifstream> open_real_file(const std::string& path) {
  if (!is_real_file(path)) {
    return std::nullopt;
  }
  std::ifstream file(path, std::ios::binary);
  if (!file && errno != ENOENT) {  // Else it has just gone.
    throw unreadable(path, errno);
  }
  return file ? std::optional(std::move(file)) : std::nullopt;
}

std::vector<std::string> names_below(const std::string& folder) {
  std::vector<std::string> names;
  if (is_real_folder(folder)) {
    std::error_code failure;
    for (const auto& entry : std::filesystem::directory_iterator(folder, failure)) {
      names.push_back(entry.path().filename());
    }
    if (failure && failure != std::errc::no_such_file_or_directory) {  // Else it has just gone.
      throw unreadable(folder, failure.value());
    }
  }
  return names;
}

std::string free_name(const std::string& path) {
  unsigned number = 1;
  while (is_there(path + std::to_string(number))) {
    ++number;
  }
  return path + std::to_string(number);
}

}  // namespace gradmill::coordinator
