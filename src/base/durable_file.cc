#include "base/durable_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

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
// Who may use a file beyond what its mode can say.
constexpr const char* kAccessList = "system.posix_acl_access";

std::string reason() { return std::generic_category().message(errno); }

/// The failure that errno tells of. A disk that is full or broken is no mistake of who named
/// `path`.
Error failure_at(const std::string& path, const char* what) {
  const int number = errno;
  const bool is_of_disk = number == ENOSPC || number == EDQUOT || number == EFBIG || number == EIO;
  return {is_of_disk ? ErrorCode::kFailed : ErrorCode::kInvalidInput,
          path + ": " + what + ": " + std::generic_category().message(number)};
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

std::string folder_of(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  if (slash == std::string::npos) {
    return ".";
  }
  return slash == 0 ? "/" : path.substr(0, slash);
}

/// What has this name, be it a link; nothing if nothing has.
std::optional<struct stat> status_of(const std::string& path) {
  struct stat status {};
  return ::lstat(path.c_str(), &status) == 0 ? std::optional(status) : std::nullopt;
}

/// A new file beside `path`, and its name in `name`: it starts as that of `path` does, and is no
/// longer than names may be. The system takes from `mode` what the umask says: to ask for the umask
/// is to change it, for all threads.
int make_beside(const std::string& path, mode_t mode, std::string& name) {
  constexpr int kAttempts = 100;
  const std::size_t folder = path.rfind('/') + 1;  // 0 without one
  const std::string start = path.substr(0, folder + NAME_MAX - 1 - kRandomDigits);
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

/// Lets the new file `fd` be used by those who may use `path`, whose status is `old`. If not, errno
/// says why.
bool take_access(int fd, const std::string& path, const struct stat& old) {
  std::string list(XATTR_SIZE_MAX, '\0');
  const ssize_t bytes = ::getxattr(path.c_str(), kAccessList, list.data(), list.size());
  mode_t mode = old.st_mode & kPermissions;
  // Only root gives files to others; everybody may give his own to a group that he is in.
  if (::fchown(fd, old.st_uid, old.st_gid) != 0 &&
      ::fchown(fd, static_cast<uid_t>(-1), old.st_gid) != 0) {
    // The file changes its group: who was in the old one is now among the others, and the other way
    // round. Both may do what both could; with a list, the mode does not tell what the group could.
    const mode_t both = bytes >= 0 ? 0 : (mode >> 3U) & mode & S_IRWXO;
    mode = (mode & S_IRWXU) | (both << 3U) | both;
  }
  const bool is_same =
      bytes >= 0
          ? ::fsetxattr(fd, kAccessList, list.data(), static_cast<std::size_t>(bytes), 0) == 0
          : ::fremovexattr(fd, kAccessList) == 0 || errno == ENODATA || errno == EOPNOTSUPP;
  return is_same && ::fchmod(fd, mode) == 0;
}

/// Whether the name is in /proc, where /dev/stdout and /dev/fd lead. Such a link stands for a file
/// that is open, perhaps to be appended to; to replace that would lose all that is in it, and all
/// that comes.
bool is_of_process(const std::string& path) {
  struct statfs system {};
  return ::statfs(folder_of(path).c_str(), &system) == 0 && system.f_type == PROC_SUPER_MAGIC;
}

/// Whether somebody else has put this name into a folder that all may write to, such as /tmp. Linux
/// follows no such link and writes to no such file (fs.protected_symlinks, fs.protected_regular),
/// but cannot know that we do, since we read links and rename files.
/// `own` is the status by which the caller goes on: by another look the name may be gone.
bool is_planted(const std::string& path, const struct stat& own) {
  constexpr mode_t kShared = S_ISVTX | S_IWOTH;
  struct stat folder {};
  return ::stat(folder_of(path).c_str(), &folder) == 0 && (folder.st_mode & kShared) == kShared &&
         own.st_uid != ::geteuid() && own.st_uid != folder.st_uid;
}

/// What a link says; empty if `path` is no link, or one that the system would not follow, as on a
/// mount with nosymfollow. Owner and text come from one descriptor, and so from the same link.
std::string target_of(const std::string& path) {
  const Descriptor link(::open(path.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  struct stat status {};
  if (link.get() < 0 || ::fstat(link.get(), &status) != 0 || !S_ISLNK(status.st_mode) ||
      is_planted(path, status) || (::stat(path.c_str(), &status) != 0 && errno == ELOOP)) {
    return "";
  }
  std::string target(PATH_MAX, '\0');
  const ssize_t bytes = ::readlinkat(link.get(), "", target.data(), target.size());
  target.resize(bytes < 0 ? 0 : static_cast<std::size_t>(bytes));
  return target;
}

/// Why what is there, with the status `old`, is not to be replaced; empty if it may be.
std::string fault_of_place(const std::string& path, const std::optional<struct stat>& old) {
  if (old && is_planted(path, *old)) {
    return "it belongs to another user and is in a world-writable directory";
  }
  return is_of_process(path) || (old && !S_ISREG(old->st_mode)) ? "it is not a regular file" : "";
}

/// Why no other file can take the place of the regular file `path`; empty if one can.
std::string fault_of_replacing(const std::string& path) {
  struct statx status {};
  if (::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, 0, &status) == 0 &&
      (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0) {
    return "it is a mount point";
  }
  // Never removes a file: the system looks whether we may take the name away, as it does when
  // another file gets it, and only then whether it is that of a folder.
  return ::rmdir(path.c_str()) == 0 || errno == ENOTDIR ? "" : reason();
}

}  // namespace

std::string without_links(const std::string& name) {
  constexpr int kLinksMax = 40;  // As many as the system follows.
  std::filesystem::path path = name;
  for (int links = 0; links < kLinksMax && !is_of_process(path); ++links) {
    const std::string target = target_of(path);
    if (target.empty()) {
      break;
    }
    path = path.parent_path() / target;
  }
  return path;
}

void write_file_durably(const std::string& name, std::span<const std::string_view> parts) {
  const std::string path = without_links(name);
  const std::optional<struct stat> old = status_of(path);
  if (const std::string fault = fault_of_place(path, old); !fault.empty()) {
    throw invalid_input(path + ": cannot be written: " + fault);
  }
  std::string temporary;
  // One that takes the place of another is its owner's alone until it is as open as that.
  Descriptor file(make_beside(path, old ? old->st_mode & S_IRWXU : kReadAndWrite, temporary));
  if (file.get() < 0) {
    throw failure_at(path, "cannot be written");
  }
  const auto give_up = [&] {
    const int why = errno;
    static_cast<void>(::unlink(temporary.c_str()));
    errno = why;
    throw failure_at(path, "cannot be written");
  };
  for (const std::string_view part : parts) {
    if (!write_all(file.get(), part)) {
      give_up();
    }
  }
  if ((old && !take_access(file.get(), path, *old)) || ::fsync(file.get()) != 0 || !file.close() ||
      ::rename(temporary.c_str(), path.c_str()) != 0) {
    give_up();
  }
  const Descriptor folder(::open(folder_of(path).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder.get() < 0 || ::fsync(folder.get()) != 0) {
    throw failure_at(path, "cannot sync its directory");
  }
}

std::string fault_of_writing(const std::string& name) {
  const std::string path = without_links(name);
  const std::optional<struct stat> old = status_of(path);
  if (!old && errno != ENOENT) {
    return reason();
  }
  if (std::string fault = fault_of_place(path, old); !fault.empty()) {
    return fault;
  }
  std::string temporary;
  const Descriptor file(make_beside(path, S_IRWXU, temporary));
  if (file.get() < 0) {
    return reason();
  }
  const Descriptor folder(::open(folder_of(path).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const bool is_fine = folder.get() >= 0 && (!old || take_access(file.get(), path, *old));
  const std::string fault = is_fine ? "" : reason();
  static_cast<void>(::unlink(temporary.c_str()));
  return fault.empty() && old ? fault_of_replacing(path) : fault;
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
  struct stat status {};
  if (::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode)) {
    throw invalid_input(path + ": is not a regular file");
  }
  check(status);
  const auto size = static_cast<std::size_t>(status.st_size);
  if (size > bytes_max) {
    throw invalid_input(path + ": has " + std::to_string(size) + " bytes; the limit is " +
                        std::to_string(bytes_max) + " bytes");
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
