#include "base/blob_buffer.h"

#include <cerrno>
#include <cstdlib>
#include <system_error>

#include <sys/stat.h>

#include "base/disk_space.h"

namespace gradmill {
namespace {

[[noreturn]] void throw_cache_error(int number = errno) {
  throw CacheError(std::generic_category().message(number), number == ENOSPC);
}

Descriptor create_unnamed_file(const std::string& directory) {
  int file = ::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (file < 0 && errno == EOPNOTSUPP) {  // NFS, for example.
    std::string path = directory + "/gradmill-XXXXXX";
    file = ::mkostemp(path.data(), O_CLOEXEC);
    if (file >= 0) {
      static_cast<void>(::unlink(path.c_str()));
    }
  }
  if (file < 0) {
    throw_cache_error();
  }
  return Descriptor(file);
}

}  // namespace

BlobBuffer::BlobBuffer(const std::string& directory) : file_(create_unnamed_file(directory)) {}

void BlobBuffer::reserve(std::uint64_t bytes) {
  if (file_.get() < 0) {
    memory_.reserve(bytes);
  }
}

void BlobBuffer::append(std::string_view bytes) {
  if (file_.get() < 0) {
    size_ = memory_.append(bytes).size();
    return;
  }
  constexpr std::size_t kBytesPerCheck = 4U << 20U;  // Other writers use the same free space.
  while (!bytes.empty()) {
    if (!has_space_for(file_, bytes.size())) {
      throw_cache_error(ENOSPC);
    }
    const std::string_view part = bytes.substr(0, kBytesPerCheck);
    const ssize_t written = TEMP_FAILURE_RETRY(
        ::pwrite(file_.get(), part.data(), part.size(), static_cast<off_t>(size_)));
    if (written < 0) {
      throw_cache_error();
    }
    size_ += static_cast<std::size_t>(written);
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
}

void BlobBuffer::clear() noexcept {
  memory_.clear();
  size_ = 0;
}

SharedBytes BlobBuffer::finish() {
  BlobBuffer full = std::exchange(*this, {});
  if (full.file_.get() < 0 || full.size_ == 0) {
    return share_bytes(std::move(full.memory_));
  }
  SharedBytes bytes = map_descriptor(std::move(full.file_), full.size_);
  if (bytes == nullptr) {
    throw_cache_error();
  }
  return bytes;
}

}  // namespace gradmill
