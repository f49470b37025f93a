#include "coordinator/store/files/folder_lock.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <string_view>
#include <system_error>
#include <utility>

#include <sys/file.h>
#include <sys/stat.h>

#include "base/error.h"

namespace gradmill::coordinator {
namespace {

std::string reason() { return std::generic_category().message(errno); }

Error refusal(const std::string& folder, const std::string& why) {
  return invalid_input("the state directory " + folder + " " + why);
}

void make_folder(const std::string& folder) {
  if (::mkdir(folder.c_str(), 0700) != 0) {
    if (errno == EEXIST) {
      return;
    }
    throw refusal(folder, "cannot be created: " + reason() + "; use another --state-dir");
  }
  const int parent = ::open((folder + "/..").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool durable = parent >= 0 && ::fsync(parent) == 0;
  const std::string why = reason();
  if (parent >= 0) {
    ::close(parent);
  }
  if (!durable) {
    throw refusal(folder, "cannot be synced to disk: " + why + "; use another --state-dir");
  }
}

void check_folder(const std::string& folder) {
  struct stat status {};
  if (::stat(folder.c_str(), &status) != 0) {
    throw refusal(folder, "cannot be read: " + reason() + "; use another --state-dir");
  }
  if (!S_ISDIR(status.st_mode)) {
    throw refusal(folder, "is not a directory; use another --state-dir");
  }
  if (status.st_uid != ::geteuid()) {
    throw refusal(folder,
                  "belongs to user " + std::to_string(status.st_uid) +
                      "; run as that user, or use another --state-dir");
  }
  if (::faccessat(AT_FDCWD, folder.c_str(), R_OK | W_OK | X_OK, AT_EACCESS) != 0) {
    throw refusal(
        folder, "is not writable: " + reason() + "; make it writable, or use another --state-dir");
  }
}

constexpr std::string_view kProcess = "process ";

std::string text_of(int fd) {
  std::array<char, 256> text{};
  const ssize_t got = ::pread(fd, text.data(), text.size(), 0);
  return {text.data(), got > 0 ? static_cast<std::size_t>(got) : 0};
}

/// Whether a lock has this text: one line, or none until its first holder has told of itself.
bool is_of_a_lock(std::string_view text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  return text.empty() || (line.size() + 1 >= text.size() && line.starts_with(kProcess) &&
                          line.find_first_of("0123456789") == kProcess.size());
}

void write_line(int fd, const std::string& line) {
  // What it says is for people; the lock holds without it, and also on somebody's own file.
  if (is_of_a_lock(text_of(fd)) && ::ftruncate(fd, 0) == 0) {
    static_cast<void>(::pwrite(fd, line.data(), line.size(), 0) >= 0);
  }
}

}  // namespace

void enter_folder(const std::string& folder) {
  make_folder(folder);
  check_folder(folder);
}

bool is_lock_file(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
  const bool is_lock = fd >= 0 && is_of_a_lock(text_of(fd));
  if (fd >= 0) {
    ::close(fd);
  }
  return is_lock;
}

FolderLock::FolderLock(const std::string& folder, const std::string& holder)
    : folder_(folder), file_(folder + "/lock") {
  fd_ = ::open(file_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (fd_ < 0) {
    throw refusal(folder,
                  "cannot be locked: " + reason() +
                      "; check its permissions and free disk space, or use another --state-dir");
  }
  if (::flock(fd_, LOCK_EX | LOCK_NB) != 0) {
    const bool taken = errno == EWOULDBLOCK;
    const std::string why = reason();
    const std::string text = text_of(fd_);
    const std::string other = text.substr(0, text.find('\n'));
    ::close(fd_);
    throw refusal(folder,
                  taken
                      ? "is in use by " + (other.empty() ? std::string("another process") : other) +
                            "; stop that process, or use another --state-dir"
                      : "cannot be locked: " + why + "; use another --state-dir");
  }
  write_line(fd_,
             std::string(kProcess) + std::to_string(::getpid()) +
                 (holder.empty() ? std::string() : " (" + holder + ")") + "\n");
}

FolderLock::~FolderLock() {
  held_.clear();  // Before the next process can get as far as these.
  ::close(fd_);
}

void FolderLock::hold_also(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    const std::string path = folder_ + "/" + name;
    Descriptor open(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW));
    const auto is_it = [&](const Descriptor& held) {
      return identity_of(held.get()) == identity_of(open.get());
    };
    if (open.get() < 0 || std::ranges::any_of(held_, is_it)) {
      continue;
    }
    // Not every file system locks folders; those that do not are used all the same.
    if (::flock(open.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
      throw refusal(folder_,
                    "shares " + name +
                        "/ with another coordinator; each coordinator needs its own directory");
    }
    held_.push_back(std::move(open));
  }
}

bool FolderLock::is_in_place() const { return identity_of(file_) == identity_of(fd_); }

HeldFolder::HeldFolder(const std::string& folder)
    : lock_file_(folder + "/lock"), lock_(identity_of(lock_file_)) {}

void HeldFolder::require_in_place() const {
  if (identity_of(lock_file_) != lock_) {
    throw Error(ErrorCode::kFailed,
                "the state directory was removed or replaced: restart the coordinator");
  }
}

}  // namespace gradmill::coordinator
