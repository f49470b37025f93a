#include "base/durable_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include <fmt/core.h>
#include <linux/limits.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/xattr.h>

#include "base/descriptor.h"
#include "base/error.h"
#include "base/random_id.h"

namespace gradmill {
namespace {

constexpr unsigned kRandomDigits = 8;
constexpr mode_t kReadAndWrite = 0666;
constexpr mode_t kPermissions = 0777;
// The extended attribute that holds a file's POSIX ACL.
constexpr const char* kAccessList = "system.posix_acl_access";

std::string reason() { return std::generic_category().message(errno); }

/// Converts errno to an Error. A full or faulty disk is not an input error.
Error error_from_errno(const std::string& path, const char* what) {
  const int number = errno;
  const bool is_of_disk = number == ENOSPC || number == EDQUOT || number == EFBIG || number == EIO;
  return {is_of_disk ? ErrorCode::kFailed : ErrorCode::kInvalidInput,
          fmt::format("{}: {}: {}", path, what, std::generic_category().message(number))};
}

bool write_all(int fd, std::string_view data) {
  while (!data.empty()) {
    const ssize_t written = ::write(fd, data.data(), data.size());
    if (written < 0) {
      if (errno == EINTR) {
        continue;
      }
      return false;
    }
    data.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

std::string parent_directory(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  if (slash == std::string::npos) {
    return ".";
  }
  return slash == 0 ? "/" : path.substr(0, slash);
}

/// Returns the result of lstat(), or nullopt on failure.
std::optional<struct stat> status_of(const std::string& path) {
  struct stat status{};
  return ::lstat(path.c_str(), &status) == 0 ? std::optional(status) : std::nullopt;
}

/// Creates a temporary file next to `path` and stores its path in `name`. The kernel applies the
/// umask to `mode`; reading the umask here would not be thread-safe.
int create_temporary(const std::string& path, mode_t mode, std::string& name) {
  constexpr int kAttempts = 100;
  const std::size_t directory = path.rfind('/') + 1;  // 0 if there is no directory.
  const std::string start = path.substr(0, directory + NAME_MAX - 1 - kRandomDigits);
  int fd = -1;
  for (int attempt = 0; attempt < kAttempts && fd < 0; ++attempt) {
    name = start + "." + random_id(kRandomDigits);
    fd = ::open(name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (fd < 0 && errno != EEXIST) {
      break;
    }
  }
  return fd;
}

/// Copies the owner, mode and ACL of `path`, whose status is `old`, to `fd`. Returns false and sets
/// errno on failure.
bool copy_permissions(int fd, const std::string& path, const struct stat& old) {
  std::string list(XATTR_SIZE_MAX, '\0');
  const ssize_t bytes = ::getxattr(path.c_str(), kAccessList, list.data(), list.size());
  mode_t mode = old.st_mode & kPermissions;
  // Only root can change the owner, but any member of the group can change the group.
  if (::fchown(fd, old.st_uid, old.st_gid) != 0 &&
      ::fchown(fd, static_cast<uid_t>(-1), old.st_gid) != 0) {
    // The group changes, which moves users between "group" and "other". Grant only the permissions
    // that both had. With an ACL, the mode does not show the group's permissions.
    const mode_t both = bytes >= 0 ? 0 : (mode >> 3U) & mode & S_IRWXO;
    mode = (mode & S_IRWXU) | (both << 3U) | both;
  }
  const bool is_same =
      bytes >= 0
          ? ::fsetxattr(fd, kAccessList, list.data(), static_cast<std::size_t>(bytes), 0) == 0
          : ::fremovexattr(fd, kAccessList) == 0 || errno == ENODATA || errno == EOPNOTSUPP;
  return is_same && ::fchmod(fd, mode) == 0;
}

/// Returns whether `path` is in /proc, where /dev/stdout and /dev/fd lead. Such a link refers to an
/// open file, and replacing that file would lose its past and future output.
bool is_in_procfs(const std::string& path) {
  struct statfs system{};
  return ::statfs(parent_directory(path).c_str(), &system) == 0 &&
         system.f_type == PROC_SUPER_MAGIC;
}

/// Returns whether another user created `path` in a shared directory such as /tmp. This mirrors
/// fs.protected_symlinks and fs.protected_regular, which readlink() and rename() bypass. The caller
/// passes the status that it acts on, to avoid a race.
bool is_untrusted(const std::string& path, const struct stat& own) {
  constexpr mode_t kShared = S_ISVTX | S_IWOTH;
  struct stat directory{};
  return ::stat(parent_directory(path).c_str(), &directory) == 0 &&
         (directory.st_mode & kShared) == kShared && own.st_uid != ::geteuid() &&
         own.st_uid != directory.st_uid;
}

/// Returns the target of a link, or an empty string if `path` is not a link that the kernel would
/// follow. Reads the owner and the target through one descriptor, to avoid a race.
std::string target_of(const std::string& path) {
  const Descriptor link(::open(path.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  struct stat status{};
  if (link.get() < 0 || ::fstat(link.get(), &status) != 0 || !S_ISLNK(status.st_mode) ||
      is_untrusted(path, status) || (::stat(path.c_str(), &status) != 0 && errno == ELOOP)) {
    return "";
  }
  std::string target(PATH_MAX, '\0');
  const ssize_t bytes = ::readlinkat(link.get(), "", target.data(), target.size());
  target.resize(bytes < 0 ? 0 : static_cast<std::size_t>(bytes));
  return target;
}

/// Returns why the existing entry with status `old` must not be replaced, or an empty string.
std::string destination_problem(const std::string& path, const std::optional<struct stat>& old) {
  if (old && is_untrusted(path, *old)) {
    return "it belongs to another user and is in a world-writable directory";
  }
  return is_in_procfs(path) || (old && !S_ISREG(old->st_mode)) ? "it is not a regular file" : "";
}

/// Returns why renaming over the regular file `path` would fail, or an empty string.
std::string rename_problem(const std::string& path) {
  constexpr std::uint64_t kMountRoot = 0x2000;  // STATX_ATTR_MOUNT_ROOT, from Linux 5.8 on.
  struct statx status{};
  if (::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, 0, &status) == 0 &&
      (status.stx_attributes & kMountRoot) != 0) {
    return "it is a mount point";
  }
  // rmdir() never removes a file, but it makes the same permission checks as rename() first.
  return ::rmdir(path.c_str()) == 0 || errno == ENOTDIR ? "" : reason();
}

}  // namespace

std::string without_links(const std::string& name) {
  constexpr int kLinksMax = 40;  // The kernel's limit.
  std::filesystem::path path = name;
  for (int links = 0; links < kLinksMax && !is_in_procfs(path); ++links) {
    const std::string target = target_of(path);
    if (target.empty()) {
      break;
    }
    path = path.parent_path() / target;
  }
  return path;
}

void write_file_durably(const std::string& name, std::span<const std::string_view> parts) {
  produce_file_durably(name, [&](const PartWriter& write) { std::ranges::for_each(parts, write); });
}

void produce_file_durably(const std::string& name,
                          const std::function<void(const PartWriter&)>& produce) {
  const std::string path = without_links(name);
  const std::optional<struct stat> old = status_of(path);
  if (const std::string fault = destination_problem(path, old); !fault.empty()) {
    throw invalid_input(path + ": cannot be written: " + fault);
  }
  std::string temporary;
  // A replacement stays private until it has the permissions of the original.
  Descriptor file(create_temporary(path, old ? old->st_mode & S_IRWXU : kReadAndWrite, temporary));
  if (file.get() < 0) {
    throw error_from_errno(path, "cannot be written");
  }
  try {
    produce([&](std::string_view part) {
      if (!write_all(file.get(), part)) {
        throw error_from_errno(path, "cannot be written");
      }
    });
    if ((old && !copy_permissions(file.get(), path, *old)) || ::fsync(file.get()) != 0 ||
        !file.close() || ::rename(temporary.c_str(), path.c_str()) != 0) {
      throw error_from_errno(path, "cannot be written");
    }
  } catch (...) {
    static_cast<void>(::unlink(temporary.c_str()));
    throw;
  }
  const Descriptor directory(
      ::open(parent_directory(path).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory.get() < 0 || ::fsync(directory.get()) != 0) {
    throw error_from_errno(path, "cannot sync its directory");
  }
}

std::string fault_of_writing(const std::string& name) {
  const std::string path = without_links(name);
  const std::optional<struct stat> old = status_of(path);
  if (!old && errno != ENOENT) {
    return reason();
  }
  if (std::string fault = destination_problem(path, old); !fault.empty()) {
    return fault;
  }
  std::string temporary;
  const Descriptor file(create_temporary(path, S_IRWXU, temporary));
  if (file.get() < 0) {
    return reason();
  }
  const Descriptor directory(
      ::open(parent_directory(path).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const bool is_fine = directory.get() >= 0 && (!old || copy_permissions(file.get(), path, *old));
  const std::string fault = is_fine ? "" : reason();
  static_cast<void>(::unlink(temporary.c_str()));
  return fault.empty() && old ? rename_problem(path) : fault;
}

std::string read_file(const std::string& path, std::size_t bytes_max) {
  return read_file(path, bytes_max, [](const struct stat&) {});
}

std::string read_file(const std::string& path,
                      std::size_t bytes_max,
                      const std::function<void(const struct stat&)>& check) {
  // O_NONBLOCK, so that a FIFO without a writer is refused rather than waited for.
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (file.get() < 0) {
    throw invalid_input(path + ": cannot be read: " + reason());
  }
  struct stat status{};
  if (::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode)) {
    throw invalid_input(path + ": is not a regular file");
  }
  check(status);
  const auto size = static_cast<std::size_t>(status.st_size);
  if (size > bytes_max) {
    throw invalid_input(
        fmt::format("{}: has {} bytes; the limit is {} bytes", path, size, bytes_max));
  }
  std::string content(size, '\0');
  std::size_t filled = 0;
  while (filled < size) {
    const ssize_t got = ::read(file.get(), content.data() + filled, size - filled);
    if (got < 0 && errno == EINTR) {
      continue;
    }
    if (got < 0) {
      throw invalid_input(path + ": cannot be read: " + reason());
    }
    if (got == 0) {
      break;
    }
    filled += static_cast<std::size_t>(got);
  }
  content.resize(filled);
  return content;
}

}  // namespace gradmill
