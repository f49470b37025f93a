// A file system whose files are extents of blobs.
#pragma once

#include <map>
#include <string>

#include "protocol/file_content.h"
#include "table/read/source/file_system.h"

namespace gradmill::pipeline {

/// The content of files by path.
using FileContents = std::map<std::string, FileContent>;

/// A directory exists if a path starts with it. Errors of the loader propagate from reads.
class BlobFiles final : public table::FileSystem {
 public:
  /// `files` must outlive this object. `bytes_max` limits each file after decompression.
  explicit BlobFiles(const FileContents& files,
                     BlobLoader load = {},
                     std::uint64_t bytes_max = UINT64_MAX)
      : files_(files), load_(std::move(load)), bytes_max_(bytes_max) {}

  [[nodiscard]] bool is_directory(const std::string& path) const override;
  [[nodiscard]] bool is_regular_file(const std::string& path) const override {
    return files_.contains(path);
  }
  [[nodiscard]] std::vector<std::string> list(const std::string& directory) const override;
  [[nodiscard]] std::vector<std::string> list_recursively(
      const std::string& directory) const override;
  [[nodiscard]] table::ByteInput open(const std::string& path) const override;

 private:
  const FileContents& files_;
  BlobLoader load_;
  std::uint64_t bytes_max_;
};

}  // namespace gradmill::pipeline
