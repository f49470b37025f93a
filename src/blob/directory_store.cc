#include "blob/directory_store.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>

#include <fmt/core.h>
#include <sys/stat.h>

#include "base/descriptor.h"
#include "base/disk_space.h"
#include "base/random_id.h"
#include "blob/validation.h"

namespace gradmill::blob {
namespace {

namespace fs = std::filesystem;

// A temporary file is named NAME.RANDOM.tmp, which is not a valid object name.
constexpr unsigned kTemporaryDigits = 16;
constexpr const char* kTemporaryExtension = ".tmp";

bool is_temporary_file(const fs::path& path) {
  const std::string random = path.stem().extension();
  return path.extension() == kTemporaryExtension && is_key_part(path.stem().stem().native()) &&
         random.size() == 1 + kTemporaryDigits && is_key_part(random.substr(1));
}

/// Throws the error for a failed system call. Only its log message contains the path.
[[noreturn]] void throw_file_error(const char* action, const fs::path& path, int number = errno) {
  const std::string reason = std::generic_category().message(number);
  std::string message =
      fmt::format("{}{}: {}", std::string("the blob store cannot "), action, reason);
  if (number == ENOSPC || number == EDQUOT || number == EFBIG) {
    message = "the blob store is out of disk space (" + reason + "): " +
              (number == EFBIG ? "raise the file size limit (ulimit -f)" : "free some space");
    throw OutOfDiskSpace(Error(ErrorCode::kFailed, message, path.native() + ": " + message));
  }
  const bool is_transient =
      number == EMFILE || number == ENFILE || number == ENOMEM || number == ESTALE;
  throw Error(is_transient ? ErrorCode::kUnavailable : ErrorCode::kFailed,
              message,
              path.native() + ": " + message);
}

std::optional<struct stat> regular_file_status(const fs::path& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0 && errno != ENOENT) {
    throw_file_error("read a file", path);
  }
  return S_ISREG(status.st_mode) ? std::optional(status) : std::nullopt;
}

void sync_directory(const fs::path& path) {
  const Descriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory.get() < 0 || ::fsync(directory.get()) != 0) {
    throw_file_error("sync a directory", path);
  }
}

/// Creates a directory unless it exists. Syncs the parent in either case, because a concurrent
/// creator may not have done so yet.
void make_directory(const fs::path& path) {
  if (::mkdir(path.c_str(), S_IRWXU) != 0 && errno != EEXIST) {
    throw_file_error("create a directory", path);
  }
  sync_directory(path.parent_path());
}

void make_missing_directories(const fs::path& absolute_path) {
  if (::faccessat(AT_FDCWD, absolute_path.c_str(), F_OK, AT_EACCESS) != 0 &&
      absolute_path.has_relative_path()) {
    make_missing_directories(absolute_path.parent_path());
    make_directory(absolute_path);
  }
}

/// Returns false and sets errno on failure.
bool write_fully(const Descriptor& file, std::string_view content) {
  while (!content.empty()) {
    const ssize_t written = TEMP_FAILURE_RETRY(::write(file.get(), content.data(), content.size()));
    if (written < 0) {
      return false;
    }
    content.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

/// Creates or replaces a file atomically. The caller syncs the directory.
void write_object_file(const fs::path& path, std::string_view content) {
  const std::string temporary =
      path.native() + "." + random_id(kTemporaryDigits) + kTemporaryExtension;
  Descriptor file(
      ::open(temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (file.get() < 0) {
    throw_file_error("create a file", path);
  }
  if (!write_fully(file, content) || ::fsync(file.get()) != 0 || !file.close() ||
      ::rename(temporary.c_str(), path.c_str()) != 0) {
    const int number = errno;
    static_cast<void>(::unlink(temporary.c_str()));
    throw_file_error("write a file", path, number);
  }
}

/// Appends the rest of a file to `buffer`.
void read_object_file(const Descriptor& file, const fs::path& path, BlobBuffer& buffer) {
  constexpr std::size_t kBlockBytes = 256U << 10U;
  std::string block(kBlockBytes, '\0');
  while (const ssize_t count = TEMP_FAILURE_RETRY(::read(file.get(), block.data(), block.size()))) {
    if (count < 0) {
      throw_file_error("read a file", path);
    }
    buffer.append({block.data(), static_cast<std::size_t>(count)});
  }
}

void remove_if_abandoned(const fs::path& temporary) {
  std::error_code error;  // The next listing tries again.
  const fs::file_time_type modified = fs::last_write_time(temporary, error);
  if (!error && modified < fs::file_time_type::clock::now() - kAbandonedAfter) {
    fs::remove(temporary, error);
  }
}

class DirectoryStore final : public BlobStore {
 public:
  explicit DirectoryStore(fs::path root) : root_(std::move(root)) {}

  void put(std::span<const Object> objects) override {
    std::set<fs::path> directories;
    for (const Object& object : objects) {
      const fs::path path = path_of(object.key);
      if (directories.insert(path.parent_path()).second) {
        make_directory(path.parent_path());
      }
      write_object_file(path, *object.blob.bytes);
    }
    for (const fs::path& directory : directories) {
      sync_directory(directory);
    }
  }

  std::optional<Blob> open_into(const std::string& key,
                                const BlobRef& expected,
                                BlobBuffer buffer) override {
    const fs::path path = path_of(key);
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (file.get() < 0 && errno == ENOENT) {
      return std::nullopt;
    }
    struct stat status{};
    if (file.get() < 0 || ::fstat(file.get(), &status) != 0) {
      throw_file_error("read a file", path);
    }
    if (!S_ISREG(status.st_mode) || std::cmp_not_equal(status.st_size, expected.bytes)) {
      throw corrupt_object(key);
    }
    buffer.reserve(expected.bytes);
    read_object_file(file, path, buffer);
    return verified_blob(key, buffer.finish(), expected);
  }

  bool has(const std::string& key) override {
    return regular_file_status(path_of(key)).has_value();
  }

  void remove(const std::string& key) override {
    // Not synced: an object that reappears after a power loss is collected again.
    const fs::path path = path_of(key);
    if (::unlink(path.c_str()) != 0 && errno != ENOENT) {
      throw_file_error("delete a file", path);
    }
  }

  std::vector<ObjectInfo> list(const std::string& key_namespace) override {
    check_namespace(key_namespace);
    const fs::path directory = root_ / key_namespace;
    std::vector<ObjectInfo> objects;
    std::error_code error;
    for (fs::directory_iterator entry(directory, error), end; !error && entry != end;
         entry.increment(error)) {
      const fs::path& path = entry->path();
      if (is_temporary_file(path)) {
        remove_if_abandoned(path);
      } else if (is_key_part(path.filename().native())) {
        if (const auto status = regular_file_status(path)) {
          objects.push_back(
              {key_namespace / path.filename(), static_cast<std::uint64_t>(status->st_size)});
        }
      }
    }
    if (error && error != std::errc::no_such_file_or_directory) {
      throw_file_error("list a directory", directory, error.value());
    }
    return objects;
  }

 private:
  [[nodiscard]] fs::path path_of(const std::string& key) const {
    check_key(key);
    return root_ / key;
  }

  fs::path root_;
};

}  // namespace

std::unique_ptr<BlobStore> open_directory_store(const std::string& path) {
  fs::path root = fs::absolute(path);
  try {
    make_missing_directories(root);
  } catch (const Error& error) {
    throw invalid_input(error.log_message());
  }
  const fs::path self = root / ".";  // Resolves only if `root` is a directory.
  if (::faccessat(AT_FDCWD, self.c_str(), R_OK | W_OK | X_OK, AT_EACCESS) != 0) {
    const std::string reason = std::generic_category().message(errno);
    throw invalid_input("the blob store " + path + " must be a writable directory: " + reason);
  }
  return std::make_unique<DirectoryStore>(std::move(root));
}

void register_directory_store() { register_blob_store("", open_directory_store); }

}  // namespace gradmill::blob
