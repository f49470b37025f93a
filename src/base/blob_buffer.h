// Collects the content of a blob, in memory or in a temporary file.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/blob.h"
#include "base/descriptor.h"
#include "base/error.h"
#include "base/mapped_file.h"

namespace gradmill {

/// Reports that a file in the cache directory cannot be created, written or mapped.
class CacheError final : public Error {
 public:
  explicit CacheError(const std::string& reason, bool is_disk_full = false)
      : Error(ErrorCode::kFailed,
              "cannot write to the disk cache: " + reason +
                  "; free some space or choose another --cache-dir"),
        is_disk_full_(is_disk_full) {}

  /// Returns whether freeing disk space would help.
  [[nodiscard]] bool is_disk_full() const noexcept { return is_disk_full_; }

 private:
  bool is_disk_full_;
};

/// An append-only buffer that ends as SharedBytes. Not thread-safe.
///
/// A file buffer has no name, so it disappears with the process. It is filled with pwrite() and
/// mapped only when complete, so a full disk throws CacheError instead of raising SIGBUS.
class BlobBuffer {
 public:
  /// Creates a buffer in memory.
  BlobBuffer() = default;
  /// Creates a buffer in a file in `directory`. Throws CacheError.
  explicit BlobBuffer(const std::string& directory);

  /// Keeps `reservation` alive until the buffer is finished or destroyed.
  void attach(std::shared_ptr<void> reservation) { reservation_ = std::move(reservation); }
  /// Preallocates memory for `bytes` in total. Has no effect on a file buffer.
  void reserve(std::uint64_t bytes);
  /// Throws CacheError, also rather than use the disk's reserve.
  void append(std::string_view bytes);
  /// Discards the content, for example before a download is retried.
  void clear() noexcept;
  [[nodiscard]] std::uint64_t size() const noexcept { return size_; }

  /// Returns the content and leaves an empty buffer in memory. Throws CacheError.
  [[nodiscard]] SharedBytes finish();

 private:
  Descriptor file_;
  std::string memory_;  // Used if there is no file.
  std::uint64_t size_ = 0;
  std::shared_ptr<void> reservation_;
};

}  // namespace gradmill
