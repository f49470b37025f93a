// Sequential access to stored files, with one chunk in memory at a time.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "coordinator/ports/file_store.h"

namespace gradmill::coordinator {

/// Splits a stream into chunks and stores them. Not thread-safe. Throws as FileStore does.
class FileWriter {
 public:
  /// `store` must outlive this object. Throws Error(kInvalidInput) for an invalid name.
  FileWriter(FileStore& store, const std::string& name);

  void write(std::string_view bytes);
  /// Returns the content, which can be read but becomes a version only by FileStore::commit().
  [[nodiscard]] FileManifest finish() &&;

 private:
  void flush();

  FileStore& store_;
  FileManifest file_;
  std::string buffer_;
};

/// Reads a file version. Not thread-safe. Throws as FileStore does.
class FileReader {
 public:
  /// Loads the first chunk. `store` must outlive this object.
  FileReader(FileStore& store, FileManifest file);

  /// Returns up to `bytes_max` bytes, valid until the next call, or an empty string at the end.
  [[nodiscard]] std::string_view read(std::size_t bytes_max);

 private:
  void load_next_extent();

  FileStore& store_;
  const FileManifest file_;
  std::size_t next_extent_ = 0;
  Blob chunk_;
  std::string_view unread_;  // A part of `chunk_`.
};

}  // namespace gradmill::coordinator
