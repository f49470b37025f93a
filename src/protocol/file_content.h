// The content of a file, as byte ranges of blobs.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/blob_loader.h"
#include "base/fields.h"

namespace gradmill {

/// A byte range of a chunk. Several small files can share one chunk.
struct FileExtent {
  BlobRef chunk;
  std::uint64_t offset = 0;
  std::uint64_t bytes = 0;

  friend bool operator==(const FileExtent&, const FileExtent&) = default;
};

auto as_tuple(MaybeConst<FileExtent> auto& extent) {
  return std::tie(extent.chunk, extent.offset, extent.bytes);
}

/// The extents of a file, in order.
using FileContent = std::vector<FileExtent>;

[[nodiscard]] inline std::uint64_t content_size(const FileContent& content) {
  std::uint64_t bytes = 0;
  for (const FileExtent& extent : content) {
    bytes += extent.bytes;
  }
  return bytes;
}

/// Reads extents, and keeps the last chunk because neighbouring files share it. Errors of the
/// loader propagate. Not thread-safe.
class ExtentReader {
 public:
  explicit ExtentReader(BlobLoader load) : load_(std::move(load)) {}

  /// The result is valid until the next call. Throws Error(kInvalidInput) for an invalid range.
  [[nodiscard]] std::string_view view(const FileExtent& extent) {
    if (chunk_.bytes == nullptr || chunk_.ref != extent.chunk) {
      chunk_ = load_(extent.chunk);
    }
    const std::string_view all = *chunk_.bytes;
    if (extent.offset > all.size() || extent.bytes > all.size() - extent.offset) {
      throw invalid_input("a file's extent lies outside its chunk");
    }
    return all.substr(extent.offset, extent.bytes);
  }

  /// Returns at most the first `bytes_max` bytes of a file.
  [[nodiscard]] std::string read(const FileContent& content, std::uint64_t bytes_max) {
    std::string bytes;
    for (auto extent = content.begin(); extent != content.end() && bytes.size() < bytes_max;
         ++extent) {
      bytes += view(*extent).substr(0, bytes_max - bytes.size());
    }
    return bytes;
  }

 private:
  BlobLoader load_;
  Blob chunk_;
};

}  // namespace gradmill
