#include "client/sdk/files/local_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <system_error>
#include <utility>

#include <sys/stat.h>

#include "base/descriptor.h"
#include "base/durable_file.h"
#include "base/error.h"
#include "base/random_id.h"

namespace gradmill::client {
namespace {

Error io_error(const std::string& path, const char* action, int number = errno) {
  const bool is_disk = number == ENOSPC || number == EDQUOT || number == EFBIG || number == EIO;
  return {is_disk ? ErrorCode::kFailed : ErrorCode::kInvalidInput,
          path + ": cannot be " + action + ": " + std::generic_category().message(number)};
}

std::string unique_partial_name() {
  static const std::string process = random_id(16);  // Too slow to draw for each small file.
  static std::atomic<std::uint64_t> count = 0;
  return ".gradmill-" + process + '-' + std::to_string(++count) + ".part";
}

}  // namespace

SourceFile::SourceFile(std::string path) : path_(std::move(path)) {
  struct stat status{};
  if (::stat(path_.c_str(), &status) != 0) {
    throw io_error(path_, "read");
  }
  if (!S_ISREG(status.st_mode)) {
    throw invalid_input(path_ + ": is not a regular file");
  }
  size_ = static_cast<std::uint64_t>(status.st_size);
  modified_ = status.st_mtim;
}

void SourceFile::read(std::uint64_t offset, std::span<char> buffer) const {
  const Descriptor file(::open(path_.c_str(), O_RDONLY | O_CLOEXEC));
  ssize_t got = file.get() < 0 ? -1 : 1;
  while (got > 0 && !buffer.empty()) {
    got = ::pread(file.get(), buffer.data(), buffer.size(), static_cast<off_t>(offset));
    if (got > 0) {
      buffer = buffer.subspan(static_cast<std::size_t>(got));
      offset += static_cast<std::uint64_t>(got);
    }
  }
  struct stat status{};
  if (got < 0 || ::fstat(file.get(), &status) != 0) {
    throw io_error(path_, "read");
  }
  if (!buffer.empty() || std::cmp_not_equal(status.st_size, size_) ||
      status.st_mtim.tv_sec != modified_.tv_sec || status.st_mtim.tv_nsec != modified_.tv_nsec) {
    throw Error(ErrorCode::kFailed,
                path_ + ": changed during the upload; try again when it is complete");
  }
}

PartialFile::PartialFile(const std::string& path)
    : path_(without_links(path)), temporary_(path_.parent_path() / unique_partial_name()) {
  mode_t mode = DEFFILEMODE;
  if (struct stat old{}; ::lstat(path_.c_str(), &old) == 0) {
    if (const std::string fault = fault_of_writing(path); !fault.empty()) {
      throw invalid_input(path + ": cannot be written: " + fault);
    }
    mode = (old.st_mode & ACCESSPERMS) | S_IWUSR;  // A private file stays private.
  }
  std::error_code failure;
  if (path_.has_parent_path()) {
    std::filesystem::create_directories(path_.parent_path(), failure);
  }
  if (failure) {
    throw io_error(path, "written", failure.value());
  }
  const Descriptor file(::open(temporary_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
  if (file.get() < 0) {
    throw io_error(path, "written");
  }
}

PartialFile::~PartialFile() {
  if (!temporary_.empty()) {
    static_cast<void>(::unlink(temporary_.c_str()));
  }
}

void PartialFile::write(std::uint64_t offset, std::string_view data) const {
  Descriptor file(::open(temporary_.c_str(), O_WRONLY | O_NOFOLLOW | O_CLOEXEC));
  while (file.get() >= 0 && !data.empty()) {
    const ssize_t written =
        ::pwrite(file.get(), data.data(), data.size(), static_cast<off_t>(offset));
    if (written < 0) {
      break;
    }
    data.remove_prefix(static_cast<std::size_t>(written));
    offset += static_cast<std::uint64_t>(written);
  }
  if (!data.empty() || !file.close()) {
    throw io_error(path_.native(), "written");
  }
}

void PartialFile::commit() {
  if (::rename(temporary_.c_str(), path_.c_str()) != 0) {
    throw io_error(path_.native(), "written");
  }
  temporary_.clear();
}

}  // namespace gradmill::client
