#include "coordinator/store/state_directory.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>

#include <fmt/core.h>
#include <sys/file.h>
#include <sys/stat.h>

namespace gradmill::coordinator::storage {
namespace {

constexpr std::array kStateFiles = {
    "lock", "gradmill.db", "gradmill.db-wal", "gradmill.db-shm", "gradmill.db-journal"};

/// Returns the start of a regular file's first line, or an empty string.
std::string first_line(const std::string& path) {
  std::array<char, 256> line{};
  if (std::filesystem::is_regular_file(path)) {
    std::ifstream(path).get(line.data(), line.size());
  }
  return line.data();
}

/// Returns whether a file is empty or was written by StateDirectory::lock().
bool is_lock_file(const std::string& path) {
  return std::filesystem::is_empty(path) || first_line(path).starts_with("process ");
}

}  // namespace

bool path_exists(const std::string& path) {
  return ::faccessat(AT_FDCWD, path.c_str(), F_OK, AT_EACCESS) == 0;
}

bool sync_directory(const std::string& path) {
  const Descriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return directory.get() >= 0 && ::fsync(directory.get()) == 0;
}

std::string errno_message() { return std::generic_category().message(errno); }

void StateDirectory::create() const {
  if (::mkdir(name_.location.c_str(), 0700) != 0) {
    if (errno != EEXIST) {
      throw name_.refusal("cannot be created: " + errno_message());
    }
  } else if (!sync_directory(path(".."))) {
    throw name_.refusal("cannot be synced to disk: " + errno_message());
  }
}

void StateDirectory::check() const {
  struct stat status{};
  if (::stat(name_.location.c_str(), &status) != 0) {
    if (errno == ENOENT) {
      return;
    }
    throw name_.refusal("cannot be read: " + errno_message());
  }
  if (!S_ISDIR(status.st_mode)) {
    throw name_.refusal("is not a directory");
  }
  if (status.st_uid != ::geteuid()) {
    throw name_.refusal("belongs to user " + std::to_string(status.st_uid), "run as that user");
  }
  if (::faccessat(AT_FDCWD, name_.location.c_str(), R_OK | W_OK | X_OK, AT_EACCESS) != 0) {
    throw name_.refusal("is not writable: " + errno_message(), "make it writable");
  }
  try {
    check_entries();
  } catch (const std::filesystem::filesystem_error& error) {
    throw name_.refusal("cannot be read: " + error.code().message());
  }
}

void StateDirectory::check_entries() const {
  if (first_line(path("identity")).starts_with("GMSTATE1")) {
    throw invalid_input(
        name_.text() +
        " was written by gradmill 0.1, whose format is no longer supported, and was left "
        "unchanged; "
        "to keep its models, start a 0.1 coordinator on it and run 'gradmill model export "
        "NAME@VERSION --output FILE' for each, then start gradmill 0.3 with a new --state-dir, "
        "run 'gradmill model import FILE --model NAME', and upgrade that");
  }
  // Other files are tolerated once the directory is known to be gradmill's.
  const bool is_in_use = path_exists(database_path()) || path_exists(blobs_path() + "/gradmill");
  for (const auto& entry : std::filesystem::directory_iterator(name_.location)) {
    const std::string file = entry.path().filename();
    const bool is_state_file = std::ranges::contains(kStateFiles, file);
    if (is_state_file && (entry.is_symlink() || !entry.is_regular_file())) {
      throw name_.refusal(
          "cannot be used: " + file + " in it is not a file (symbolic links are not followed)",
          "replace it");
    }
    const bool is_expected = file == "lock"
                                 ? is_lock_file(entry.path())
                                 : is_in_use || file == "gradmill.db" || file == "blobs" ||
                                       file == "local-nodes" || file == "lost+found";
    if (!is_expected) {
      throw invalid_input(name_.text() + " contains files that gradmill did not write, such as " +
                          file + "; use a new or empty directory as --state-dir");
    }
  }
}

void StateDirectory::create_database() const {
  // SQLite gives its other files the same mode, and syncs the directory. An existing file must not
  // be opened here: closing it would drop the POSIX locks that SQLite holds in this process.
  const Descriptor file(
      ::open(database_path().c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (file.get() < 0 && errno != EEXIST) {
    throw name_.refusal("cannot be used: " + errno_message());
  }
}

void StateDirectory::make_private() const {
  // Failures are ignored: some files may be absent, and some file systems have no permissions.
  ::chmod(name_.location.c_str(), 0700);
  for (const char* const file : kStateFiles) {
    ::chmod(path(file).c_str(), 0600);
  }
}

Descriptor StateDirectory::lock(const std::string& holder) const {
  Descriptor file(::open(path("lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (file.get() < 0 || ::flock(file.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) {
      throw name_.refusal("cannot be locked: " + errno_message(),
                          "check its permissions and free disk space");
    }
    const std::string other = first_line(path("lock"));
    throw name_.refusal("is in use by " + (other.empty() ? "another process" : other),
                        "stop that process");
  }
  // The text only improves the message above; the lock holds without it.
  const std::string line = fmt::format("process {} ({})\n", ::getpid(), holder);
  static_cast<void>(::ftruncate(file.get(), 0) == 0 &&
                    ::pwrite(file.get(), line.data(), line.size(), 0) > 0);
  return file;
}

}  // namespace gradmill::coordinator::storage
