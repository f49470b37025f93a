#include "table/byte_input.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/plain_text.h"
#include "base/spill_file.h"
#include "base/stop.h"
#include "table/gzip_reader.h"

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

class FileSource final : public ByteSource {
 public:
  explicit FileSource(const std::string& path)
      : name_(name_of_input(path)), file_(open_input(path)) {}

  [[nodiscard]] std::size_t read(std::span<char> buffer) override {
    const ssize_t count = ::read(file_.get(), buffer.data(), buffer.size());
    if (count < 0) {
      throw unreadable(name_, errno);
    }
    return static_cast<std::size_t>(count);
  }
  [[nodiscard]] int descriptor() const override { return file_.get(); }

 private:
  const std::string name_;
  const Descriptor file_;
};

}  // namespace

void ByteInput::Close::operator()(GzipReader* reader) const noexcept { delete reader; }

ByteInput::ByteInput(const std::string& path)
    : ByteInput(std::make_unique<FileSource>(path), name_of_input(path), UINT64_MAX) {}

ByteInput::ByteInput(std::unique_ptr<ByteSource> source,
                     const std::string& name,
                     std::uint64_t bytes_max)
    : name_(plain_line(name)),
      source_(std::move(source)),
      reader_(new GzipReader(*source_, name_)),
      bytes_max_(bytes_max) {
  read(start_);
}

ByteInput::ByteInput(std::string_view bytes, const std::string& name)
    : name_(plain_line(name)), start_(bytes) {}

bool ByteInput::read(std::string& bytes) {
  if (!start_.empty()) {
    bytes += std::exchange(start_, {});
    return true;
  }
  if (source_ == nullptr) {
    return false;
  }
  // Uninitialised, unlike a string, so that a small file touches only a few pages.
  const auto chunk = std::make_unique_for_overwrite<std::array<char, kReadChunkBytes>>();
  const std::size_t count = reader_->read(*chunk);
  bytes.append(chunk->data(), count);
  bytes_read_ += count;
  check_size(bytes_read_);
  return count > 0;
}

void ByteInput::check_size(std::uint64_t bytes) const {
  throw_if_stopped(stop_);
  check_decompressed_size(name_, bytes, bytes_max_);
}

void check_decompressed_size(const std::string& name,
                             std::uint64_t bytes,
                             std::uint64_t bytes_max) {
  if (bytes > bytes_max) {
    throw invalid_input(
        fmt::format("{}: exceeds the limit of {} bytes after decompression", name, bytes_max));
  }
}

bool ByteInput::is_compressed() const { return reader_ != nullptr && reader_->is_compressed(); }

Descriptor ByteInput::as_file() {
  if (source_ != nullptr && !is_compressed() && ::lseek(source_->descriptor(), 0, SEEK_SET) == 0) {
    return Descriptor(::fcntl(source_->descriptor(), F_DUPFD_CLOEXEC, 0));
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
