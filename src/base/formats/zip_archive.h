// Reading and writing of zip archives with libzip.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/descriptor.h"

struct zip;

namespace gradmill::formats {

/// A file to add to an archive. Its contents are `head` followed by `body`, which is not copied.
struct ZipContent {
  std::string name;
  std::string head;
  std::string_view body;
};

/// Builds an uncompressed zip archive. `contents` must be non-empty and have unique names. The
/// output is deterministic.
[[nodiscard]] std::string write_zip(const std::vector<ZipContent>& contents);

/// Reads an untrusted zip archive, checking entry sizes against the file size. Not thread-safe.
class ZipReader {
 public:
  struct Entry {
    std::string name;
    std::uint64_t bytes = 0;
  };

  /// Opens an in-memory archive, which must outlive the reader.
  ///
  /// Throws Error(kInvalidInput), prefixed with `what`, if the archive is corrupt, has more than
  /// `entries_max` entries, or has a compressed, encrypted or duplicate entry.
  ZipReader(std::string_view archive, std::size_t entries_max, std::string what);
  /// Opens an archive in a regular file. Unlike the in-memory constructor, it accepts deflated
  /// entries. These can expand a thousandfold, so read them with chunk_reader().
  ZipReader(const Descriptor& archive, std::size_t entries_max, std::string what);

  [[nodiscard]] const std::vector<Entry>& entries() const { return entries_; }

  /// Returns the contents of zip entry `index`. Throws Error(kInvalidInput) if its checksum is
  /// wrong.
  [[nodiscard]] std::string read(std::size_t index) const;

  /// Returns a function that streams zip entry `index`. Each call appends a chunk to its argument,
  /// or returns false at the end of the entry. It throws like read() and must not outlive the
  /// reader.
  [[nodiscard]] std::function<bool(std::string&)> chunk_reader(std::size_t index) const;

 private:
  enum class Methods { kStored, kAlsoDeflated };
  /// Opens the archive and validates its central directory. `open` receives libzip flags; on
  /// failure it returns null and sets the libzip error code.
  void read_directory(const std::function<struct zip*(int, int&)>& open,
                      std::uint64_t archive_bytes,
                      std::size_t entries_max,
                      Methods methods);

  struct Discard {
    void operator()(struct zip* archive) const noexcept;
  };

  std::string what_;
  std::unique_ptr<struct zip, Discard> archive_;
  std::vector<Entry> entries_;
};

}  // namespace gradmill::formats
