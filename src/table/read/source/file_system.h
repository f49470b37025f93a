// Lets the readers find and open files, on this machine or elsewhere.
#pragma once

#include <string>
#include <vector>

#include "table/byte_input.h"

namespace gradmill::table {

/// Read-only and thread-safe. Listing and opening throw Error(kInvalidInput), naming the path.
class FileSystem {
 public:
  virtual ~FileSystem() = default;

  [[nodiscard]] virtual bool is_directory(const std::string& path) const = 0;
  [[nodiscard]] virtual bool is_regular_file(const std::string& path) const = 0;
  /// Returns the paths of the entries directly inside a directory, in any order.
  [[nodiscard]] virtual std::vector<std::string> list(const std::string& directory) const = 0;
  /// Returns the files below a directory, relative to it and sorted. It may omit hidden files.
  [[nodiscard]] virtual std::vector<std::string> list_recursively(
      const std::string& directory) const = 0;
  [[nodiscard]] virtual ByteInput open(const std::string& path) const = 0;
};

/// Returns this machine's files. Links are followed, and "-" is standard input.
[[nodiscard]] const FileSystem& local_files();

}  // namespace gradmill::table
