#include "base/mapped_file.h"

#include <cerrno>
#include <system_error>
#include <utility>

#include <sys/mman.h>
#include <sys/stat.h>

#include "base/blob_cache.h"
#include "base/error.h"

namespace gradmill {
namespace {

// A process may map more small files than it has descriptors, and those are cheap to copy.
constexpr std::size_t kKeptOpenBytes = std::size_t{16} << 20U;

/// The deleter of file-backed SharedBytes.
struct Unmap {
  std::string_view view;
  Descriptor file;

  void operator()(void* address) noexcept {
    ::munmap(address, view.size());
    file.close();
  }
};

Descriptor sealed_copy(std::string_view bytes) {
  Descriptor copy(::memfd_create("gradmill", MFD_CLOEXEC | MFD_ALLOW_SEALING));
  ssize_t written = 0;
  for (std::size_t at = 0; copy.get() >= 0 && written >= 0 && at < bytes.size();
       at += static_cast<std::size_t>(written)) {
    written = ::pwrite(copy.get(), &bytes[at], bytes.size() - at, static_cast<off_t>(at));
  }
  if (copy.get() < 0 || written < 0 ||
      ::fcntl(copy.get(), F_ADD_SEALS, F_SEAL_WRITE | F_SEAL_GROW | F_SEAL_SHRINK) != 0) {
    throw Error(ErrorCode::kFailed,
                "cannot create a file in memory: " + std::generic_category().message(errno));
  }
  return copy;
}

}  // namespace

SharedBytes map_descriptor(Descriptor file, std::size_t size) {
  if (size == 0) {
    return share_bytes({});
  }
  void* const address = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, file.get(), 0);
  if (address == MAP_FAILED) {
    return nullptr;
  }
  const std::shared_ptr<void> owner(address,
                                    Unmap{{static_cast<const char*>(address), size},
                                          size >= kKeptOpenBytes ? std::move(file) : Descriptor()});
  return {owner, &std::get_deleter<Unmap>(owner)->view};
}

SharedBytes map_file(const std::string& path) {
  // O_NONBLOCK, so that a FIFO without a writer is refused rather than waited for.
  if (Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)); file.get() >= 0) {
    struct stat status{};
    if (::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode)) {
      throw invalid_input(path + ": is not a regular file");
    }
    if (auto bytes = map_descriptor(std::move(file), static_cast<std::size_t>(status.st_size))) {
      return bytes;
    }
  }
  throw invalid_input(path + ": cannot be read: " + std::generic_category().message(errno));
}

bool is_file_backed(const SharedBytes& bytes) noexcept {
  return std::get_deleter<Unmap>(bytes) != nullptr;
}

Descriptor descriptor_of(const SharedBytes& bytes) {
  const auto* const mapping = std::get_deleter<Unmap>(BlobCache::content_of(bytes));
  if (mapping != nullptr && mapping->file.get() >= 0 && mapping->view.size() == bytes->size()) {
    // Unlike dup(), reopening drops write access.
    const std::string path = "/proc/self/fd/" + std::to_string(mapping->file.get());
    if (Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC)); file.get() >= 0) {
      return file;
    }
  }
  return sealed_copy(*bytes);
}

}  // namespace gradmill
