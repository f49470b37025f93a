#include "table/byte_input.h"

#include <fcntl.h>
#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include "base/error.h"
#include "base/plain_text.h"
#include "base/spill_file.h"

namespace gradmill::table {
namespace {

constexpr unsigned kReadChunkBytes = 256U << 10U;  // Small enough to stay cached during parsing.

Error unreadable(const std::string& name, int error_code) {
  return invalid_input(name + ": cannot be read: " + std::generic_category().message(error_code));
}

std::string name_of_input(const std::string& path) {
  return path == "-" ? "stdin" : plain_line(path);
}

Descriptor open_input(const std::string& path) {
  Descriptor file(path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (const int error_code = errno; file.get() < 0) {
    throw unreadable(name_of_input(path), error_code);
  }
  return file;
}

}  // namespace

void ByteInput::Close::operator()(gzFile_s* file) const noexcept { ::gzclose(file); }

ByteInput::ByteInput(const std::string& path)
    : ByteInput(open_input(path), name_of_input(path), UINT64_MAX) {}

ByteInput::ByteInput(Descriptor file, const std::string& name, std::uint64_t bytes_max)
    : name_(plain_line(name)), file_(::gzdopen(file.get(), "rb")), bytes_max_(bytes_max) {
  if (file_ == nullptr) {
    throw unreadable(name_, ENOMEM);
  }
  descriptor_ = file.get();
  file.release();
  ::gzbuffer(file_.get(), kReadChunkBytes / 4);
  read(start_);
}

ByteInput::ByteInput(std::string_view bytes, const std::string& name)
    : name_(plain_line(name)), given_(bytes), start_(bytes) {}

bool ByteInput::read(std::string& bytes) {
  if (!start_.empty()) {
    bytes += std::exchange(start_, {});
    return true;
  }
  if (file_ == nullptr) {
    return false;
  }
  // Uninitialised, unlike a string, so that a small file touches only a few pages.
  const auto chunk = std::make_unique_for_overwrite<std::array<char, kReadChunkBytes>>();
  const int count = ::gzread(file_.get(), chunk->data(), kReadChunkBytes);
  const int saved_errno = errno;
  int error_code = Z_OK;
  static_cast<void>(::gzerror(file_.get(), &error_code));
  bytes.append(chunk->data(), static_cast<std::size_t>(std::max(count, 0)));
  if (error_code == Z_ERRNO) {
    throw unreadable(name_, saved_errno);
  }
  if (error_code != Z_OK && error_code != Z_STREAM_END) {
    throw invalid_input(name_ + ": gzip data is corrupt or truncated");
  }
  if (static_cast<std::uint64_t>(::gztell(file_.get())) > bytes_max_) {
    throw invalid_input(name_ + ": exceeds the limit of " + std::to_string(bytes_max_) +
                        " bytes after decompression");
  }
  return count > 0;
}

bool ByteInput::read_ahead(std::size_t bytes_max) {
  std::string bytes;
  while (bytes.size() <= bytes_max && read(bytes)) {
  }
  start_ = std::move(bytes);
  return start_.size() <= bytes_max;
}

bool ByteInput::rewind() {
  start_ = given_;
  if (file_ == nullptr) {
    return true;
  }
  return ::gzrewind(file_.get()) == 0 && read(start_);
}

Descriptor ByteInput::as_file() {
  if (file_ != nullptr && ::gzdirect(file_.get()) != 0 && ::lseek(descriptor_, 0, SEEK_SET) == 0) {
    return Descriptor(::fcntl(descriptor_, F_DUPFD_CLOEXEC, 0));
  }
  SpillFile copy;
  for (std::string chunk; read(chunk); chunk.clear()) {
    if (!copy.append(chunk)) {
      throw invalid_input(
          name_ + ": cannot write a temporary copy; set TMPDIR to a directory with free space");
    }
  }
  return Descriptor(::fcntl(copy.descriptor().get(), F_DUPFD_CLOEXEC, 0));
}

}  // namespace gradmill::table
