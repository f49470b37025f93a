#include "coordinator/store/files/file_identity.h"

#include <fcntl.h>

#include <filesystem>
#include <system_error>

#include <sys/stat.h>

namespace gradmill::coordinator {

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

bool is_there(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::exists(std::filesystem::symlink_status(path, ignored));
}

bool is_real_folder(const std::string& path) {
  struct stat status {};
  return ::lstat(path.c_str(), &status) == 0 && S_ISDIR(status.st_mode);
}

bool is_real_file(const std::string& path) {
  struct stat status {};
  return ::lstat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode);
}

bool is_file_of(const std::string& path, std::uint64_t bytes) {
  struct stat status {};
  return ::lstat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode) &&
         static_cast<std::uint64_t>(status.st_size) == bytes;
}

std::vector<std::string> names_below(const std::string& folder) {
  std::vector<std::string> names;
  if (is_real_folder(folder)) {
    std::error_code failure;
    for (const auto& entry : std::filesystem::directory_iterator(folder, failure)) {
      names.push_back(entry.path().filename());
    }
    if (failure && failure != std::errc::no_such_file_or_directory) {  // Else it has just gone.
      throw std::system_error(failure);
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
