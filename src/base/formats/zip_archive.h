// Reads zip archives with libzip.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/descriptor.h"

struct zip;

namespace gradmill::formats {

/// Reads an untrusted zip archive, checking entry sizes against the file size. Not thread-safe.
class ZipReader {
 public:
  struct Entry {
    std::string name;
    std::uint64_t bytes = 0;
  };

  /// Opens an archive in a regular file. Throws Error(kInvalidInput), prefixed with `what`, if it
  /// is corrupt, has more than `entries_max` entries, or has an encrypted or duplicate entry.
  ZipReader(const Descriptor& archive, std::size_t entries_max, std::string what);

  [[nodiscard]] const std::vector<Entry>& entries() const { return entries_; }

  /// Returns a function that streams zip entry `index`. Each call appends a chunk to its argument,
  /// or returns false at the end of the entry. It throws Error(kInvalidInput) if the checksum is
  /// wrong, and must not outlive the reader.
  [[nodiscard]] std::function<bool(std::string&)> chunk_reader(std::size_t index) const;

 private:
  struct Discard {
    void operator()(struct zip* archive) const noexcept;
  };

  std::string what_;
  std::unique_ptr<struct zip, Discard> archive_;
  std::vector<Entry> entries_;
};

}  // namespace gradmill::formats
