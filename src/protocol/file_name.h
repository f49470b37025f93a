// Names, references and limits of the versioned file store.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace gradmill {

/// Marks a stored file where a local path is also possible.
inline constexpr std::string_view kStoreScheme = "store:";

inline constexpr std::size_t kFileNameBytesMax = 1024;
inline constexpr std::size_t kFileChunkBytesMax = std::size_t{4} << 20U;
/// The maximum number of files in one call or page, and in a model's lineage.
inline constexpr std::size_t kFilesPerCallMax = 1000;
/// The maximum number of extents in one call. It limits a file to 256 GiB.
inline constexpr std::size_t kFileExtentsMax = 65'536;

/// Identifies a version of a stored file.
struct FileRef {
  std::string name;
  std::int64_t version = 0;  ///< Starts at 1; 0 selects the newest version.

  /// Returns NAME@VERSION, or NAME if the version is 0.
  [[nodiscard]] std::string text() const;
  auto operator<=>(const FileRef&) const = default;
};

/// Throws Error(kInvalidInput) unless `name` is a relative path in UTF-8 without control characters
/// and without empty, `.` or `..` components. It must not end in `@` and digits.
void check_file_name(std::string_view name);

/// Parses `[store:]NAME[@VERSION]`. Throws Error(kInvalidInput) for an invalid name or version.
[[nodiscard]] FileRef parse_file_ref(std::string_view text);

/// Like parse_file_ref(), but ignores the trailing slash of a directory.
[[nodiscard]] inline FileRef parse_store_path(std::string_view path) {
  return parse_file_ref(path.substr(0, path.size() - (path.ends_with('/') ? 1 : 0)));
}

}  // namespace gradmill
