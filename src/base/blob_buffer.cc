#include "base/blob_buffer.h"

#include <cerrno>
#include <cstdlib>
#include <system_error>

#include <sys/mman.h>
#include <sys/stat.h>

namespace gradmill {
namespace {

[[noreturn]] void throw_cache_error() { throw CacheError(std::generic_category().message(errno)); }

/// The deleter of file-backed SharedBytes.
struct Unmap {
  void* address = nullptr;
  std::string_view view;

  void operator()(const void* /*unused*/) const noexcept { ::munmap(address, view.size()); }
};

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
  while (!bytes.empty()) {
    const ssize_t written = TEMP_FAILURE_RETRY(
        ::pwrite(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(size_)));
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
  // The mapping keeps the file alive, so a cached blob needs no descriptor.
  void* const address = ::mmap(nullptr, full.size_, PROT_READ, MAP_SHARED, full.file_.get(), 0);
  if (address == MAP_FAILED) {
    throw_cache_error();
  }
  const std::shared_ptr<void> owner(
      address, Unmap{address, {static_cast<const char*>(address), full.size_}});
  return {owner, &std::get_deleter<Unmap>(owner)->view};
}

bool is_file_backed(const SharedBytes& bytes) noexcept {
  return std::get_deleter<Unmap>(bytes) != nullptr;
}

}  // namespace gradmill
